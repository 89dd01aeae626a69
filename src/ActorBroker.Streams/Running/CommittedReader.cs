using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Streams.Running;

/// <summary>Reads the committed records of compacted partitions without a group, for a table or a restore.</summary>
internal sealed class CommittedReader : IAsyncDisposable
{
    private readonly KafkaClient _client;

    public CommittedReader(ClientOptions options)
    {
        _client = new(options);
        Consumer = new(_client, OptionsOf(options.Settings, group: null));
    }

    public RecordConsumer Consumer { get; }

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

    public async ValueTask DisposeAsync()
    {
        await Consumer.DisposeAsync().ConfigureAwait(false);
        await _client.DisposeAsync().ConfigureAwait(false);
    }
}
