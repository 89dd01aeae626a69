using ActorBroker.Tests.Interop.Chaos;
using ActorBroker.Tests.Interop.Clients;
using ActorBroker.Tests.Interop.Processes;
using Xunit.Abstractions;

namespace ActorBroker.Tests.Interop;

/// <summary>Grows, shrinks, restores and recovers clusters of processes by the commands of docs/how-to/voters.md,
/// copy-data-directories.md and disasters.md.</summary>
[Collection(Alone.Name)]
public sealed class DayTwoTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const string Healthy = "actorbroker cluster status -b $B";
    private const int Partitions = 5;

    private readonly OperatedCluster _cluster = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        output.WriteLine(_cluster.Logs);
        await _cluster.DisposeAsync();
    }

    [SkippableFact]
    public async Task A_single_broker_grows_to_three_and_five_and_shrinks_to_three_without_a_lost_record_or_a_failed_request()
    {
        ExternalClient.Confluent.OrSkip();
        _cluster.Start(1);
        await _cluster.RepeatAsync($"actorbroker topics create t --partitions {Partitions} -b $B");
        await using var producer = HistoryClient.Produce(_cluster.Bootstrap, "t", Partitions, "p");
        await using var member = HistoryClient.Join(_cluster.Bootstrap, "t", "g");
        await UntilWrittenAsync(producer);

        _cluster.Configure(1, _cluster.Voters(1));
        await _cluster.FollowAsync("voters.md", "## From a single broker", 1);
        foreach (var id in (int[])[2, 3]) await AddAsync(id, _cluster.Voters(1));
        await _cluster.RunAsync("actorbroker topics reassign t --replica-assignment 1:2:3,2:3:1,3:1:2,1:3:2,2:1:3 --wait -b $B");
        await _cluster.RunAsync("actorbroker topics alter t --config min.insync.replicas=2 -b $B");
        await UntilWrittenAsync(producer);

        foreach (var id in (int[])[4, 5]) await AddAsync(id, _cluster.Voters(), _cluster.BootstrapServer(1));
        Assert.Contains("Voters: 1,2,3,4,5, all in quorum", await _cluster.RepeatAsync(Healthy), StringComparison.Ordinal);
        await _cluster.RunAsync("actorbroker cluster balance --execute -b $B");
        Assert.Contains("Follower", await _cluster.FollowAsync("voters.md", "## Kafka tools", 1), StringComparison.Ordinal);
        await UntilWrittenAsync(producer);

        // The first broker runs the controller, and is the only one that the configurations of the others name.
        foreach (var id in (int[])[1, 2]) await _cluster.FollowAsync("voters.md", "## Remove a broker", id);
        await _cluster.RepeatAsync(Healthy);
        await _cluster.StopAsync(4);
        _cluster.Start(4);
        Assert.Contains("Voters: 3,4,5, all in quorum", await _cluster.RepeatAsync(Healthy), StringComparison.Ordinal);
        await UntilWrittenAsync(producer);

        await producer.EndAsync();
        Assert.DoesNotContain(producer.Events, e => e.Event == "refused");
        var sent = ValuesOf(producer, "sent");
        var acknowledged = ValuesOf(producer, "acked");
        Assert.Equal(sent, acknowledged);
        await UntilAsync(() => ValuesOf(member, "record").Distinct().Count() == sent.Count,
            () => $"The group lacks records: {member.Errors}");
        await member.EndAsync();
        Assert.Equal(sent, await StoredAsync());
        Assert.Empty(_cluster.Ended);
        output.WriteLine($"{sent.Count} records");
    }

    [Fact]
    public async Task A_single_broker_does_not_join_other_voters_and_keeps_its_data()
    {
        _cluster.Start(1);
        await _cluster.RepeatAsync("actorbroker topics create t -b $B");
        await _cluster.StopAsync(1);
        var (_, errors) = await BrokerProcess.RefusedAsync(
            "--config", Repository.ClusterConfig, "--data", _cluster.DataOf(1), "--set", _cluster.Voters(1, 2, 3));
        Assert.Contains("start it with only itself in controller.quorum.voters", errors, StringComparison.Ordinal);
        _cluster.Start(1);
        Assert.Equal("t", await _cluster.RepeatAsync("actorbroker topics list -b $B"));
    }

    [Fact]
    public async Task A_broker_and_a_whole_cluster_are_restored_from_backups()
    {
        await StartThreeAsync();
        await _cluster.FollowAsync("copy-data-directories.md", "## Back up a broker", 2);
        await ProduceAsync("b");
        await _cluster.FollowAsync("copy-data-directories.md", "## Restore a broker in a running cluster", 2);
        await _cluster.StopAsync(3, "KILL"); // The restored voter and its replica are needed now.
        await ProduceAsync("c");
        Directory.Delete(_cluster.DataOf(3), recursive: true);
        await _cluster.FollowAsync("disasters.md", "## One broker has lost its disk", 3);

        foreach (var id in (int[])[1, 2, 3]) await _cluster.StopAsync(id);
        foreach (var id in (int[])[1, 2, 3]) await _cluster.RunAsync("tar -C $DATA -czf $BACKUP .", id);
        foreach (var id in (int[])[1, 2, 3])
            await _cluster.FollowAsync("copy-data-directories.md", "## Restore a single broker or a whole cluster", id);
        await _cluster.RepeatAsync(Healthy);
        Assert.Equal(["a", "b", "c"], await StoredAsync());
    }

    [Fact]
    public async Task A_cluster_is_recovered_from_one_disk_and_the_lost_disks_do_no_harm_when_they_return()
    {
        await StartThreeAsync();
        await _cluster.StopAsync(1);
        Assert.Contains(
            "these brokers are still running: 2, 3",
            await _cluster.RunAsync("actorbroker cluster recover --data $DATA --execute", 1, expectedCode: 1),
            StringComparison.Ordinal);
        Assert.Contains(
            "is in use", await _cluster.RunAsync("actorbroker cluster recover --data $DATA", 2, expectedCode: 1), StringComparison.Ordinal);
        await ProduceAsync("lost");
        await _cluster.RunAsync("actorbroker topics create lost -b $B");
        foreach (var id in (int[])[2, 3]) await _cluster.StopAsync(id, "KILL");

        Assert.Contains(
            "(no surviving replica was in sync): 1 (t-0)",
            await _cluster.FollowAsync("disasters.md", "## A majority of the voters are lost", 1),
            StringComparison.Ordinal);
        await _cluster.RepeatAsync("echo b | actorbroker produce t --acks 1 -b $B");
        foreach (var id in (int[])[2, 3]) _cluster.Start(id); // They are a majority of the old voters, and have a longer log.
        await _cluster.RepeatAsync($"! {Healthy} > $BACKUP && grep 'Data loss: t-0' $BACKUP");
        // The returning replicas may report the lost offsets again after the first acceptance.
        await _cluster.RepeatAsync(
            $"actorbroker log accept-loss t --execute -b $B && {Healthy} > $BACKUP && grep 'Voters: 1,2,3, all in quorum' $BACKUP");
        await _cluster.StopAsync(1, "KILL");
        await ProduceAsync("c");
        Assert.Equal(["a", "b", "c"], await StoredAsync());
        Assert.Equal("t", await _cluster.RunAsync("actorbroker topics list --exclude-internal -b $B"));
        Assert.Empty(_cluster.Ended);
    }

    private static List<string> ValuesOf(HistoryClient client, string kind) =>
        [.. client.Events.Where(e => e.Event == kind).Select(e => e.Value!).Order(StringComparer.Ordinal)];

    /// <summary>Waits until each partition has acknowledged a record that is sent from now on.</summary>
    private static Task UntilWrittenAsync(HistoryClient producer)
    {
        var newest = producer.Events.Select(e => Math.Max(e.At, e.SentAt)).DefaultIfEmpty().Max();
        return UntilAsync(() => producer.AckedSentAt.Count(p => p.Value > newest) == Partitions, () => $"No records: {producer.Errors}");
    }

    private Task<string> AddAsync(int id, params string[] settings)
    {
        _cluster.Configure(id, settings);
        return _cluster.FollowAsync("voters.md", "## Add a broker", id);
    }

    /// <summary>Starts three voters with one record in the topic <c>t</c>.</summary>
    private async Task StartThreeAsync()
    {
        foreach (var id in (int[])[1, 2, 3])
        {
            _cluster.Configure(id, _cluster.Voters(1, 2, 3));
            _cluster.Start(id);
        }
        await _cluster.RepeatAsync("actorbroker topics create t --replication-factor 3 --config min.insync.replicas=2 -b $B");
        await ProduceAsync("a");
        await _cluster.RepeatAsync(Healthy);
    }

    private Task<string> ProduceAsync(string value) => _cluster.RunAsync($"echo {value} | actorbroker produce t --acks all -b $B");

    private async Task<IEnumerable<string>> StoredAsync() =>
        (await ChildProcess.RunAsync("kcat", ["-C", "-e", "-q", "-o", "beginning", "-b", _cluster.Bootstrap, "-t", "t"]))
            .Order(StringComparer.Ordinal);
}
