using System.Diagnostics;
using System.Text.Json;
using ActorBroker.Tests.Interop.Processes;
using Xunit.Abstractions;

namespace ActorBroker.Tests.Interop.Chaos.Streams;

/// <summary>Two instances of a topology and three brokers are killed, paused and stopped while views arrive. Each result must be
/// committed exactly once.</summary>
/// <remarks>The test injects each kind of fault once. It uses the seed and the seconds of <see cref="ChaosTests"/>.</remarks>
[Collection(Alone.Name)]
public sealed class StreamsChaosTests(ITestOutputHelper output)
{
    private static readonly TimeSpan _longest = TimeSpan.FromMinutes(5), _healing = TimeSpan.FromSeconds(90);

    private static readonly string[] _settings =
    [
        "group.consumer.min.session.timeout.ms=4000", "group.consumer.session.timeout.ms=4000", "group.min.session.timeout.ms=4000",
        "group.consumer.min.heartbeat.interval.ms=500", "group.consumer.heartbeat.interval.ms=500",
        "group.consumer.assignment.interval.ms=0", "transaction.state.log.num.partitions=3",
        "transaction.abort.timed.out.transaction.cleanup.interval.ms=500",
    ];

    private readonly Random _random = new(ChaosTests.Seed);

    private enum Kind
    {
        Kill,
        KillAndLoseState,
        Pause,
        Stop,
        KillBroker,
        KillBrokerAndInstance,
    }

    [Fact]
    public async Task Counts_windows_and_joins_are_exact_while_instances_and_brokers_come_and_go()
    {
        output.WriteLine($"Seed {ChaosTests.Seed}");
        using var folder = new TempFolder();
        await using var cluster = await ChaosCluster.StartAsync(folder, _settings);
        await using var views = new Views(cluster.Bootstrap);
        await using CountingInstance first = new(cluster.Bootstrap, folder["state-1"]), second = new(cluster.Bootstrap, folder["state-2"]);
        CountingInstance[] instances = [first, second];
        try
        {
            await views.StartAsync(ChaosTests.Seed);
            foreach (var instance in instances) Start(instance);
            await InjectAllAsync(cluster, instances, views);
            await views.EndAsync();
            await CheckAsync(instances, views);
        }
        catch
        {
            foreach (var instance in instances) output.WriteLine($"--- instance\n{LastLines(instance.Log, 150)}");
            foreach (var node in cluster.Nodes) output.WriteLine($"--- broker {node.Id}\n{LastLines(node.Process.AllLogs, 40)}");
            throw;
        }
    }

    private async Task InjectAllAsync(ChaosCluster cluster, CountingInstance[] instances, Views views)
    {
        foreach (var instance in instances) await CatchUpAsync(instance, views);
        var kinds = Enum.GetValues<Kind>();
        var running = Stopwatch.StartNew();
        var duration = ChaosTests.Duration < _longest ? ChaosTests.Duration : _longest;
        for (var count = 0; count < kinds.Length || running.Elapsed < duration; count++)
        {
            if (count % kinds.Length == 0) _random.Shuffle(kinds);
            var kind = kinds[count % kinds.Length];
            var victim = _random.Next(2);
            var node = cluster[cluster.Ids[_random.Next(3)]];
            // The faults come at any moment of a commit, and some also during the rebalance or restore after the previous fault.
            if (_random.Next(3) > 0) await CatchUpAsync(instances[victim], views);
            await Task.Delay(_random.Next(1500));
            output.WriteLine($"{DateTime.UtcNow:T} {kind}: instance {victim + 1}, broker {node.Id}");
            var killsBroker = kind is Kind.KillBroker or Kind.KillBrokerAndInstance;
            if (killsBroker)
            {
                await cluster.HealAsync(_healing);
                await node.Process.KillAsync();
            }
            await InjectAsync(kind, instances[victim], instances[1 - victim], views);
            if (killsBroker) await node.Process.StartAgainAsync();
        }
        await cluster.HealAsync(_healing);
    }

