using System.Diagnostics;
using System.Net.Sockets;
using System.Text.Json.Nodes;

namespace ActorBroker.Tests.Benchmarks.Web;

/// <summary>Requests what a browser with the dashboard requests.</summary>
internal sealed class Browser(int port) : IDisposable
{
    private static readonly string[] Assets =
    [
        .. new DirectoryInfo(Repository.PathOf("src", "ActorBroker.Server", "Web", "Dashboard", "assets"))
            .EnumerateFiles("*", SearchOption.AllDirectories).Where(file => file.Extension is ".js" or ".css").Select(file => file.Name),
    ];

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
        await Task.WhenAll(Assets.Select(file => _http.GetByteArrayAsync($"/assets/{file}")));
        await _http.GetByteArrayAsync("/api/dashboard/session");
        using var events = new StreamReader(await _http.GetStreamAsync("/api/dashboard/live/overview"));
        var data = await events.ReadLineAsync();
        return data?.Contains("\"controller\":0", StringComparison.Ordinal) == true
            ? Stopwatch.GetElapsedTime(started)
            : throw new InvalidOperationException($"the dashboard shows {data}");
    }

    /// <param name="path">A path below <c>/api/dashboard</c>, with its query.</param>
    public Task<string> GetAsync(string path) => _http.GetStringAsync($"/api/dashboard/{path}");

    /// <summary>Runs a command for a page. It must succeed without warnings.</summary>
    public async Task QueryAsync(params string[] arguments)
    {
        var result = JsonNode.Parse(await GetAsync($"query?arg={string.Join("&arg=", arguments)}"))!;
        if ((int)result["exitCode"]! != 0 || (string)result["errors"]! != "") throw new InvalidOperationException($"{result}");
    }

    /// <summary>Shows a page until the task is cancelled.</summary>
    public async Task ShowAsync(string page, CancellationToken cancellation)
    {
        using var events = await _http.GetStreamAsync($"/api/dashboard/live/{page}", cancellation);
        await events.CopyToAsync(Stream.Null, cancellation);
    }

    /// <summary>Searches a topic from its start again and again, until the task is cancelled.</summary>
    /// <returns>The bytes that were searched.</returns>
    public async Task<long> SearchAsync(string query, CancellationToken cancellation)
    {
        var finished = 0L;
        var current = 0L;
        try
        {
            for (; ; finished += current)
            {
                current = 0;
                using var events = new StreamReader(await _http.GetStreamAsync($"/api/dashboard/search?{query}", cancellation));
                while (await events.ReadLineAsync(cancellation) is { } line)
                {
                    if (!line.StartsWith("data:", StringComparison.Ordinal)) continue;
                    var update = JsonNode.Parse(line["data:".Length..])!;
                    current = update["failure"] is { } failure ? throw new InvalidOperationException($"{failure}") : (long)update["bytes"]!;
                }
            }
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            return finished + current;
        }
    }

    /// <summary>Reads the metrics each second, as a Prometheus does, until the task is cancelled.</summary>
    public async Task ScrapeAsync(CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        do await _http.GetByteArrayAsync("/metrics", cancellation);
        while (await timer.WaitForNextTickAsync(cancellation));
    }
}
