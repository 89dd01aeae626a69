using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Backups;

/// <summary>The state of a partition's log on its leader at one moment.</summary>
/// <param name="End">The log end, which may not be committed yet.</param>
internal sealed record LogBounds(TopicIdPartition Log, Epoch LeaderEpoch, Offset Start, Offset HighWatermark, Offset End, long SizeBytes);

/// <summary>Identifies a batch among all that a partition has ever had.</summary>
internal readonly record struct BatchIdentity(Offset BaseOffset, Epoch LeaderEpoch, int Crc)
{
    public static readonly BatchIdentity None = new(Offset.None, Epoch.None, 0);

    public static BatchIdentity Of(in RecordBatchHeader batch) => new(batch.BaseOffset, batch.LeaderEpoch, (int)batch.Crc);
}

/// <summary>The backup of one partition: a list of <see cref="StoredSegment"/>s that is linked backward from its end. A failed upload may
/// leave other segments with the same offsets, but no chain leads to those.</summary>
/// <param name="Generation">The round in which the chain began. A later chain of the partition never has a lower one.</param>
/// <param name="Start">The log start offset. The segments before it may have been deleted.</param>
/// <param name="End">The exclusive end of the last segment. It is never below <paramref name="Start"/>.</param>
/// <param name="CurrentAtMs">When the chain began, or last reached the end of its log, in milliseconds since 1970.</param>
internal sealed record SegmentChain(long Generation, Offset Start, Offset End, long CurrentAtMs)
{
    /// <summary>A chain is renewed once its segments are this small on average, but only beyond <see cref="FreeSegments"/>.</summary>
    private const long SmallSegmentBytes = 256 << 10;

    private const long FreeSegments = 2000;

    /// <summary>Small logs aren't renewed for their size.</summary>
    private const long FreeBytes = 64 << 20;

    /// <summary>The <see cref="StoredSegment.Checksum"/> of the last segment.</summary>
    public int Checksum { get; init; }

    /// <summary>The last batch. If the log no longer has it, the log may have been truncated.</summary>
    public BatchIdentity LastBatch { get; init; } = BatchIdentity.None;

    /// <summary>The epoch in which a leader last found that its log continues the chain.</summary>
    public Epoch LeaderEpoch { get; init; } = Epoch.None;

    /// <summary>Compaction removed some records before they were uploaded, in favor of later records below this offset. Until the chain
    /// reaches it, some keys may have no value at all.</summary>
    public Offset CompleteFrom { get; init; }

    /// <summary>The last round in which a queue's finished messages were missing when they were to be uploaded, or 0. They may have been
    /// finished after that round's cut, so only a later cut is sure to have their results.</summary>
    public long CompleteAfterRound { get; init; }

    /// <summary>The number of segments since the chain began.</summary>
    public long Segments { get; init; }

    /// <summary>The size of those segments.</summary>
    public long Bytes { get; init; }

    /// <summary>True if compaction could have removed a tombstone after the record that it deletes was uploaded.</summary>
    public bool WasReadWhileCompacted() => Segments > 1 && CompleteFrom > Offset.Zero;

    public static SegmentChain Begin(long round, Offset start, long nowMs) => new(round, start, start, nowMs);

    /// <summary>Returns the chain with one more segment.</summary>
    public SegmentChain Add(SegmentContent content, out StoredSegment segment)
    {
        Invariant.Holds(content.To > End);
        segment = new(Generation, End, content.To, (uint)Checksum, Crc32C.Append((uint)Checksum, content.Batches.Span));
        return this with
        {
            End = content.To,
            Checksum = (int)segment.Checksum,
            LastBatch = content.LastBatch == BatchIdentity.None ? LastBatch : content.LastBatch,
            Segments = Segments + 1,
            Bytes = Bytes + content.Batches.Length,
        };
    }

    /// <summary>True if the chain has everything that the log had at that moment, and nothing later.</summary>
    public bool IsCompleteAt(LogBounds bounds, long round) => LeaderEpoch == bounds.LeaderEpoch && Start <= bounds.Start
        && End == bounds.End && CompleteFrom <= bounds.End && CompleteAfterRound < round;

    /// <summary>Returns whether the log should be uploaded again, to merge small segments or to drop what compaction has removed. Each
    /// limit grows with the log, so the repeated uploads stay in proportion to the incremental ones.</summary>
    /// <param name="isExpired">True if the chain is older than the backup's retention.</param>
    public bool IsWorthRenewing(long logBytes, bool isCompacted, bool isExpired) =>
        Segments > FreeSegments + (logBytes / SmallSegmentBytes)
        || (isCompacted && (Bytes > FreeBytes + (4 * logBytes) || (isExpired && Bytes > logBytes)));

    /// <summary>Returns the segments from <see cref="Start"/> to <see cref="End"/>, in order.</summary>
    /// <param name="listed">All segments of the partition.</param>
    /// <param name="missingBefore">The end of a segment that is missing, or none. The result then has only the segments after it.</param>
    public List<StoredSegment> Resolve(IEnumerable<StoredSegment> listed, out Offset missingBefore)
    {
        var byEnd = listed.Where(each => each.Generation == Generation).OrderBy(each => each.Name, StringComparer.Ordinal)
            .ToLookup(each => (each.To, each.Checksum));
        List<StoredSegment> segments = [];
        var link = (To: End, Checksum: (uint)Checksum);
        while (link.To > Start && byEnd[link].FirstOrDefault() is { } segment)
        {
            segments.Add(segment);
            link = (segment.From, segment.Previous);
        }
        missingBefore = link.To > Start ? link.To : Offset.None;
        segments.Reverse();
        return segments;
    }
}
