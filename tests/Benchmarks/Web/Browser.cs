using System.Diagnostics;
using System.Net.Sockets;

namespace ActorBroker.Tests.Benchmarks.Web;

/// <summary>Requests what a browser with the dashboard requests.</summary>
internal sealed class Browser(int port) : IDisposable
{
    private readonly HttpClient _http = new() { BaseAddress = new($"http://127.0.0.1:{port}") };

    public void Dispose() => _http.Dispose();

    /// <summary>Waits until the server accepts connections. It sends no request, because the first one is the slowest.</summary>
    public async Task WaitAsync()
    {
        for (; ; await Task.Delay(5))
        {
            try
            {
                using var client = new TcpClient("127.0.0.1", port);
                return;
            }
            catch (SocketException)
            {
                // The server is starting.
            }
        }
    }

    /// <returns>The time until the browser has all data of the first screen.</returns>
    public async Task<TimeSpan> OpenAsync()
    {
        var started = Stopwatch.GetTimestamp();
        await _http.GetByteArrayAsync("/");
        await Task.WhenAll(
            new[] { "style.css", "app.js", "parts.js", "records.js", "changes.js" }.Select(file => _http.GetByteArrayAsync(file)));
        using var events = new StreamReader(await _http.GetStreamAsync("/api/dashboard/live/overview"));
        var data = await events.ReadLineAsync();
        return data?.Contains("\"controller\":0", StringComparison.Ordinal) == true
            ? Stopwatch.GetElapsedTime(started)
            : throw new InvalidOperationException($"the dashboard shows {data}");
    }

    /// <summary>Shows a page until the task is cancelled.</summary>
    public async Task ShowAsync(string page, CancellationToken cancellation)
    {
        using var events = await _http.GetStreamAsync($"/api/dashboard/live/{page}", cancellation);
        await events.CopyToAsync(Stream.Null, cancellation);
    }

    /// <summary>Reads the metrics each second, as a Prometheus does, until the task is cancelled.</summary>
    public async Task ScrapeAsync(CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        do await _http.GetByteArrayAsync("/metrics", cancellation);
        while (await timer.WaitForNextTickAsync(cancellation));
    }
}
