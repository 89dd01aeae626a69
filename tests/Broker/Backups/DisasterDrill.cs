using System.Globalization;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Tests.Broker.Acceptance;
using ActorBroker.Tests.Broker.Hosting;
using ActorBroker.Tests.Broker.Mirroring;
using ActorBroker.Tests.Broker.Server.Mirrors;

namespace ActorBroker.Tests.Broker.Backups;

/// <summary>Destroys three brokers under load, and restores their backup into a single one.</summary>
/// <remarks>Each teller books its transfer number n as -n on one account and +n on the others, and commits n as a group offset, all in one
/// transaction. Meanwhile, a mover takes messages from one queue to another.</remarks>
internal sealed class DisasterDrill(string url, (string Key, string Value)[] configs)
{
    private const int Accounts = 3;
    private const int Tellers = 3;
    private const int Messages = 40;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    private readonly int[] _committed = new int[Tellers];

    public async Task RunAsync()
    {
        int[] covered;
        List<string>[] batches;
        (string, string)[] small =
        [
            ("offsets.topic.num.partitions", "3"), ("transaction.state.log.num.partitions", "3"),
            ("share.coordinator.state.topic.num.partitions", "3"), BrokerCluster.NoBrokerCrashes,
        ];
        await using (var cluster = await BrokerCluster.StartAsync(3, [.. configs, .. small]))
        {
            await cluster.UntilAsync(image => image.ServingBrokers.Count() == 3);
            (covered, batches) = await DestroyUnderLoadAsync(cluster);
        }

        await using var target = await MirrorBroker.StartAsync(configs);
        var site = new Site(target.Address);
        await site.RunAsync($"backup verify {url}");
        await site.RunAsync($"backup restore {url}").WaitAsync(Limit);

        for (var account = 0; account < Accounts; account++)
            Assert.Equal(batches[account], (await target.BatchesAsync("bank", account)).Take(batches[account].Count));
        await CheckAsync(site, "bank", covered, target);
        await using var client = await ActorBrokerClient.ConnectAsync(target.Address);
        var waiting = await client.Admin.PeekQueueAsync("jobs", count: Messages);
        var moved = await client.Admin.PeekQueueAsync("done", count: Messages);
        Assert.Equal(Messages, waiting.Concat(moved).Select(message => Convert.ToHexString(message.Body)).Distinct().Count());
        Assert.InRange(waiting.Count, 0, Messages - 1);

        // Every point is a separate cut, and a transfer was in progress during most of them.
        var points = (await client.Admin.ListRecoveryPointsAsync(url)).Points.TakeLast(8).ToList();
        foreach (var (index, point) in points.Index())
        {
            await site.RunAsync($"backup restore {url} --topic bank --as bank-{index} --until {point:O}").WaitAsync(Limit);
            await CheckAsync(site, $"bank-{index}", new int[Tellers], groups: null);
        }
    }

    /// <summary>Checks that all accounts have the same transfers, without gaps.</summary>
    /// <param name="covered">The last transfer of each teller that must be included.</param>
    /// <param name="groups">The broker whose group offsets must match the transfers, or null.</param>
    private static async Task CheckAsync(Site site, string topic, int[] covered, MirrorBroker? groups)
    {
        var lines = await site.RunAsync($"search {topic} --json --max-messages 1000000");
        var entries = lines.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonNode.Parse(line)!).ToLookup(
            record => ($"{record["key"]}", (int)record["partition"]!),
            record => int.Parse($"{record["value"]}", CultureInfo.InvariantCulture));
        for (var teller = 0; teller < Tellers; teller++)
        {
            var count = entries[($"teller-{teller}", 0)].Count();
            Assert.InRange(count, covered[teller], int.MaxValue);
            for (var account = 0; account < Accounts; account++)
                Assert.Equal(Enumerable.Range(1, count), entries[($"teller-{teller}", account)].Select(Math.Abs).Order());
            if (groups is null) continue;
            await groups.Client.FindCoordinatorAsync($"teller-{teller}");
            Assert.Equal(count, (await groups.Client.CommittedAsync($"teller-{teller}", "bank", 0)).CommittedOffset.Value);
        }
    }

    /// <returns>The transfers and the batches that the backup must contain.</returns>
    private async Task<(int[], List<string>[])> DestroyUnderLoadAsync(BrokerCluster cluster)
    {
        var site = new Site(cluster[1].BootstrapServers);
        await site.RunAsync($"topics create bank --partitions {Accounts} --replication-factor 3");
        await site.RunAsync("queues declare jobs");
        await site.RunAsync("queues declare done");
        for (var i = 0; i < Messages; i++) await site.RunAsync($"queues publish jobs --payload {i}");
        await site.RunAsync($"backup create b --to {url} --interval-ms 200 --retention-ms 3600000");

        using var destroyed = new CancellationTokenSource();
        var tellers = Task.WhenAll(Enumerable.Range(0, Tellers).Select(teller => TransferAsync(site, teller, destroyed.Token)));
        for (var i = 0; i < 8; i++)
        {
            await site.RunAsync("queues move jobs done --max-messages 2");
            await site.RunAsync("backup status b --wait").WaitAsync(Limit);
        }
        await UntilAsync(() => tellers.IsCompleted || _committed.All(count => count > 0));
        Assert.False(tellers.IsCompleted, $"{tellers.Exception}");
        int[] covered = [.. _committed];
        var batches = await Task.WhenAll(Enumerable.Range(0, Accounts).Select(account => BatchesAsync(cluster, account)));
        await site.RunAsync("backup status b --wait").WaitAsync(Limit);

        foreach (var id in (int[])[1, 2, 3]) await cluster.CrashAsync(id);
        await destroyed.CancelAsync();
        // The tellers fail in various ways once their cluster is gone.
        await tellers.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return (covered, batches);
    }

    private static async Task<List<string>> BatchesAsync(BrokerCluster cluster, int account)
    {
        var leader = cluster[1].Host.Metadata.Current.Partition(new("bank", account))!.Leader;
        using var client = await TestKafkaClient.ConnectAsync(cluster[leader.Value]);
        return await MirrorBroker.BatchesAsync(client, "bank", account);
    }

    private async Task TransferAsync(Site site, int teller, CancellationToken destroyed)
    {
        var name = $"teller-{teller}";
        await using var client = await ActorBrokerClient.ConnectAsync(site.Servers, cancellation: destroyed);
        await using var producer = client.CreateTransactionalProducer(name);
        await using var connections = new KafkaClient(new(new ClientSettings { ["bootstrap.servers"] = site.Servers }));
        var group = new GroupCoordinator(connections, name);
        for (var number = 1; ; number++)
        {
            await using var transaction = await producer.BeginAsync(destroyed);
            for (var account = 0; account < Accounts; account++)
            {
                var amount = account == 0 ? -number : number;
                var entry = new Record<string>("bank", name, $"{amount}") { Partition = account };
                await transaction.SendAsync(entry, cancellation: destroyed);
            }
            Dictionary<TopicPartition, Offset> offsets = new() { [new("bank", 0)] = new(number) };
            await transaction.CommitOffsetsAsync(group, Committer.NoMember, offsets, (_, _) => Epoch.None, destroyed);
            await transaction.CommitAsync(destroyed);
            Volatile.Write(ref _committed[teller], number);
        }
    }
}
