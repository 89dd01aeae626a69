using ActorBroker.Tests.Interop.Chaos;
using ActorBroker.Tests.Interop.Chaos.Network;
using ActorBroker.Tests.Interop.Clients;
using ActorBroker.Tests.Interop.Processes;

namespace ActorBroker.Tests.Interop;

public sealed class ProducerConnectionsTests
{
    /// <summary>Counts the connections in Linux's table of sockets. librdkafka also keeps the connection to the bootstrap server.</summary>
    [SkippableFact]
    public async Task A_producer_has_one_connection_to_each_leader_of_the_topic_and_none_to_other_brokers()
    {
        ExternalClient.Confluent.OrSkip();
        using var folder = new TempFolder();
        await using var cluster = await ChaosCluster.StartAsync(
            folder, "broker.session.timeout.ms=60000"); // No failover on a busy machine.
        Assert.Equal([1, 2, 3], await ConnectedToAsync(cluster, "all", [1, 2, 3, 1, 2, 3], bootstrap: 1));
        Assert.Equal([1, 3], await ConnectedToAsync(cluster, "two", [1, 3, 3], bootstrap: 1));
        Assert.Equal([1, 2], await ConnectedToAsync(cluster, "elsewhere", [2, 2], bootstrap: 1));
    }

    /// <summary>Lets a producer write to all partitions and returns the broker of each of its connections.</summary>
    /// <param name="leaders">The leader of each partition.</param>
    private static async Task<IEnumerable<int>> ConnectedToAsync(
        ChaosCluster cluster, string topic, int[] leaders, int bootstrap)
    {
        var address = cluster[bootstrap].Address.ToString();
        await ChildProcess.RunAsync(
            Repository.Broker,
            ["topics", "create", "-b", address, "--topic", topic, "--replica-assignment", string.Join(',', leaders),
                "--config", "min.insync.replicas=1"]);
        await using var producer = HistoryClient.Produce(address, topic, leaders.Length, topic);
        await UntilAsync(() => producer.AckedSentAt.Count == leaders.Length, () => producer.Errors);
        var ports = SocketOwner.RemotePortsOf(producer.ProcessId);
        await producer.EndAsync();
        return ports.Select(port => cluster.Nodes.Single(node => node.Address.Port == port).Id).Order();
    }
}
