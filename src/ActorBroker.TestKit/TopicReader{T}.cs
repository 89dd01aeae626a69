using System.Threading.Channels;
using ActorBroker.Client;
using ActorBroker.Protocol;

namespace ActorBroker.TestKit;

/// <summary>Reads the committed records of all partitions that a topic has or gets. It joins no group and creates no topic, so the program
/// under test can't notice it.</summary>
internal sealed class TopicReader<T>
{
    private const int MaxWaitingRecords = 1000;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(25);

    private readonly Channel<Record<T>> _records = Channel.CreateBounded<Record<T>>(MaxWaitingRecords);
    private readonly ActorBrokerClient _client;
    private readonly IAsyncSerializer<T>? _serializer;

    /// <summary>The consumers whose partition is assigned at the moment. The dictionary is its own lock.</summary>
    private readonly Dictionary<TopicIdPartition, Consumer<T>> _consumers = [];

    public TopicReader(ActorBrokerClient client, string topic, IAsyncSerializer<T>? serializer, CancellationToken stop)
    {
        (_client, Topic, _serializer) = (client, topic, serializer);
        Stopped = Task.Run(() => ReportingAsync(FollowAsync(stop), stop), CancellationToken.None);
    }

    public string Topic { get; }

    /// <summary>The records. The channel ends with an exception if a record can't be read, or when the broker stops.</summary>
    public ChannelReader<Record<T>> Records => _records.Reader;

    public Task Stopped { get; }

    private static ConsumerOptions Options => new() { AutoCommit = false, OffsetReset = OffsetReset.Earliest };

    /// <summary>Returns when a record waits, or when the reader has passed all that the topic has now.</summary>
    public async Task CatchUpAsync(CancellationToken cancellation)
    {
        if (await DescribeAsync(cancellation).ConfigureAwait(false) is not { } topic) return;
        var ends = _client.CreateConsumer<byte[]>(Options);
        await using var closing = ends.ConfigureAwait(false);
        TopicPartition[] partitions = [.. topic.Partitions.Select(each => new TopicPartition(Topic, each.Partition))];
        await ends.AssignAsync(partitions, cancellation).ConfigureAwait(false);
        await ends.SeekToEndAsync(cancellation).ConfigureAwait(false);
        while (Records.Count == 0 && !Records.Completion.IsCompleted && !partitions.All(IsRead))
            await Task.Delay(1, cancellation).ConfigureAwait(false);

        // A consumer's position passes a record before the probe can take it, but its committable offset does so afterwards.
        bool IsRead(TopicPartition partition)
        {
            lock (_consumers)
                return _consumers.GetValueOrDefault(new(topic.Id, partition.Partition))?.Records.Partitions
                    .Get(partition, assigned => assigned.Committable.Value) >= ends.Position(partition);
        }
    }

    private async Task FollowAsync(CancellationToken stop)
    {
        while (true)
        {
            if (await DescribeAsync(stop).ConfigureAwait(false) is { } topic)
                await ReadUntilDeletedAsync(topic.Id, stop).ConfigureAwait(false);
            else await Task.Delay(CheckInterval, stop).ConfigureAwait(false);
        }
    }

    private async Task ReadUntilDeletedAsync(TopicId id, CancellationToken stop)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        List<Task> reads = [];
        try
        {
            while (await DescribeAsync(stop).ConfigureAwait(false) is { } topic && topic.Id == id)
            {
                while (reads.Count < topic.Partitions.Count)
                    reads.Add(ReportingAsync(ReadAsync(new(id, reads.Count), end.Token), end.Token, mayEnd: true));
                await Task.Delay(CheckInterval, stop).ConfigureAwait(false);
            }
        }
        finally
        {
            await end.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(reads).ConfigureAwait(false);
        }
    }

    private async Task ReadAsync(TopicIdPartition partition, CancellationToken end)
    {
        var consumer = _client.CreateConsumer(Options, _serializer);
        await using var closing = consumer.ConfigureAwait(false);
        await consumer.AssignAsync([new(Topic, partition.Partition)], end).ConfigureAwait(false);
        lock (_consumers) _consumers.Add(partition, consumer);
        try
        {
            await foreach (var records in consumer.ReadBatchesAsync(cancellation: end).ConfigureAwait(false))
            {
                // A consumer goes on in a new topic of the same name, but that topic gets consumers of its own.
                if ((await DescribeAsync(end).ConfigureAwait(false))?.Id != partition.Topic) return;
                foreach (var record in records) await _records.Writer.WriteAsync(record, end).ConfigureAwait(false);
            }
        }
        finally
        {
            lock (_consumers) _consumers.Remove(partition);
        }
    }

    private async Task ReportingAsync(Task work, CancellationToken end, bool mayEnd = false)
    {
        try
        {
            await work.ConfigureAwait(false);
        }
        catch (Exception e) // The probe's next expectation throws the exception.
        {
            if (!end.IsCancellationRequested) _records.Writer.TryComplete(e);
            else if (!mayEnd) _records.Writer.TryComplete(new ObjectDisposedException(nameof(TestBroker)));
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
