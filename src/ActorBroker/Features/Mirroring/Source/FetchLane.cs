using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Sockets;

namespace ActorBroker.Mirroring.Source;

/// <summary>Combines the reads of many partitions into Fetch requests to one source broker, one request at a time. Thread-safe.</summary>
/// <remarks>Each broker has two lanes. Reads begin in the busy lane, whose requests return at once. A read that finds nothing moves to the
/// idle lane, whose requests wait for records, so that idle partitions never delay the others.</remarks>
/// <param name="idle">The idle lane, or null if this is it.</param>
internal sealed class FetchLane(KafkaClient client, BrokerId leader, FetchBudget budget, SocketBufferPool buffers, FetchLane? idle)
{
    /// <summary>A response with one full partition, and its headers, fits in a buffer of 4 MB.</summary>
    private const int PartitionMaxBytes = (4 << 20) - (64 << 10);

    private const int MaxWaitMs = 500;

    /// <summary>Under a quota, requests shrink to this size, so that only a single large batch can exceed it.</summary>
    private const int MinResponseBytes = 128 << 10;

    /// <summary>Later versions identify topics only by ID.</summary>
    private const short LastVersionWithTopicNames = 12;

    /// <summary>Keeps the lane from spinning if the source responds at once without anything new.</summary>
    private static readonly TimeSpan EmptyResponseDelay = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();

    /// <summary>A source fills a response in the order of the request, so reads that got nothing return to the front.</summary>
    private readonly List<PendingFetch> _waiting = [];
    private bool _isRunning;

    /// <summary>The most bytes that the source's quota is thought to allow in one response. Only the running loop uses it.</summary>
    private int _quotaBytes = int.MaxValue;

    public void Add(PendingFetch fetch)
    {
        lock (_gate)
        {
            _waiting.Add(fetch);
            if (_isRunning) return;
            _isRunning = true;
        }
        _ = RunAsync(); // It passes every failure to the reads.
    }

    private async Task RunAsync()
    {
        var delay = TimeSpan.Zero;
        while (HasWaiting())
        {
            if (delay > TimeSpan.Zero) await Task.Delay(delay, client.Options.Time).ConfigureAwait(false);
            delay = budget.Delay;
            if (delay > TimeSpan.Zero || Take() is not [_, ..] fetches) continue;
            try
            {
                var (response, buffer) = await SendAsync(fetches).ConfigureAwait(false);
                delay = Complete(fetches, response, buffer);
                buffer.Release();
            }
            catch (Exception e)
            {
                foreach (var fetch in fetches) fetch.Result.Fail(e);
            }
        }
    }

    /// <summary>Ends the run if no read is waiting.</summary>
    private bool HasWaiting()
    {
        lock (_gate)
        {
            _waiting.RemoveAll(static fetch => fetch.Cancellation.IsCancellationRequested);
            return _isRunning = _waiting.Count > 0;
        }
    }

    /// <summary>A request can name a partition only once, so a second read of it stays for the next request.</summary>
    private List<PendingFetch> Take()
    {
        HashSet<TopicPartition> partitions = [];
        List<PendingFetch> taken = [];
        lock (_gate)
        {
            foreach (var fetch in _waiting)
                if (partitions.Add(fetch.Partition)) taken.Add(fetch);
            _waiting.RemoveAll(fetch => partitions.Remove(fetch.Partition));
        }
        return taken;
    }

    /// <returns>The response, and the buffer that contains its records. After a failure, the buffer is never reused.</returns>
    private async Task<(FetchResponse, SocketBuffer)> SendAsync(List<PendingFetch> fetches)
    {
        var topics = fetches.GroupBy(fetch => (fetch.Partition.Topic, fetch.TopicId), fetch => new FetchRequest.Partition
        {
            Index = fetch.Partition.Partition,
            CurrentLeaderEpoch = fetch.LeaderEpoch,
            FetchOffset = fetch.From,
            PartitionMaxBytes = PartitionMaxBytes,
        });
        var request = new FetchRequest
        {
            MaxWaitMs = idle is null ? MaxWaitMs : 0,
            MinBytes = 1,
            MaxBytes = Math.Min(budget.ResponseBytes, _quotaBytes),
            Topics = [.. topics.Select(topic => new FetchRequest.Topic(topic.Key.Topic, topic.Key.TopicId, [.. topic]))],
        };
        // Each purpose has its own connection. Disposing of the client ends these calls.
        var connection = await client.BrokerAsync(leader, idle is null ? Purpose.Management : Purpose.Fetch, CancellationToken.None)
            .ConfigureAwait(false);
        var maxVersion = fetches[0].TopicId.IsNone ? LastVersionWithTopicNames : short.MaxValue;
        SocketBuffer? buffer = null;
        var response = await connection.SendAsync(request, CancellationToken.None, maxVersion, allocate: Rent).ConfigureAwait(false);
        KafkaException.ThrowIfError(response.ErrorCode);
        return (response, buffer!);

        Memory<byte> Rent(int length)
        {
            buffer = buffers.Rent(length);
            return buffer.Bytes.AsMemory(0, length);
        }
    }

