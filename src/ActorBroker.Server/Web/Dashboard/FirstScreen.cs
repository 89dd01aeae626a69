using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace ActorBroker.Server.Web.Dashboard;

/// <summary>Makes the dashboard's first screen once after the start, because thousands of methods are compiled then. Otherwise the first
/// person who opens it would wait for that.</summary>
/// <remarks>On threads of normal priority: if a slow thread compiled a method, threads that serve clients would also wait for it.</remarks>
internal static class FirstScreen
{
    public static async Task PrepareAsync(WebApplication app, CancellationToken stopping)
    {
        await using var scope = app.Services.CreateAsyncScope(); // Its end stops the observer, so the broker is idle again.
        try
        {
            await RequestAsync(new(app.Urls.First()), stopping);
            // Without HTTP, so that it needs no login.
            var context = new DefaultHttpContext { RequestServices = scope.ServiceProvider };
            var pages = scope.ServiceProvider.GetRequiredService<LivePages>().Follow("overview", context.Request, stopping)!;
            await TypedResults.ServerSentEvents(pages.Take(1)).ExecuteAsync(context);
        }
        catch (Exception e) when (e is IOException or SocketException or OperationCanceledException)
        {
            // The server stops, or has no free connection. Then the first person waits.
        }
    }

    /// <summary>Ends when the server has answered. Any answer will do, also that it needs TLS.</summary>
    private static async Task RequestAsync(Uri server, CancellationToken stopping)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(server.DnsSafeHost, server.Port, stopping);
        await client.GetStream()
            .WriteAsync("GET /healthz/ready HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"u8.ToArray(), stopping);
        await client.GetStream().CopyToAsync(Stream.Null, stopping);
    }
}
