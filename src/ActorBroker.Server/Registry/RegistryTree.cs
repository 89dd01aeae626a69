using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Registry;

/// <param name="Data">The node's value, or null if the node only groups its children.</param>
internal sealed record RegistryNode(object? Data, params string[] Children);

/// <summary>Arranges the <see cref="ClusterRegistry"/> as the tree of nodes that Kafka had in ZooKeeper.</summary>
internal sealed class RegistryTree(ClusterRegistry registry)
{
    /// <returns>Null if there is no such node.</returns>
    /// <exception cref="KafkaException">The user may not describe the object.</exception>
    public async Task<RegistryNode?> FindAsync(string path, CancellationToken cancellation) =>
        path.Split('/', StringSplitOptions.RemoveEmptyEntries) switch
        {
            [] => Parent("brokers", "cluster", "config", "controller"),
            ["brokers"] => Parent("ids", "topics"),
            ["brokers", "ids"] => Parent([.. (await registry.BrokerIdsAsync(cancellation)).Select(id => $"{id}")]),
            ["brokers", "ids", var name] when NumberOf(name) is { } id => Leaf(await registry.BrokerAsync(id, cancellation)),
            ["brokers" or "config", "topics"] => Parent(await registry.TopicNamesAsync(cancellation)),
            ["brokers", "topics", var topic, .. var rest] => await BelowTopicAsync(topic, rest, cancellation),
            ["cluster"] => Parent("id"),
            ["cluster", "id"] => Leaf(new { Id = await registry.ClusterIdAsync(cancellation) }),
            ["config"] => Parent("topics"),
            ["config", "topics", var topic] when await TopicAsync(topic, cancellation) is not null =>
                Leaf(new { Config = await registry.TopicConfigAsync(topic, cancellation) }),
            ["controller"] when await registry.ControllerAsync(cancellation) is { } id => Leaf(new { Brokerid = id }),
            _ => null,
        };

    private async Task<RegistryNode?> BelowTopicAsync(string name, string[] path, CancellationToken cancellation)
    {
        if (await TopicAsync(name, cancellation) is not { } topic) return null;
        if (path is []) return new(topic, "partitions");
        // Some tutorials capitalize this name, and the HTTP paths accept that too.
        if (!path[0].Equals("partitions", StringComparison.OrdinalIgnoreCase)) return null;
        return path[1..] switch
        {
            [] => Parent([.. topic.Partitions.Keys]),
            [var partition] when topic.Partitions.ContainsKey(partition) => Parent("state"),
            [var partition, "state"] when NumberOf(partition) is { } index =>
                Leaf(await registry.PartitionAsync(name, index, cancellation)),
            _ => null,
        };
    }

    private async Task<RegisteredTopic?> TopicAsync(string name, CancellationToken cancellation)
    {
        try
        {
            return await registry.RequireTopicAsync(name, cancellation);
        }
        catch (KafkaException e) when (e.Code == ErrorCode.UnknownTopicOrPartition)
        {
            return null; // The caller reports it like any other missing node.
        }
    }

    private static RegistryNode Parent(params string[] children) => new(null, children);

    private static RegistryNode? Leaf(object? data) => data is null ? null : new(data);

    private static int? NumberOf(string name) =>
        int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
