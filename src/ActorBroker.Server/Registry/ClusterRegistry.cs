using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Registry;

internal sealed record RegisteredBroker(string Host, int Port, string[] Endpoints);

/// <param name="Partitions">The replicas of each partition.</param>
internal sealed record RegisteredTopic(Dictionary<string, int[]> Partitions);

/// <param name="Leader">The leader's id, or -1 as in ZooKeeper if the partition has no leader.</param>
internal sealed record RegisteredPartition(int Leader, int LeaderEpoch, int[] Isr);

/// <summary>The cluster's metadata in the shapes that Kafka stored in ZooKeeper. The HTTP paths below <c>/brokers</c> and
/// <c>zookeeper-shell.sh</c> both show these. A lookup returns null if the object does not exist.</summary>
internal sealed class ClusterRegistry(KafkaClient client)
{
    /// <summary>The ids of the brokers that serve clients.</summary>
    public async Task<int[]> BrokerIdsAsync(CancellationToken cancellation) =>
        [.. (await AliveAsync(cancellation)).Select(broker => broker.BrokerId.Value).Order()];

    public async Task<RegisteredBroker?> BrokerAsync(int id, CancellationToken cancellation) =>
        Array.Find(await AliveAsync(cancellation), broker => broker.BrokerId.Value == id) is { Host: { } host } found
            ? new(host, found.Port, [$"PLAINTEXT://{new HostAndPort(host, found.Port)}"])
            : null;

    public async Task<int?> ControllerAsync(CancellationToken cancellation) =>
        (await new ClusterAdmin(client).DescribeAsync(cancellation)).ControllerId is { IsNone: false } id ? id.Value : null;

    public async Task<string> ClusterIdAsync(CancellationToken cancellation) =>
        (await new ClusterAdmin(client).DescribeAsync(cancellation)).ClusterId;

    public async Task<string[]> TopicNamesAsync(CancellationToken cancellation) =>
        [.. (await new TopicAdmin(client).AllAsync(cancellation)).Select(topic => topic.Name!).Order(StringComparer.Ordinal)];

    /// <exception cref="KafkaException">The topic does not exist, or the user may not describe it.</exception>
    public async Task<RegisteredTopic> RequireTopicAsync(string topic, CancellationToken cancellation)
    {
        var partitions = (await new TopicAdmin(client).RequireAsync(topic, cancellation)).Partitions;
        return new(partitions.ToDictionary(partition => $"{partition.Index}", partition => IdsOf(partition.ReplicaNodes)));
    }

    public async Task<RegisteredPartition?> PartitionAsync(string topic, int index, CancellationToken cancellation) =>
        (await new TopicAdmin(client).ListAsync([topic], cancellation)).Partition(new(topic, index)) is { } partition
            ? new(partition.LeaderId.Value, partition.LeaderEpoch.Value, IdsOf(partition.IsrNodes))
            : null;

    /// <summary>The configs that are set on the topic itself.</summary>
    /// <exception cref="KafkaException">The user may not describe the topic's configs.</exception>
    public async Task<Dictionary<string, string?>> TopicConfigAsync(string topic, CancellationToken cancellation) =>
        (await new ConfigAdmin(client).DescribeAsync(ConfigResourceType.Topic, topic, cancellation))
            .Where(config => config.ConfigSource == ConfigSource.TopicConfig).ToDictionary(config => config.Name, config => config.Value);

    private static int[] IdsOf(BrokerId[] brokers) => Array.ConvertAll(brokers, broker => broker.Value);

    private async Task<DescribeClusterResponse.Broker[]> AliveAsync(CancellationToken cancellation) =>
        Array.FindAll((await new ClusterAdmin(client).DescribeAsync(cancellation)).Brokers, broker => !broker.IsFenced);
}
