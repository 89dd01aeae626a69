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

    /// <returns>The number of printed records.</returns>
    /// <exception cref="KafkaException"><c>--timeout-ms</c> has passed while a broker can't read the next records.</exception>
    public async Task<long> ReadAsync(CancellationToken cancellation)
    {
        await using var consumer = new RecordConsumer(client, request.Options);
        var starts = request.Subscribes ? [] : await request.StartsAsync(client, cancellation);
        var history = new KeyHistory(client, request, starts);
        if (request.Subscribes) consumer.Subscribe(new Subscription(request.Topics, request.Include));
        var isAssigned = request.Subscribes;
        return await RunAsync(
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
                return records.Count > 0;
            },
            lag: () => consumer.Lags() is { Count: > 0 } lags ? lags.Sum(partition => partition.Lag) : null,
            unreadable: () => consumer.Partitions.Offsets(p => p.StorageErrorAt == p.Next && p.Lag is not 0 ? p.Next : Offset.None)
                .Select(each => $"{each.Key} at offset {each.Value}"),
            cancellation);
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
            unreadable: () => reader.Unreadable.Select(partition => $"the next records of {partition}"),
            cancellation);
    }

    /// <param name="poll">Gets the number of records that may still be printed, and the function that prints. Returns whether records
    /// arrived.</param>
    /// <param name="lag">Returns the number of known records that have not arrived, or null before the first answer to a fetch.</param>
    /// <param name="unreadable">Names the places at which the consumer waits after a storage error.</param>
    private async Task<long> RunAsync(
        Func<long, Func<IReadOnlyList<ConsumedRecord>, Task>, Task<bool>> poll, Func<long?> lag, Func<IEnumerable<string>> unreadable,
        CancellationToken cancellation)
    {
        using var progress = new ProgressLine(io, "records", isShown: !io.OutIsTerminal);
        progress.Done = () => lag() is > 0 and var rest
            ? progress.Count / (double)(progress.Count + Math.Min(request.MaxMessages - progress.Count, rest))
            : null;
        var started = io.Time.GetTimestamp();
        var idleSince = (long?)null;
        var hasWarned = false;
        string[] blocked = [];
        try
        {
            while (progress.Count < request.MaxMessages && !cancellation.IsCancellationRequested)
            {
                if (client.Outage is { } outage && !hasWarned) io.Warn($"{outage.Message} Retrying.");
                hasWarned = client.Outage is not null;
                if (await poll(request.MaxMessages - progress.Count, PrintAsync)) idleSince = io.Time.GetTimestamp();
                else if (HasTimedOut()) break;
            }
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // Ctrl+C is the normal end of a consumer without a limit.
        }
        return progress.Count;

        bool HasTimedOut()
        {
            string[] places = [.. unreadable()];
            foreach (var place in places.Except(blocked))
                io.Warn($"The broker can't read {place}. Retrying. For the cause, run: actorbroker cluster status");
            blocked = places;
            if (idleSince is not { } since)
            {
                if (lag() is not null || io.Time.GetElapsedTime(started) > StartTime) idleSince = io.Time.GetTimestamp();
                return false;
            }
            var isOver = io.Time.GetElapsedTime(since).TotalMilliseconds >= request.TimeoutMs;
            return isOver && blocked is [var first, ..]
                ? throw new KafkaException(ErrorCode.KafkaStorageError, $"The output is incomplete: the broker could not read {first}.")
                : isOver;
        }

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
