using System.Collections.Concurrent;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using ActorBroker.Tests.Broker.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Tests.Broker.Sinks;

/// <summary>An HTTP server to which sinks post. It accepts each batch, unless <see cref="Answer"/> sets another status.</summary>
internal sealed class TestServer : IAsyncDisposable
{
    private readonly WebApplication _app;

    private TestServer(X509Certificate2? certificate) => _app = LoopbackHttp.Create(HandleAsync, certificate);

    public string Origin => _app.Urls.Single();

    /// <summary>Gets each request with the values of its records.</summary>
    public Func<HttpContext, string[], Task> Answer { get; set; } = (_, _) => Task.CompletedTask;

    /// <summary>The values of each accepted batch.</summary>
    public ConcurrentQueue<string[]> Batches { get; } = [];

    public List<string> Values => [.. Batches.SelectMany(batch => batch)];

    /// <param name="certificate">The certificate for HTTPS, or null for HTTP.</param>
    public static async Task<TestServer> StartAsync(X509Certificate2? certificate = null)
    {
        var server = new TestServer(certificate);
        await server._app.StartAsync();
        return server;
    }

    public void AnswerWith(Func<string[], int> status) => Answer = (context, values) =>
    {
        context.Response.StatusCode = status(values);
        return Task.CompletedTask;
    };

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private async Task HandleAsync(HttpContext context)
    {
        using var body = await JsonDocument.ParseAsync(context.Request.Body);
        string[] values = [.. body.RootElement.EnumerateArray().Select(record => record.GetProperty("value").ToString())];
        await Answer(context, values);
        if (context.Response.StatusCode == 200 && !context.RequestAborted.IsCancellationRequested) Batches.Enqueue(values);
    }
}