    /// <returns>The time to wait before the next request.</returns>
    private TimeSpan Complete(List<PendingFetch> fetches, FetchResponse response, SocketBuffer buffer)
    {
        Dictionary<(string Name, TopicId Id, int Index), FetchResponse.Partition> received = [];
        var bytes = 0L;
        foreach (var topic in response.Responses)
        {
            foreach (var partition in topic.Partitions)
            {
                received[(topic.Name, topic.TopicId, partition.Head.Index)] = partition;
                bytes += partition.Records.Length;
            }
        }
        budget.Received(bytes);
        AdaptToQuota(fetches, response);

        List<PendingFetch> again = [];
        foreach (var fetch in fetches)
        {
            var (name, index) = fetch.Partition;
            // A source that enforces a quota responds without any partitions.
            var isIncluded = received.TryGetValue(("", fetch.TopicId, index), out var result)
                || received.TryGetValue((name, TopicId.None, index), out result);
            var hasMore = !isIncluded || (bytes > 0 && result.Head.HighWatermark > fetch.From);
            if (isIncluded && TryComplete(fetch, result, buffer, isCrowdedOut: hasMore)) continue;
            if (hasMore || idle is null) again.Add(fetch);
            else idle.Add(fetch);
        }
        lock (_gate) _waiting.InsertRange(0, again);
        var quotaDelay = TimeSpan.FromMilliseconds(Math.Clamp(response.ThrottleTimeMs, 0, 60_000));
        return again.Count == fetches.Count && quotaDelay < EmptyResponseDelay ? EmptyResponseDelay : quotaDelay;
    }

    /// <summary>Kafka withholds a whole response that exceeds the client's quota, so a response that is too large never arrives. If
    /// smaller requests don't help, the reads fail, and the status shows why. They then retry separately.</summary>
    private void AdaptToQuota(List<PendingFetch> fetches, FetchResponse response)
    {
        var requested = Math.Min(budget.ResponseBytes, _quotaBytes);
        if (response.ThrottleTimeMs <= 0) _quotaBytes = Math.Min(2 * requested, budget.ResponseBytes);
        else if (response.Responses.Length > 0) return;
        else if (requested > MinResponseBytes) _quotaBytes = Math.Max(requested / 8, MinResponseBytes);
        else
        {
            var failure = new IOException("The source's quota for the mirror's user is withholding records. Raise its consumer_byte_rate.");
            foreach (var fetch in fetches) fetch.Result.Fail(failure);
            fetches.Clear();
        }
    }

    /// <param name="isCrowdedOut">The partition has more batches, but the response may have been full.</param>
    private static bool TryComplete(PendingFetch fetch, FetchResponse.Partition result, SocketBuffer buffer, bool isCrowdedOut)
    {
        var (head, records) = result;
        if (records.Length > RecordBatchHeader.MagicAt && records.Span[RecordBatchHeader.MagicAt] != RecordBatchHeader.CurrentMagic)
        {
            fetch.Result.Fail(new InvalidDataException(
                $"The source's records at offset {fetch.From} use a message format from before Kafka 0.11, which can't be mirrored."));
            return true;
        }
        var wholeBytes = 0;
        foreach (var batch in new RecordBatches(records.Span)) wholeBytes += batch.Bytes.Length;
        var hasNews = head.ErrorCode is not ErrorCode.None || wholeBytes > 0
            || (!isCrowdedOut && fetch.Known != (head.LogStartOffset, head.HighWatermark));
        if (!hasNews) return false;
        buffer.Hold();
        fetch.Result.Set((new(head, records[..wholeBytes]), buffer));
        return true;
    }
}
