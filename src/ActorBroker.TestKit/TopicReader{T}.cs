using System.Collections.Concurrent;
using System.Diagnostics;
using System.Threading.Channels;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.TestKit;

/// <summary>Reads the committed records of all partitions that a topic has or gets. It joins no group and creates no topic, so the
/// application under test can't notice it.</summary>
internal sealed class TopicReader<T>
{
    private const int MaxWaitingRecords = 1000;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(25);
    private static readonly ConsumerOptions Options =
        new() { OffsetReset = OffsetReset.Earliest, IsolationLevel = IsolationLevel.ReadCommitted };

    private readonly Channel<Record<T>> _records = Channel.CreateBounded<Record<T>>(MaxWaitingRecords);
    private readonly ActorBrokerClient _client;
    private readonly IAsyncSerializer<T> _serializer;

    /// <summary>For each partition, the offset after the records that were written to the channel.</summary>
    private readonly ConcurrentDictionary<TopicIdPartition, Offset> _positions = new();

    public TopicReader(ActorBrokerClient client, string topic, IAsyncSerializer<T>? serializer, CancellationToken stop)
    {
        _client = client;
        _serializer = serializer ?? Serializers.Default<T>();
        Topic = topic;
        Stopped = Task.Run(() => RunAsync(stop), CancellationToken.None);
    }

    public string Topic { get; }

    /// <summary>The records. The channel ends with an exception if a record can't be read, or when the broker stops.</summary>
    public ChannelReader<Record<T>> Records => _records.Reader;

    public Task Stopped { get; }

    /// <summary>Returns when a record waits, or when the reader has passed all that the topic has now.</summary>
    public async Task CatchUpAsync(CancellationToken cancellation)
    {
        if (await DescribeAsync(cancellation).ConfigureAwait(false) is not { } topic) return;
        var latest = topic.Partitions.ToDictionary(each => new TopicPartition(Topic, each.Partition), _ => OffsetQueries.Latest);
        var connections = new KafkaClient(_client.Options);
        await using var closing = connections.ConfigureAwait(false);
        var ends = await OffsetQueries.ListAsync(connections, latest, cancellation, Options.IsolationLevel).ConfigureAwait(false);
        while (Records.Count == 0 && !Records.Completion.IsCompleted && ends.Any(end => PositionOf(topic, end.Key) < end.Value))
            await Task.Delay(1, cancellation).ConfigureAwait(false);
    }

    private Offset PositionOf(TopicInfo topic, TopicPartition partition) =>
        _positions.GetValueOrDefault(new(topic.Id, partition.Partition), Offset.None);

    private async Task RunAsync(CancellationToken stop)
    {
        try
        {
            while (true)
                if (await DescribeAsync(stop).ConfigureAwait(false) is { } topic) await FollowAsync(topic, stop).ConfigureAwait(false);
                else await Task.Delay(CheckInterval, stop).ConfigureAwait(false);
        }
        catch (Exception e) // The probe's next expectation throws the exception.
        {
            _records.Writer.TryComplete(stop.IsCancellationRequested ? new ObjectDisposedException(nameof(TestBroker)) : e);
        }
    }

    /// <summary>Returns when the topic was deleted or has new partitions.</summary>
    private async Task FollowAsync(TopicInfo topic, CancellationToken stop)
    {
        var starts = topic.Partitions.Select(each => new TopicPartition(Topic, each.Partition))
            .ToDictionary(partition => partition, partition => PositionOf(topic, partition));
        var range = new ReadRange(Topic, starts) { IsLive = true, TopicId = topic.Id };
        try
        {
            var reader = await PartitionReader.OpenAsync(_client.Options, Options, range, stop).ConfigureAwait(false);
            await using var closing = reader.ConfigureAwait(false);
            foreach (var (partition, start) in reader.Starts) _positions[new(topic.Id, partition.Partition)] = start;
            while (await DescribeAsync(stop).ConfigureAwait(false) is { } now && now.Id == topic.Id && now.Partitions.Count == starts.Count)
                for (var checkedAt = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(checkedAt) < CheckInterval;)
                    if (await reader.NextAsync(CheckInterval, stop).ConfigureAwait(false) is { } records)
                        await WriteAsync(topic.Id, records, stop).ConfigureAwait(false);
        }
        catch (Exception e) when (e is TopicRecreatedException or KafkaException { Code: ErrorCode.UnknownTopicOrPartition })
        {
            // The topic was deleted. The caller waits for a new one.
        }
    }

    private async Task WriteAsync(TopicId topic, FetchedRecords records, CancellationToken stop)
    {
        while (records.MoveNext())
        {
            var bytes = ConsumedRecord.Copy(records);
            var record = await DeserializeAsync(bytes, stop).ConfigureAwait(false);
            await _records.Writer.WriteAsync(record, stop).ConfigureAwait(false);
            records.Accept(bytes.Offset);
        }
        _positions[new(topic, records.Partition.Partition)] = records.Accepted;
    }

    private async Task<Record<T>> DeserializeAsync(ConsumedRecord bytes, CancellationToken stop)
    {
        try
        {
            return await Serializers.ReadAsync(bytes.ToRecord(), _serializer, stop).ConfigureAwait(false);
        }
        catch (Exception e) // The test's serializer may throw anything.
        {
            throw new DeserializationException(bytes.Partition, bytes.Offset.Value, bytes.Key, bytes.Value ?? [], e);
        }
    }

    /// <returns>The topic, or null if it does not exist.</returns>
    private async Task<TopicInfo?> DescribeAsync(CancellationToken cancellation)
    {
        try
        {
            return await _client.Admin.DescribeTopicAsync(Topic, cancellation).ConfigureAwait(false);
        }
        catch (TopicNotFoundException)
        {
            return null;
        }
    }
}
