using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;

namespace ActorBroker.Tests.Interop.Chaos;

/// <summary>Registers and deletes schemas through every broker during all faults. No ID may be assigned twice, and no acknowledged schema
/// may be lost.</summary>
internal sealed class Registrations : IAsyncDisposable
{
    private static readonly TimeSpan _interval = TimeSpan.FromMilliseconds(500);

    private readonly HttpClient[] _brokers;
    private readonly CancellationTokenSource _ends = new();

    /// <summary>The subject of each acknowledged registration. Its schema has the same name.</summary>
    private readonly ConcurrentBag<(int Id, string Subject, bool IsKept)> _acknowledged = [];
    private readonly Task _work;

    public Registrations(IEnumerable<IPEndPoint> brokers)
    {
        _brokers =
            [.. brokers.Select(address => new HttpClient { BaseAddress = new($"http://{address}"), Timeout = TimeSpan.FromSeconds(10) })];
        _work = Task.WhenAll(_brokers.Select(RegisterAsync));
    }

    /// <summary>Ends the work, and compares every broker's registry with the acknowledged registrations.</summary>
    /// <returns>The number of those.</returns>
    public async Task<int> CheckAsync()
    {
        await _ends.CancelAsync();
        await _work;
        Assert.Empty(_acknowledged.GroupBy(each => each.Id).Where(same => same.Count() > 1).SelectMany(same => same));
        var kept = _acknowledged.Where(each => each.IsKept).Select(each => (each.Id, each.Subject, SchemaOf(each.Subject))).ToList();
        Assert.NotEmpty(kept);
        foreach (var broker in _brokers)
        {
            var stored = (await broker.GetFromJsonAsync<JsonArray>("schemas"))!
                .Select(schema => ((int)schema!["id"]!, (string)schema["subject"]!, (string)schema["schema"]!)).ToList();
            Assert.Empty(kept.Except(stored));
            Assert.Equal(stored.Count, stored.DistinctBy(schema => schema.Item1).Count());
        }
        return _acknowledged.Count;
    }

    public async ValueTask DisposeAsync()
    {
        await _ends.CancelAsync();
        await _work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        foreach (var broker in _brokers) broker.Dispose();
    }

    private static string SchemaOf(string subject) => $$"""{"type":"fixed","name":"{{subject}}","size":1}""";

    private async Task RegisterAsync(HttpClient broker, int writer)
    {
        using var ticks = new PeriodicTimer(_interval);
        for (var number = 0; !_ends.IsCancellationRequested && await ticks.WaitForNextTickAsync(); number++)
        {
            var subject = $"s{writer}x{number}";
            try
            {
                using var response = await broker.PostAsJsonAsync($"subjects/{subject}/versions", new { schema = SchemaOf(subject) });
                var body = await response.Content.ReadFromJsonAsync<JsonObject>();
                Assert.True(response.IsSuccessStatusCode || (int)body!["error_code"]! == 50001, $"{body}");
                if (!response.IsSuccessStatusCode) continue;

                // Deleting the schema with the highest ID must not free that ID.
                var isKept = number % 3 != 0;
                _acknowledged.Add(((int)body!["id"]!, subject, isKept));
                if (isKept) continue;
                (await broker.DeleteAsync($"subjects/{subject}")).Dispose();
                (await broker.DeleteAsync($"subjects/{subject}?permanent=true")).Dispose();
            }
            catch (Exception e) when (e is HttpRequestException or IOException or TaskCanceledException)
            {
                // The broker is down or paused, so the outcome is unknown.
            }
        }
    }
}
