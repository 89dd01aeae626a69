using System.Text.Json;
using ActorBroker.Tests.Interop.Processes;
using Confluent.Kafka;

namespace ActorBroker.Tests.Interop;

/// <summary>docs/samples/Accounts: sharded event-sourced accounts on two nodes and three brokers, of which each kind is killed.</summary>
[Trait("Category", "Process")]
public sealed class AccountsSampleTests
{
    private const int Accounts = 10;
    private const int DepositsPerRound = 150;

    [Fact]
    public async Task Accounts_projection_and_Kafka_consumer_have_the_same_sum_after_brokers_and_nodes_were_killed()
    {
        await using var cluster = new OperatedCluster();
        int[] brokers = [1, 2, 3];
        foreach (var id in brokers) cluster.Configure(id, cluster.Voters(brokers));
        foreach (var id in brokers) cluster.Start(id);
        await cluster.RepeatAsync("actorbroker topics create all-are-up --replication-factor 3 -b $B");
        string[] ports = [$"{Ports.Free()}", $"{Ports.Free()}"];
        var bootstrap = cluster.Bootstrap;
        ChildProcess[] nodes = [Start(0), Start(1)];
        try
        {
            var sent = 0;
            await DepositAsync(node: 1, during: () => Task.CompletedTask);
            var leader = LeaderOfJournal(bootstrap);
            await DepositAsync(node: 0, during: () => KillBrokerAsync(leader));
            await DepositAsync(node: 0, during: () => KillNodeAsync(1));
            await cluster.RepeatAsync("actorbroker cluster status -b $B");
            leader = LeaderOfJournal(bootstrap);
            await DepositAsync(node: 1, during: () => Task.WhenAll(KillNodeAsync(0), KillBrokerAsync(leader)));

            var expected = sent * (sent + 1L) / 2;
            var balances = 0L;
            for (var account = 0; account < Accounts; account++) balances += await AskAsync(nodes[0], $"balance {account}");
            Assert.Equal(expected, balances);
            foreach (var node in nodes)
            {
                await UntilAsync(async () => await AskAsync(node, "total") >= expected);
                Assert.Equal(expected, await AskAsync(node, "total"));
            }
            Assert.Equal(Enumerable.Range(1, sent), CentsByKafkaClient(bootstrap).Order());

            // The node works through its input meanwhile, so the fault meets deposits that are on their way.
            async Task DepositAsync(int node, Func<Task> during)
            {
                for (var i = 0; i < DepositsPerRound; i++)
                {
                    sent++;
                    await nodes[node].Input.WriteLineAsync($"deposit {sent % Accounts} {sent} {sent}");
                }
                await nodes[node].Input.FlushAsync();
                await NumberAsync(nodes[node]);
                await during();
                for (var i = 1; i < DepositsPerRound; i++) await NumberAsync(nodes[node]);
            }
        }
        finally
        {
            foreach (var node in nodes) await node.DisposeAsync();
        }

        ChildProcess Start(int node) => ChildProcess.Start("dotnet", [Repository.AccountsSample, bootstrap, ports[node], .. ports]);

        async Task KillNodeAsync(int node)
        {
            nodes[node].Signal("KILL");
            await nodes[node].DisposeAsync();
            nodes[node] = Start(node);
        }

        async Task KillBrokerAsync(int id)
        {
            await cluster.StopAsync(id, "KILL");
            cluster.Start(id);
        }
    }

    [Fact]
    public async Task Accounts_are_balanced_after_all_brokers_were_destroyed_under_load_and_restored()
    {
        using var folder = new TempFolder();
        var url = new Uri(folder.FullName).AbsoluteUri;
        await using var cluster = new OperatedCluster();
        var backedUp = await DestroyUnderLoadAsync(cluster, url);

        cluster.Configure(4, cluster.Voters(4), $"backup.allowed.urls={url}");
        cluster.Start(4);
        await cluster.RepeatAsync($"actorbroker backup verify {url} -b $B");
        await cluster.RunAsync($"actorbroker backup restore {url} -b $B");

        // The node makes one deposit at a time, so any consistent state has the first ones and no others.
        var restored = CentsByKafkaClient(cluster.Bootstrap);
        Assert.InRange(restored.Count, backedUp, int.MaxValue);
        Assert.Equal(Enumerable.Range(1, restored.Count), restored);
        await using var node = StartAlone(cluster);
        for (var account = 0; account < Accounts; account++)
            Assert.Equal(restored.Where(cents => cents % Accounts == account).Sum(), await AskAsync(node, $"balance {account}"));
        await AskAsync(node, "deposit 0 1 after-the-restore");
        var expected = restored.Sum() + 1;
        await UntilAsync(async () => await AskAsync(node, "total") >= expected);
        Assert.Equal(expected, await AskAsync(node, "total"));
    }

    /// <returns>The number of deposits that the backup must contain.</returns>
    private static async Task<int> DestroyUnderLoadAsync(OperatedCluster cluster, string url)
    {
        int[] brokers = [1, 2, 3];
        foreach (var id in brokers) cluster.Configure(id, cluster.Voters(brokers), $"backup.allowed.urls={url}");
        foreach (var id in brokers) cluster.Start(id);
        await cluster.RepeatAsync("actorbroker topics create all-are-up --replication-factor 3 -b $B");
        await cluster.RunAsync($"actorbroker backup create main --to {url} --interval-ms 200 --retention-ms 3600000 -b $B");
        await using var node = StartAlone(cluster);
        var deposits = 0;

        // Each account has replaced a snapshot by then.
        while (deposits < 50 * Accounts) await DepositAsync();
        var backedUp = deposits;
        var waiting = cluster.RunAsync("actorbroker backup status main --wait -b $B");
        while (!waiting.IsCompleted) await DepositAsync();
        await waiting;

        for (var i = 0; i < DepositsPerRound; i++) await node.Input.WriteLineAsync(NextDeposit());
        await node.Input.FlushAsync();
        await NumberAsync(node);
        foreach (var id in brokers) await cluster.StopAsync(id, "KILL");
        node.Signal("KILL");
        return backedUp;

        Task DepositAsync() => AskAsync(node, NextDeposit());

        string NextDeposit() => $"deposit {++deposits % Accounts} {deposits} {deposits}";
    }

    private static ChildProcess StartAlone(OperatedCluster cluster) =>
        ChildProcess.Start("dotnet", [Repository.AccountsSample, cluster.Bootstrap, $"{Ports.Free()}"]);

    private static async Task<long> AskAsync(ChildProcess node, string command)
    {
        await node.Input.WriteLineAsync(command);
        await node.Input.FlushAsync();
        return await NumberAsync(node);
    }

    private static async Task<long> NumberAsync(ChildProcess node) => long.Parse(await node.LineAsync(line => long.TryParse(line, out _)));

    private static List<int> CentsByKafkaClient(string bootstrap)
    {
        using var consumer = new ConsumerBuilder<string, string>(
            new ConsumerConfig { BootstrapServers = bootstrap, GroupId = "auditor", EnablePartitionEof = true }).Build();
        consumer.Assign(new TopicPartitionOffset("bank-events", 0, Offset.Beginning));
        var cents = new List<int>();
        while (consumer.Consume(ChildProcess.MaxWait) is { IsPartitionEOF: false } record)
            cents.Add(JsonElement.Parse(record.Message.Value).GetProperty("Cents").GetInt32());
        return cents;
    }

    private static int LeaderOfJournal(string bootstrap)
    {
        using var admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = bootstrap }).Build();
        return admin.GetMetadata("bank-events", ChildProcess.MaxWait).Topics[0].Partitions[0].Leader;
    }
}
