using System.Runtime.CompilerServices;
using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Core.Configs;
using ActorBroker.Server.Monitoring;
using ActorBroker.Server.Records;
using ActorBroker.Server.Schemas;

namespace ActorBroker.Server.Web.Dashboard;

/// <summary>Runs the searches of one user, and sends their matches and progress as server-sent events. A search ends when its browser
/// disconnects.</summary>
/// <remarks>After each fetch a search pauses, so that all searches together stay within <c>dashboard.search.cpu.percent</c>. The pause
/// belongs to the user, so starting again does not avoid it, and an expensive search does not make other users pause.</remarks>
internal sealed class SearchPages(KafkaClient client, EmbeddedBroker broker, RecordRows rows, SchemaDecoder schemas) : IDisposable
{
    public const int MaxMatches = 500;
    public const long MaxBytes = 1L << 30;

    private const int MaxSearchesOfUser = 4;
    private static readonly TimeSpan UpdateInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>A step that takes longer has waited for a broker or a disk, which needs no pause afterward.</summary>
    private static readonly TimeSpan MaxStepCost = TimeSpan.FromSeconds(1);

    /// <summary>The users with a running search.</summary>
    private static int _users;

    /// <summary>Lets the searches of this user take turns.</summary>
    private readonly SemaphoreSlim _turn = new(1, 1);
    private int _searches;

    /// <summary>The timestamp before which this user's searches may not continue. Only the holder of the turn uses it.</summary>
    private long _resumeAt;

    private TimeProvider Time => client.Options.Time;

    /// <param name="parse">Returns the query. An invalid one becomes an event, because a browser can't read the body of a failed
    /// stream.</param>
    public async IAsyncEnumerable<string> RunAsync(Func<SearchQuery> parse, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var searches = Interlocked.Increment(ref _searches);
        if (searches == 1) Interlocked.Increment(ref _users);
        try
        {
            RecordSearch? search = null;
            List<PageRows.Record> found = [];
            var failure = searches > MaxSearchesOfUser
                ? $"{MaxSearchesOfUser} searches are already running. Cancel one, or wait for one to finish."
                : await TryAsync(() => InTurnAsync(
                    async () => search = await RecordSearch.OpenAsync(client, parse(), schemas, cancellation), cancellation));
            while (failure is null && search!.State is SearchState.Running)
            {
                failure = await TryAsync(() => ContinueAsync(search, found, cancellation));
                if (failure is null && search.State is SearchState.Running) yield return Update(search, found, failure: null);
            }
            yield return Update(search, found, failure);
        }
        finally
        {
            if (Interlocked.Decrement(ref _searches) == 0) Interlocked.Decrement(ref _users);
        }
    }

    /// <summary>The topics that a search of all topics has to read. The offsets are current, so it misses no recent record.</summary>
    public async Task<string[]> TopicsAsync(CancellationToken cancellation)
    {
        HashSet<string> names = [];
        await InTurnAsync(async () =>
        {
            var topics = await new TopicAdmin(client).AllAsync(cancellation);
            names = await LogRanges.WithoutEmptyAsync(client, topics.Where(topic => !TopicHistory.IsInternalTopic(topic)), cancellation);
        }, cancellation);
        return [.. names.Order(StringComparer.Ordinal)];
    }

    public void Dispose() => _turn.Dispose();

    /// <returns>Why the search has failed, or null if it has not.</returns>
    private static async Task<string?> TryAsync(Func<Task> work)
    {
        try
        {
            await work();
            return null;
        }
        catch (Exception e) when (e is KafkaException or IOException or TimeoutException or FormatException or Commands.UsageException)
        {
            return e.Message;
        }
    }

    private static string Update(RecordSearch? search, List<PageRows.Record> found, string? failure)
    {
        var state = failure is null ? JsonNamingPolicy.CamelCase.ConvertName($"{search!.State}") : "failed";
        var update = new PageRows.SearchUpdate(
            state, [.. found], search?.Records ?? 0, search?.Bytes ?? 0, search?.Done ?? 0, search?.Next ?? "", [.. search?.Warnings ?? []],
            search?.MayMissLate ?? false, failure);
        found.Clear();
        return JsonSerializer.Serialize(update, PageJson.Default.SearchUpdate);
    }

    /// <summary>Searches until the next update is due.</summary>
    private async Task ContinueAsync(RecordSearch search, List<PageRows.Record> found, CancellationToken cancellation)
    {
        var began = Time.GetTimestamp();
        do await InTurnAsync(() => search.StepAsync(record => found.Add(rows.RowOf(record)), cancellation), cancellation);
        while (search.State is SearchState.Running && Time.GetElapsedTime(began) < UpdateInterval);
    }

    private async Task InTurnAsync(Func<Task> step, CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation);
        long? began = null;
        try
        {
            // Timers count whole milliseconds, so shorter pauses add up until they are worth one.
            var pause = Time.GetElapsedTime(Time.GetTimestamp(), _resumeAt);
            if (pause >= TimeSpan.FromMilliseconds(1)) await Task.Delay(pause, Time, cancellation);
            began = Time.GetTimestamp();
            await step();
        }
        finally
        {
            if (began is { } start) Charge(start);
            _turn.Release();
        }
    }

    private void Charge(long began)
    {
        var host = broker.Host;
        var percent = BrokerConfigs.DashboardSearchCpuPercent.Of(host.Metadata.Current, host.Id, host.Options.Settings);
        var cost = Math.Min(Time.GetTimestamp() - began, (long)(MaxStepCost.TotalSeconds * Time.TimestampFrequency));
        _resumeAt = Math.Max(_resumeAt, began) + (cost * 100 * Math.Max(1, Volatile.Read(ref _users)) / percent);
    }
}
