using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Server.Schemas;

namespace ActorBroker.Server.Records;

/// <param name="From">The first record to search. A list of offsets also selects the partitions.</param>
/// <param name="To">The first record not to search.</param>
/// <param name="MaxBytes">The search stops after it has read this many bytes, counted after decompression.</param>
/// <param name="IncludesLate">If <paramref name="To"/> is a time, reads each partition to its end, because a record may have been written
/// long after its timestamp.</param>
internal sealed record SearchQuery(
    string Topic, RecordFilter Filter, int? Partition, ScanBound From, ScanBound To, long MaxMatches, long MaxBytes, bool IncludesLate);

internal enum SearchState
{
    Running,

    /// <summary>The search has reached the end of its range. See also <see cref="RecordSearch.MayMissLate"/>.</summary>
    Complete,
    MatchLimit,
    ByteLimit,
}

/// <summary>Searches the partitions of a topic in turn, for the dashboard and for <c>actorbroker search</c>. It reads as an ordinary
/// consumer, so ACLs and quotas apply. This class is not thread-safe.</summary>
internal sealed class RecordSearch
{
    /// <summary>Small enough that a response stays off the large object heap, whose collections would pause the broker's clients.</summary>
    private const int FetchBytes = 64 << 10;
    private const int MaxWarnings = 20;

    /// <summary>Timestamps can be out of order, so a time range ends only after this many consecutive records beyond it.</summary>
    private const int MaxRecordsBeyond = 10_000;

    /// <summary>A time range also ends after this many consecutive bytes beyond it, which limits the cost of large records.</summary>
    private const int MaxBytesBeyond = 4 << 20;

    private readonly SearchQuery _query;
    private readonly Queue<PartitionScan> _unfinished;
    private readonly Dictionary<TopicPartition, (long Records, long Bytes)> _beyond = [];
    private readonly long _maxBytesBeyond;

    /// <summary>Where each scan will probably stop. An outlier among the timestamps makes the first estimate too low.</summary>
    private readonly Dictionary<TopicPartition, long> _expectedEnds;

    /// <summary>The partitions whose scans end at an open transaction.</summary>
    private readonly HashSet<TopicPartition> _inTransaction;
    private long _readOffsets;

    private RecordSearch(
        SearchQuery query, List<PartitionScan> scans, Dictionary<TopicPartition, long> expectedEnds, HashSet<TopicPartition> inTransaction)
    {
        _query = query;
        _inTransaction = inTransaction;
        _expectedEnds = expectedEnds;
        _unfinished = new(scans.Where(scan => !scan.IsDone));
        // All partitions must be able to end within the byte limit, because a search that is continued starts counting again.
        _maxBytesBeyond = Math.Clamp(query.MaxBytes / 2 / Math.Max(1, _unfinished.Count), 1, MaxBytesBeyond);
    }

    public SearchState State => _unfinished.Count == 0 ? SearchState.Complete
        : Matches >= _query.MaxMatches ? SearchState.MatchLimit
        : Bytes >= _query.MaxBytes ? SearchState.ByteLimit
        : SearchState.Running;

    public long Records { get; private set; }

    public long Bytes { get; private set; }

    public long Matches { get; private set; }

    /// <summary>The part of the range that was searched, from 0 to 1. For a time range, it is an estimate.</summary>
    public double Done => _unfinished.Count == 0 ? 1 : _readOffsets / (double)(_readOffsets + RemainingOffsets);

    /// <summary>The value of <see cref="SearchQuery.From"/> that continues this search, or empty if it is complete.</summary>
    public string Next => ScanBound.TextOf(_unfinished.Select(scan => (scan.Partition.Partition, scan.Position)), _query.From.TimeMs);

    /// <summary>The parts of the range that could not be searched. If there are any, matches may be missing.</summary>
    public List<string> Warnings { get; } = [];

    /// <summary>True if the search stopped reading a partition early because its records were past the time range. The unread records may
    /// include late ones, whose timestamps are in the range.</summary>
    public bool MayMissLate { get; private set; }

    private long RemainingOffsets => _unfinished.Sum(scan => Math.Max(1, _expectedEnds[scan.Partition] - scan.Position));

