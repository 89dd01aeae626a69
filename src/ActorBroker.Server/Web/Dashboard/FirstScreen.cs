using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace ActorBroker.Server.Web.Dashboard;

/// <summary>Renders the dashboard's first screen once after the start, because that compiles thousands of methods. Otherwise the first
/// person who opens the dashboard would wait for the compiler.</summary>
/// <remarks>It runs on threads of normal priority, because threads that serve clients would wait for a slow thread that compiles a
/// method.</remarks>
internal static class FirstScreen
{
    public static async Task PrepareAsync(WebApplication app, CancellationToken stopping)
    {
        await using var scope = app.Services.CreateAsyncScope(); // The end of the scope stops the observer, so the broker is idle again.
        try
        {
            await RequestAsync(new(app.Urls.First()), stopping);
            // This call bypasses HTTP, so that it needs no login.
            var context = new DefaultHttpContext { RequestServices = scope.ServiceProvider };
            var pages = scope.ServiceProvider.GetRequiredService<LivePages>().Follow("overview", context.Request, stopping)!;
            await TypedResults.ServerSentEvents(pages.Take(1)).ExecuteAsync(context);
        }
        catch (Exception e) when (e is IOException or SocketException or OperationCanceledException)
        {
            // The server stops, or has no free connection. The first visitor then waits for the compiler.
        }
    }

    /// <summary>Sends one request and waits for the answer. Any answer is enough, even a refusal because the server needs TLS.</summary>
    private static async Task RequestAsync(Uri server, CancellationToken stopping)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(server.DnsSafeHost, server.Port, stopping);
        await client.GetStream()
            .WriteAsync("GET /healthz/ready HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"u8.ToArray(), stopping);
        await client.GetStream().CopyToAsync(Stream.Null, stopping);
    }
}