    private async Task InjectAsync(Kind kind, CountingInstance victim, CountingInstance other, Views views)
    {
        if (kind == Kind.KillBroker) await CatchUpAsync(other, views);
        else if (kind == Kind.Pause)
        {
            // The other instance takes over all partitions. Then the zombie continues in the middle of its work.
            victim.Signal("STOP");
            await CatchUpAsync(other, views, more: 100);
            victim.Signal("CONT");
        }
        else
        {
            await (kind == Kind.Stop ? victim.StopAsync() : victim.KillAsync(losesState: kind == Kind.KillAndLoseState));
            if (_random.Next(2) == 0) await CatchUpAsync(other, views);
            Start(victim);
        }
    }

    private void Start(CountingInstance instance) => instance.Start(isClassic: _random.Next(3) == 0);

    /// <summary>Waits until the queries of an instance have counted all views that were sent before, and some more.</summary>
    private static async Task CatchUpAsync(CountingInstance instance, Views views, int more = 0)
    {
        var wanted = views.Sent.Count + more;
        await UntilAsync(() => views.Sent.Count >= wanted);
        var least = CountsOf(views);
        await UntilAsync(async () =>
        {
            if (await instance.AskAsync(Views.Users) is not { } answers) return false;
            Assert.All(answers.Zip(CountsOf(views)), pair => Assert.InRange(pair.First.Count, 0, pair.Second));
            return answers.Zip(least).All(pair => pair.First.Count >= pair.Second);
        });
    }

    private async Task CheckAsync(CountingInstance[] instances, Views views)
    {
        var sent = views.Sent;
        var lastMs = sent[^1].AtMs;
        await CatchUpAsync(instances[0], views);
        // Each step has ended when only the last views are in open windows, and the join has written as many results as there are views.
        var expected = CountsOf(views).Select(count => (count, Views.Partitions)).ToArray();
        foreach (var instance in instances)
            await UntilAsync(async () => (await instance.AskAsync(Views.Users))?.SequenceEqual(expected) == true);
        await UntilAsync(async () => (await views.ReadAsync("named")).Count >= sent.Count);
        await UntilAsync(async () =>
            (await WindowsAsync(views)).Sum(window => window.Count) + (await views.ReadAsync("shop-late", partitions: 1)).Count
            >= sent.Count(view => view.AtMs < lastMs));
        foreach (var instance in instances) await instance.StopAsync();

        var counts = (await views.ReadAsync("counts")).ToLookup(record => record.Key, record => record.Value);
        foreach (var user in sent.CountBy(view => view.User))
            Assert.Equal(Enumerable.Range(1, user.Value).Select(count => $"{count}"), counts[user.Key]);
        Assert.Equal(
            sent.Select(view => $"{view.Value} {view.User.ToUpperInvariant()}").Order(),
            (await views.ReadAsync("named")).Select(record => record.Value).Order());
        var late = (await views.ReadAsync("shop-late", partitions: 1)).Select(record => record.Value).ToList();
        Assert.Distinct(late);
        Assert.Empty(late.Except(sent.Where(view => view.IsDelayed).Select(view => view.Value)));
        var windows = await WindowsAsync(views);
        Assert.Equal(
            sent.Where(view => view.AtMs < lastMs).ExceptBy(late, view => view.Value).CountBy(view => (view.User, view.AtMs / 1000))
                .Select(window => (window.Key.User, window.Key.Item2, window.Value)).Order(),
            windows.Order());
        Assert.Empty(await views.ReadAsync("shop-dead-letters", partitions: 1));
        output.WriteLine($"{DateTime.UtcNow:T} {sent.Count} views, {late.Count} of them late, and {windows.Count} windows are exact.");
    }

    private static async Task<List<(string User, long Second, int Count)>> WindowsAsync(Views views) =>
        (await views.ReadAsync("windows")).ConvertAll(record =>
        {
            var window = JsonSerializer.Deserialize<Window>(record.Value, JsonSerializerOptions.Web)!;
            return (record.Key, window.Start.ToUnixTimeSeconds(), window.Value);
        });

    private static int[] CountsOf(Views views)
    {
        var sent = views.Sent;
        return Array.ConvertAll(Views.Users, user => sent.Count(view => view.User == user));
    }

    private static string LastLines(string log, int count) => string.Join('\n', log.Split('\n').TakeLast(count));

    private sealed record Window(DateTimeOffset Start, int Value);
}
