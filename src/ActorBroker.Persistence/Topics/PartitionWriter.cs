using System.Threading.Channels;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Persistence.Topics;

/// <summary>
/// Appends batches to one partition with acks=all. All batches that wait go into one Produce request, which names the partition once for
/// each of them. So they share a write and a flush, but each has its own result.
/// </summary>
/// <remarks>It repeats a batch whose outcome is unknown. That stores nothing twice, because the batch's condition no longer holds then. The
/// queue needs no limit of its own: each persistent actor has one write at a time.</remarks>
internal sealed class PartitionWriter
{
    public const int MaxRequestBytes = 1 << 20;

    /// <summary>The actors prepare their next writes while the broker flushes others. The order of the requests does not matter,
    /// because a persistence id has one write at a time.</summary>
    private const int RequestsInFlight = 3;

    private readonly Channel<Write> _queue = Channel.CreateUnbounded<Write>();
    private readonly KafkaClient _client;
    private readonly TopicPartition _partition;

    /// <summary>A new topic of the same name may lack the key index, and would then ignore the conditions.</summary>
    private readonly TopicId _topic;

    public PartitionWriter(KafkaClient client, TopicPartition partition, TopicId topic, CancellationToken closing)
    {
        _client = client;
        _partition = partition;
        _topic = topic;
        closing.Register(() => _queue.Writer.Complete());
        for (var i = 0; i < RequestsInFlight; i++) _ = RunAsync(closing);
    }

    /// <param name="cancellation">Ends the attempts. The batch may still be stored.</param>
    /// <returns>Null if the batch is stored, otherwise the reason why its condition does not hold.</returns>
    /// <exception cref="KafkaException">The leader refuses the batch for another reason.</exception>
    public Task<string?> AppendAsync(byte[] batch, CancellationToken cancellation)
    {
        var write = new Write(batch, cancellation);
        if (!_queue.Writer.TryWrite(write)) write.SetException(new ObjectDisposedException(_partition.Topic));
        return write.Task;
    }

    /// <summary>Appends batches in one request, so that they keep their order unless some have to be retried.</summary>
    /// <returns>The completed result of each batch, as from <see cref="AppendAsync"/>.</returns>
    public async Task<Task<string?>[]> AppendInOrderAsync(IEnumerable<byte[]> batches, CancellationToken cancellation)
    {
        var writes = batches.Select(batch => new Write(batch, cancellation)).ToList();
        Task<string?>[] results = [.. writes.Select(write => write.Task)];
        await CompleteAsync(writes, cancellation);
        return results;
    }

    private async Task RunAsync(CancellationToken closing)
    {
        var writes = new List<Write>();
        while (await _queue.Reader.WaitToReadAsync(CancellationToken.None).ConfigureAwait(false))
        {
            for (var bytes = 0; bytes < MaxRequestBytes && _queue.Reader.TryRead(out var write); bytes += write.Batch.Length)
                writes.Add(write);
            await CompleteAsync(writes, closing);
            writes.Clear();
        }
    }

    private async Task CompleteAsync(List<Write> writes, CancellationToken cancellation)
    {
        try
        {
            var attempts = 0;
            await Retry.RunAsync(_client.Options, token => SendAsync(writes, refreshes: attempts++ > 0, token), cancellation);
        }
        catch (Exception e) // The callers get the exception, and the next writes try again.
        {
            foreach (var write in writes) write.TrySetException(e);
        }
    }

    /// <summary>Sends the writes that have no result yet.</summary>
    /// <exception cref="Exception">Some writes still have no result.</exception>
    private async Task<bool> SendAsync(List<Write> writes, bool refreshes, CancellationToken closing)
    {
        foreach (var write in writes)
            if (write.Cancellation.IsCancellationRequested) write.TrySetCanceled(write.Cancellation);
        writes.RemoveAll(static write => write.Task.IsCompleted);
        if (writes.Count == 0) return true;
        if (refreshes || _client.Metadata.LeaderOf(_partition).IsNone)
            await KeyedTopic.RefreshAsync(_client, _partition.Topic, _topic, closing);
        var connection = await _client.BrokerAsync(_client.Metadata.LeaderOf(_partition), Purpose.Produce, closing);
        var batches = writes.ConvertAll(write => new ProduceRequest.Partition(_partition.Partition, write.Batch));
        var response = await connection.SendAsync(
            new ProduceRequest
            {
                Acks = -1,
                TimeoutMs = (int)(_client.Options.RequestTimeout.TotalMilliseconds / 2),
                TopicData = [new(_partition.Topic, _topic, [.. batches])],
                AsOwner = true,
            },
            closing);
        KafkaException? retriable = null;
        var results = response.Responses[0].PartitionResponses;
        for (var i = 0; i < writes.Count; i++)
        {
            var result = results[i];
            if (result.ErrorCode == ErrorCode.None) writes[i].SetResult(null);
            else if (result.ErrorCode == ErrorCode.InvalidRecord) writes[i].SetResult(result.ErrorMessage ?? "");
            else if (ErrorTexts.IsRetriable(result.ErrorCode)) retriable ??= new(result.ErrorCode, result.ErrorMessage);
            else writes[i].SetException(new KafkaException(result.ErrorCode, result.ErrorMessage));
        }
        return retriable is null ? true : throw retriable;
    }

    /// <summary>A pending write. Its continuations run on the writer's thread, because they are short and make the next request
    /// larger.</summary>
    private sealed class Write(byte[] batch, CancellationToken cancellation) : TaskCompletionSource<string?>
    {
        public byte[] Batch => batch;

        public CancellationToken Cancellation => cancellation;
    }
}
