using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary>Finds the topics of <c>produce</c> and <c>consume</c> before the first record, so that a wrong address or name fails at
/// once.</summary>
internal static class TopicLookup
{
    /// <summary>Some brokers report a topic as unknown for this long while they create it.</summary>
    private static readonly TimeSpan CreationLimit = TimeSpan.FromSeconds(3);

    /// <summary>Lets the broker create a missing topic if its configuration allows that, and waits for the partitions.</summary>
    /// <returns>Whether the topic was missing at first. The client's metadata have the topic or its error.</returns>
    public static async Task<bool> CreateIfMissingAsync(KafkaClient client, string topic, CancellationToken cancellation)
    {
        var known = await new TopicAdmin(client).ListAsync([topic], cancellation);
        if (known.Topic(topic) is { ErrorCode: not ErrorCode.UnknownTopicOrPartition }) return false;
        var started = client.Options.Time.GetTimestamp();
        return await Retry.RunAsync(client.Options, async token =>
        {
            var metadata = await client.RefreshAsync([topic], token, allowAutoTopicCreation: true);
            var error = metadata.Topic(topic)?.ErrorCode;
            if (error == ErrorCode.LeaderNotAvailable || client.Options.Time.GetElapsedTime(started) < CreationLimit)
                metadata.RequireTopic(topic);
            return true;
        }, cancellation);
    }

    /// <returns>The effective configs of a topic, or null if the user may not describe them.</returns>
    public static async Task<Dictionary<string, string?>?> ConfigsOfAsync(KafkaClient client, string topic, CancellationToken cancellation)
    {
        try
        {
            var configs = await new ConfigAdmin(client).DescribeAsync(ConfigResourceType.Topic, topic, cancellation);
            return configs.ToDictionary(config => config.Name, config => config.Value);
        }
        catch (KafkaException e) when (e.Code == ErrorCode.TopicAuthorizationFailed)
        {
            return null; // Callers use the configs only for advice, and their operations need other permissions.
        }
    }

    /// <summary>Returns all partitions of a topic that was looked up, or only the wanted one.</summary>
    /// <exception cref="KafkaException">There is no such topic or partition, or the user may not see it.</exception>
    public static List<TopicPartition> PartitionsOf(KafkaClient client, string topic, int? wanted = null)
    {
        MetadataResponse.Partition[] found =
            [.. client.Metadata.RequireTopic(topic).Partitions.Where(p => wanted is null || p.Index == wanted)];
        return found.Length > 0
            ? [.. found.Select(p => new TopicPartition(topic, p.Index))]
            : throw new KafkaException(ErrorCode.UnknownTopicOrPartition, $"Topic '{topic}' has no partition {wanted}");
    }
}
