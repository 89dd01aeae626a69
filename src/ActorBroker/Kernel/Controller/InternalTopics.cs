using ActorBroker.Configuration;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using static ActorBroker.Core.Configs.BrokerConfigs;

namespace ActorBroker.Controller;

/// <summary>Settings of the topics that brokers create by themselves.</summary>
internal static class InternalTopics
{
    /// <summary>The snapshot of a queue with two million unacknowledged messages must fit into one batch.</summary>
    private const int MaxPositionBytes = 64 << 20;

    /// <summary>Describes a topic that is created when a client first uses it. An internal topic has its own settings, and other topics
    /// have the broker's defaults.</summary>
    public static NewTopic Auto(string name, TopicId id, BrokerOptions options, int brokers)
    {
        return name switch
        {
            TopicImage.ConsumerOffsets => Compacted(
                OffsetsTopicNumPartitions, OffsetsTopicReplicationFactor, OffsetsTopicSegmentBytes, minInSync: null),
            TopicImage.TransactionState => Compacted(
                TransactionStateLogNumPartitions, TransactionStateLogReplicationFactor, TransactionStateLogSegmentBytes,
                TransactionStateLogMinIsr),
            TopicImage.ShareGroupState => Compacted(
                ShareCoordinatorStateTopicNumPartitions, ShareCoordinatorStateTopicReplicationFactor,
                ShareCoordinatorStateTopicSegmentBytes, ShareCoordinatorStateTopicMinIsr),
            _ => NewTopic.Named(name, id),
        };

        // The segments are small, because a coordinator reads the whole log when it starts.
        NewTopic Compacted(BrokerKey<int> partitions, BrokerKey<int> factor, BrokerKey<int> segmentBytes, BrokerKey<int>? minInSync)
        {
            var replicas = Math.Min(factor.Of(options.Settings), Math.Max(brokers, 1));
            List<KeyValuePair<string, string?>> configs =
            [
                new(TopicConfigs.CleanupPolicy, "compact"),
                new(TopicConfigs.SegmentBytes, Text(segmentBytes.Of(options.Settings))),
                new(TopicConfigs.CompressionType, "producer"),
            ];
            if (name == TopicImage.ShareGroupState) configs.Add(new(TopicConfigs.MaxMessageBytes, Text(MaxPositionBytes)));
            if (minInSync?.Of(options.Settings) is { } min) configs.Add(new(TopicConfigs.MinInSyncReplicas, Text(Math.Min(min, replicas))));
            return NewTopic.Named(name, id, partitions.Of(options.Settings), replicas, [.. configs]);
        }
    }

    private static string Text(int number) => number.ToString(System.Globalization.CultureInfo.InvariantCulture);
}

/// <summary>Draws ids for new topics.</summary>
/// <param name="random">Returns 128 random bits.</param>
internal sealed class TopicIds(Func<UInt128> random)
{
    public TopicId Next()
    {
        while (true)
        {
            var id = new TopicId(random());
            // Kafka reserves 0 and 1, and an id that begins with a hyphen looks like an option on a command line.
            if (id.Value > 1 && id.ToString()[0] != '-') return id;
        }
    }
}
