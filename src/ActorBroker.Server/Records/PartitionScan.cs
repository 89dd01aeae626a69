using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Schemas;

namespace ActorBroker.Server.Records;

/// <summary>Reads the committed records of one partition between two offsets, one fetch at a time, for people who browse or search. This
/// class is not thread-safe.</summary>
internal sealed class PartitionScan(KafkaClient client, TopicPartition partition, long from, long end)
{
    /// <summary>How long a fetch may wait for a leader. A person is waiting for the result.</summary>
    private static readonly TimeSpan LeaderWait = TimeSpan.FromSeconds(10);

    /// <summary>After this time, a step ends within its batch, so that an expensive search lets other scans have their turn.</summary>
    private static readonly TimeSpan MaxTurn = TimeSpan.FromMilliseconds(50);

    /// <summary>A thread that wakes up on the core of a scan may have to wait for a whole time slice of the operating system, which is
    /// many times the latency of a produce request. So a scan yields the CPU at this interval.</summary>
    private static readonly TimeSpan YieldInterval = TimeSpan.FromMicroseconds(20);

    /// <summary>All scans of a process decode on one thread at a time, so that producers have the other threads, and only one large batch
    /// is decompressed.</summary>
    private static readonly SemaphoreSlim Decoding = new(1, 1);

    /// <summary>The offset of the last record whose schemas were fetched. It is visited even if that failed, which ensures progress.
    /// </summary>
    private long _loadedOffset = -1;

    public TopicPartition Partition => partition;

    /// <summary>Fetches each record's schemas before the record is visited, or null.</summary>
    public SchemaDecoder? Schemas { get; init; }

    /// <summary>The first reason why a visited record could not be decoded, or null.</summary>
    public string? SchemaProblem { get; private set; }

    /// <summary>The offset at which the next fetch begins.</summary>
    public long Position { get; private set; } = from;

    public long End => end;

    public bool IsDone => Position >= end;

    /// <summary>A key whose records the topic's key index may return in place of all records. It becomes null if there is no
    /// index.</summary>
    public byte[]? IndexedKey { get; set; }

    /// <summary>Fetches once, and advances <see cref="Position"/>.</summary>
    /// <param name="visit">Gets each record as <see cref="FetchedRecords.Current"/>, and returns false to stop after it.</param>
    /// <returns>The number of fetched bytes.</returns>
    /// <exception cref="CorruptRecordException">A batch is corrupt. The position is then after it.</exception>
    /// <exception cref="KafkaException">The user may not read the topic, or the partition has no leader.</exception>
    public async Task<int> StepAsync(int maxBytes, Func<FetchedRecords, bool> visit, CancellationToken cancellation)
    {
        using var fetched = await FetchAsync(maxBytes, cancellation);
        if (fetched is null) return 0;
        fetched.Limit = new(end);
        var before = Position;
        ConsumedRecord? waiting;
        await Decoding.WaitAsync(cancellation);
        try
        {
            waiting = Visit(fetched, visit);
        }
        catch (CorruptRecordException e)
        {
            Position = Math.Min(e.NextOffset, end);
            throw;
        }
        finally
        {
            Decoding.Release();
        }
        if (waiting is not null) return await LoadSchemasAsync(waiting, cancellation);
        Position = Math.Min((fetched.IsAtEnd ? Offset.Max(fetched.Accepted, fetched.End) : fetched.Accepted).Value, end);
        if (Position <= before) Position = end; // Compaction has removed the last records, or the log was truncated.
        return fetched.SizeBytes;
    }

    /// <summary>Ends a step before a record. The next step fetches it again, so other scans can use the decoding lock meanwhile.</summary>
    /// <returns>Zero, because the next step counts the same bytes.</returns>
    private async Task<int> LoadSchemasAsync(ConsumedRecord record, CancellationToken cancellation)
    {
        Position = record.Offset.Value;
        var problem = await Schemas!.LoadAsync(record, cancellation);
        SchemaProblem ??= problem;
        _loadedOffset = Position;
        return 0;
    }

    /// <returns>The record whose schemas must be fetched before it can be visited, or null.</returns>
    private ConsumedRecord? Visit(FetchedRecords fetched, Func<FetchedRecords, bool> visit)
    {
        var time = client.Options.Time;
        long? began = null;
        var turnBegan = time.GetTimestamp();
        var nextYield = YieldInterval;
        while (fetched.MoveNext())
        {
            began ??= time.GetTimestamp(); // Decompressing the first batch does not count, so that each step makes progress.
            if (time.GetElapsedTime(turnBegan) is var before && before >= nextYield)
            {
                Thread.Yield();
                var after = time.GetElapsedTime(turnBegan);
                // The scan then runs at least as long as it has waited, so that a saturated machine does not starve it.
                nextYield = after + (after - before) + YieldInterval;
            }
            if (Schemas is not null && fetched.Current.Offset.Value != _loadedOffset)
            {
                if (Schemas.NeedsLoad(fetched.Current, out var problem)) return ConsumedRecord.Copy(fetched);
                SchemaProblem ??= problem;
            }
            var continues = visit(fetched);
            fetched.Accept(fetched.Current.Offset);
            if (!continues || time.GetElapsedTime(began.Value) >= MaxTurn) break;
        }
        return null;
    }

    /// <returns>Null if the log no longer has the position, which has then moved on.</returns>
    private async Task<FetchedRecords?> FetchAsync(int maxBytes, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(LeaderWait, client.Options.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        var isRetry = false;
        try
        {
            return await Retry.RunAsync(client.Options, async token =>
            {
                if (isRetry) await client.RefreshAsync([partition.Topic], token);
                isRetry = true;
                var fetched = await FindKeyAsync(maxBytes, token)
                    ?? await RecordTimes.FetchAsync(client, partition, new(Position), maxBytes, token, IsolationLevel.ReadCommitted);
                if (fetched is null) await SkipDeletedAsync(token);
                return fetched;
            }, either.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new KafkaException(ErrorCode.LeaderNotAvailable, $"The leader of {partition} did not respond.");
        }
    }

    private async Task SkipDeletedAsync(CancellationToken cancellation)
    {
        var wanted = new Dictionary<TopicPartition, long> { [partition] = OffsetQueries.Earliest };
        var start = (await OffsetQueries.ListAsync(client, wanted, cancellation))[partition].Value;
        Position = start > Position ? Math.Min(start, end) : end;
    }

    private async Task<FetchedRecords?> FindKeyAsync(int maxBytes, CancellationToken cancellation)
    {
        if (IndexedKey is not { } key) return null;
        var request = new ReadKeyRequest(partition.Topic, partition.Partition, key)
        {
            FromOffset = new(Position),
            MaxBytes = maxBytes,
            IsolationLevel = IsolationLevel.ReadCommitted,
        };
        if (await KeyReads.TryReadAsync(client, request, cancellation) is { } response) return KeyReads.Open(request, response);
        IndexedKey = null;
        return null;
    }
}