    /// <param name="schemas">Decodes records for the filter, or null to search only their bytes.</param>
    /// <exception cref="KafkaException">The topic or the partition does not exist, or the user may not describe the topic.</exception>
    public static async Task<RecordSearch> OpenAsync(
        KafkaClient client, SearchQuery query, SchemaDecoder? schemas, CancellationToken cancellation)
    {
        IReadOnlyCollection<int>? partitions = query.Partition is { } only ? new[] { only } : query.From.Offsets?.Keys;
        var offsets = await TopicOffsets.ReadAsync(client, query.Topic, partitions, cancellation);
        var starts = await offsets.ResolveAsync(query.From, otherwise: offsets.Starts, cancellation);
        var resolved = await offsets.ResolveAsync(query.To, otherwise: offsets.Ends, cancellation);
        var ends = query.To.TimeMs is null ? resolved : offsets.Ends;
        var expectedEnds = ends.ToDictionary(
            end => end.Key, end => query.IncludesLate ? end.Value : Math.Min(end.Value, resolved[end.Key] + MaxRecordsBeyond));
        // The key index contains serialized keys, so it can't find a key by its decoded text.
        var indexedKey = query.Filter.OnlyKey;
        if (indexedKey is not null && schemas is not null && await schemas.HasKeySubjectAsync(query.Topic, cancellation)) indexedKey = null;
        List<PartitionScan> scans =
        [
            .. starts.OrderBy(start => start.Key.Partition)
                .Select(start => new PartitionScan(client, start.Key, start.Value, ends[start.Key])
                {
                    IndexedKey = indexedKey,
                    Schemas = schemas,
                }),
        ];
        var search = new RecordSearch(query, scans, expectedEnds, [.. offsets.InTransaction.Where(id => ends[id] == offsets.Ends[id])]);
        foreach (var partition in offsets.Unavailable) search.Warn($"{partition} was not searched because it has no available leader.");
        foreach (var scan in scans.Where(scan => scan.IsDone)) search.WarnIfAtTransaction(scan);
        return search;
    }

    /// <summary>Searches one fetch of one partition. The state must be <see cref="SearchState.Running"/>.</summary>
    /// <param name="found">Gets each match.</param>
    /// <exception cref="KafkaException">The user may not read the topic.</exception>
    /// <exception cref="FormatException">The regular expression needs too much time.</exception>
    public async Task StepAsync(Action<ConsumedRecord> found, CancellationToken cancellation)
    {
        Invariant.Holds(State is SearchState.Running);
        var scan = _unfinished.Peek();
        var before = Bytes;
        var from = scan.Position;
        var beyond = _beyond.GetValueOrDefault(scan.Partition);
        var isReadable = true;
        try
        {
            var fetchedBytes = await scan.StepAsync(FetchBytes, Visit, cancellation);
            Bytes = Math.Max(Bytes, before + fetchedBytes); // Aborted and tiny records cost more than their contents.
        }
        catch (CorruptRecordException e)
        {
            Warn($"{scan.Partition} has corrupt records at offsets {e.Offset} to {e.NextOffset - 1}, which were skipped.");
        }
        catch (KafkaException e) when (e.IsRetriable || e.Code is ErrorCode.CorruptMessage)
        {
            Warn($"{scan.Partition} was not searched from offset {scan.Position} onward: {e.Message}");
            isReadable = false;
        }
        if (scan.SchemaProblem is { } problem && !Warnings.Contains(problem)) Warn(problem);
        _unfinished.Dequeue();
        _readOffsets += scan.Position - from;
        _beyond[scan.Partition] = beyond;
        if (beyond.Records == 0 && scan.Position > _expectedEnds[scan.Partition]) _expectedEnds[scan.Partition] = scan.End;
        if (!isReadable) return;
        if (scan.IsDone) WarnIfAtTransaction(scan);
        else if (_query.IncludesLate || (beyond.Records < MaxRecordsBeyond && beyond.Bytes < _maxBytesBeyond)) _unfinished.Enqueue(scan);
        else MayMissLate = true;

        bool Visit(FetchedRecords fetched)
        {
            cancellation.ThrowIfCancellationRequested();
            var record = fetched.Current;
            Records++;
            Bytes += record.Length;
            beyond = record.TimestampMs >= _query.To.TimeMs ? (beyond.Records + 1, beyond.Bytes + record.Length) : default;
            var isOutside = beyond.Records > 0 || record.TimestampMs < _query.From.TimeMs;
            if (isOutside || !_query.Filter.Matches(record, scan.Schemas)) return Bytes < _query.MaxBytes;
            found(ConsumedRecord.Copy(fetched));
            Matches++;
            return Matches < _query.MaxMatches && Bytes < _query.MaxBytes;
        }
    }

    private void WarnIfAtTransaction(PartitionScan scan)
    {
        if (_inTransaction.Contains(scan.Partition))
            Warn($"{scan.Partition} was not searched from offset {scan.End} onward, because a transaction is still open there.");
    }

    public void Warn(string text)
    {
        if (Warnings.Count < MaxWarnings) Warnings.Add(text);
        else if (Warnings.Count == MaxWarnings) Warnings.Add("Some additional records could not be searched.");
    }
}
