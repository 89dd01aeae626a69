using System.Text.Json;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Server.Management;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;

namespace ActorBroker.Server.Web.Management;

/// <summary>One request of the management API. It owns the parsed body.</summary>
internal sealed class ManagementRequest(HttpContext context) : IDisposable
{
    public const int MaxBodyBytes = 16 << 20;

    /// <summary>A larger body, or one of unknown size, needs a slot of <see cref="LargeBodies"/>.</summary>
    private const int SmallBodyBytes = 16 << 10;

    /// <summary>A slow client must not keep a slot for long.</summary>
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(30);

    private JsonDocument? _body;
    private Action? _freeSlot;

    public HttpContext Context => context;

    public string Method => context.Request.Method;

    /// <summary>The decoded segments after <c>/api</c>. They come from the raw target, because routing can't tell <c>%2F</c> from
    /// <c>%252F</c>.</summary>
    public string[] Path { get; } = SegmentsOf(context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget);

    public KafkaClient Client => context.RequestServices.GetRequiredService<KafkaClient>();

    public EmbeddedBroker Broker => context.RequestServices.GetRequiredService<EmbeddedBroker>();

    public QueueAdmin Queues => new(Client);

    public CancellationToken Aborted => context.RequestAborted;

    public string? Query(string name) => context.Request.Query[name].ToString() is { Length: > 0 } value ? value : null;

    public bool IsSet(string name) => string.Equals(Query(name), "true", StringComparison.OrdinalIgnoreCase);

    public Task<RouteView> RoutesAsync() => RouteView.ReadAsync(Client, Aborted);

    /// <summary>Reads the body, which stays valid until the request is disposed. An empty body counts as an empty object.</summary>
    public async Task<JsonInput> ReadAsync()
    {
        var length = context.Request.ContentLength;
        if (length > MaxBodyBytes) throw new FormatException($"The request body exceeds the limit of {MaxBodyBytes} bytes.");
        if (length == 0) return new((_body = JsonDocument.Parse("{}")).RootElement);
        context.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = MaxBodyBytes;
        if (length is null or > SmallBodyBytes)
            _freeSlot = await context.RequestServices.GetRequiredService<LargeBodies>()
                .EnterAsync(context.Features.Get<WebUser>()?.Name ?? "", Aborted);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(Aborted);
        limit.CancelAfter(ReadTimeout);
        try
        {
            _body = await JsonDocument.ParseAsync(context.Request.Body, cancellationToken: limit.Token);
        }
        catch (OperationCanceledException) when (!Aborted.IsCancellationRequested)
        {
            throw new FormatException($"The request body did not arrive within {ReadTimeout.TotalSeconds} seconds.");
        }

        return new(_body.RootElement);
    }

    public void Dispose()
    {
        _body?.Dispose();
        _freeSlot?.Invoke();
    }

    private static string[] SegmentsOf(string target)
    {
        var path = target.Split('?')[0].TrimEnd('/').Split('/');
        return [.. path.SkipWhile(segment => segment != "api").Skip(1).Select(Uri.UnescapeDataString)];
    }
}
