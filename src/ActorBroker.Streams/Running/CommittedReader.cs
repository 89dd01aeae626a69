using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Streams.Running;

/// <summary>How streams read: only committed records, and without automatic commits.</summary>
internal static class CommittedReader
{
    /// <inheritdoc cref="PartitionReader.OpenAsync"/>
    public static Task<PartitionReader> OpenAsync(ClientOptions options, ReadRange range, CancellationToken cancellation) =>
        PartitionReader.OpenAsync(options, OptionsOf(options.Settings, group: null), range, cancellation);

    public static ConsumerOptions OptionsOf(ClientSettings settings, string? group) => new(settings)
    {
        GroupId = group,
        AutoCommit = false,
        IsolationLevel = IsolationLevel.ReadCommitted,
        OffsetReset = OffsetReset.Earliest,
    };

    /// <summary>Returns the high watermarks. The last stable offsets would miss a committed transaction whose marker has not arrived, or
    /// which follows an open transaction.</summary>
    public static Task<Dictionary<TopicPartition, Offset>> EndsAsync(
        KafkaClient client, IEnumerable<TopicPartition> partitions, CancellationToken cancellation) =>
        OffsetQueries.ListAsync(client, partitions.ToDictionary(p => p, _ => OffsetQueries.Latest), cancellation);

    public static Task<Dictionary<TopicPartition, Offset>> StartsAsync(
        KafkaClient client, IEnumerable<TopicPartition> partitions, CancellationToken cancellation) =>
        OffsetQueries.ListAsync(client, partitions.ToDictionary(p => p, _ => OffsetQueries.Earliest), cancellation);
}
