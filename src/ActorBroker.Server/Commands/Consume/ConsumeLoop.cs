using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Shares;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary>Prints the records of <c>consume</c> until a limit or Ctrl+C. A record counts as consumed only after the output is flushed, so
/// a crash loses none.</summary>
internal sealed class ConsumeLoop(
    CommandIo io, KafkaClient client, ConsumeRequest request, Func<ConsumedRecord, ValueTask> write, Stream output)
{
    /// <summary>The loop flushes the output after at most this many records.</summary>
    private const int MaxUnwritten = 10_000;

    /// <summary>A member of a share group acquires at most this many records at a time, as Kafka's console consumer does.</summary>
    private const int MaxAcquired = 500;

    /// <summary>The loop checks its limits after this time without a record.</summary>
    private static readonly TimeSpan PollTime = TimeSpan.FromMilliseconds(100);

    /// <summary>The time of <c>--timeout-ms</c> starts with the first answer to a fetch, or at the latest after this time.</summary>
    private static readonly TimeSpan StartTime = TimeSpan.FromSeconds(10);

    /// <summary>The offset of the last warning about a storage error, for each partition.</summary>
    private readonly Dictionary<TopicPartition, Offset> _warnedAt = [];

    /// <returns>The number of printed records.</returns>
    /// <exception cref="KafkaException"><c>--timeout-ms</c> has passed while a broker can't read the next records.</exception>
    public async Task<long> ReadAsync(CancellationToken cancellation)
    {
        await using var consumer = new RecordConsumer(client, request.Options);
        var starts = request.Subscribes ? [] : await request.StartsAsync(client, cancellation);
        var history = new KeyHistory(client, request, starts);
        if (request.Subscribes) consumer.Subscribe(new Subscription(request.Topics, request.Include));
        var isAssigned = request.Subscribes;
        var count = await RunAsync(
            async (left, print) =>
            {
                if (await history.NextAsync(cancellation) is { } stored)
                {
                    await print([.. stored.Take((int)Math.Min(left, int.MaxValue))]);
                    return stored.Count > 0;
                }
                if (!isAssigned) await consumer.AssignAsync(starts, cancellation);
                isAssigned = true;
                var records = await consumer.PollAsync(PollTime, cancellation, (int)Math.Min(left, MaxUnwritten));
                await print(records);
                consumer.FinishRead();
                if (records.Count == 0) WarnOfStorageErrors(consumer);
                return records.Count > 0;
            },
            lag: () => consumer.Lags() is { Count: > 0 } lags ? lags.Sum(partition => partition.Lag) : null,
            cancellation);
        var hasTimedOut = count < request.MaxMessages && !cancellation.IsCancellationRequested;
        if (!hasTimedOut || Unreadable(consumer).Keys.ToList() is not [var first, ..]) return count;
        throw new KafkaException(ErrorCode.KafkaStorageError, $"The output is incomplete, because the rest of {first} is unreadable.");
    }

    /// <summary>Reads as a member of a share group, and gives each printed record the same answer.</summary>
    /// <inheritdoc cref="ReadAsync"/>
    public async Task<long> ShareAsync(AcknowledgeType answer, CancellationToken cancellation)
    {
        await using var reader = new ShareReader(client, request.Options, request.Topics);
        return await RunAsync(
            async (left, print) =>
            {
                using var over = new CancellationTokenSource(PollTime, io.Time);
                var receiving = reader.ReceiveAsync((int)Math.Min(left, MaxAcquired), over.Token);
                await ((Task)receiving).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (receiving.IsCanceled) return false;
                // The end of the session releases the records that are not printed.
                var printed = (await receiving).Take((int)Math.Min(left, int.MaxValue)).ToList();
                await print(printed.ConvertAll(acquired => acquired.Record!));
                foreach (var acquired in printed) acquired.Answer = answer;
                try
                {
                    await reader.AcknowledgeAsync(CancellationToken.None);
                }
                catch (Exception e) when (e is KafkaException or IOException or TimeoutException)
                {
                    io.Warn($"The most recent records may be redelivered: {e.Message}");
                }
                return true;
            },
            lag: () => reader.HasFetched ? 0 : null,
            cancellation);
    }

    /// <summary>Returns the partitions that wait at a storage error. One that has since been read to its end does not.</summary>
    private static Dictionary<TopicPartition, Offset> Unreadable(RecordConsumer consumer) =>
        consumer.Partitions.Offsets(p => p.StorageErrorAt == p.Next && p.Lag is not 0 ? p.Next : Offset.None);

    private void WarnOfStorageErrors(RecordConsumer consumer)
    {
        foreach (var (partition, offset) in Unreadable(consumer))
        {
            if (_warnedAt.GetValueOrDefault(partition, Offset.None) == offset) continue;
            _warnedAt[partition] = offset;
            io.Warn($"The broker can't read {partition} at offset {offset}. Retrying. For the cause, run: actorbroker cluster status");
        }
    }

    /// <param name="poll">Gets the number of records that may still be printed, and the function that prints. Returns whether records
    /// arrived.</param>
    /// <param name="lag">Returns the number of known records that have not arrived, or null before the first answer to a fetch.</param>
    private async Task<long> RunAsync(
        Func<long, Func<IReadOnlyList<ConsumedRecord>, Task>, Task<bool>> poll, Func<long?> lag, CancellationToken cancellation)
    {
        using var progress = new ProgressLine(io, "records", isShown: !io.OutIsTerminal);
        progress.Done = () => lag() is > 0 and var rest
            ? progress.Count / (double)(progress.Count + Math.Min(request.MaxMessages - progress.Count, rest))
            : null;
        var started = io.Time.GetTimestamp();
        var idleSince = (long?)null;
        var hasWarned = false;
        try
        {
            while (progress.Count < request.MaxMessages && !cancellation.IsCancellationRequested)
            {
                if (client.Outage is { } outage && !hasWarned) io.Warn($"{outage.Message} Retrying.");
                hasWarned = client.Outage is not null;
                if (await poll(request.MaxMessages - progress.Count, PrintAsync)) idleSince = io.Time.GetTimestamp();
                else if (idleSince is null)
                    idleSince = lag() is not null || io.Time.GetElapsedTime(started) > StartTime ? io.Time.GetTimestamp() : null;
                else if (io.Time.GetElapsedTime(idleSince.Value).TotalMilliseconds >= request.TimeoutMs) break;
            }
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // Ctrl+C is the normal end of a consumer without a limit.
        }
        return progress.Count;

        async Task PrintAsync(IReadOnlyList<ConsumedRecord> records)
        {
            foreach (var record in records)
            {
                if (!request.Matches(record)) continue;
                await write(record);
                progress.Add((record.Key?.Length ?? 0) + (record.Value?.Length ?? 0));
            }
            output.Flush();
        }
    }
}
