using System.Text;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Simulation.Simulator.Storage;

namespace ActorBroker.Tests.Simulation.Simulator.Oracle;

/// <summary>A batch as a broker first wrote it, and what has become of it.</summary>
internal sealed class WrittenBatch(RawBatch original)
{
    /// <summary>The headers, and so the CRCs, of the forms in which this batch is known to be stored.</summary>
    private readonly HashSet<RecordBatchHeader> _forms = [original.Header];

    /// <summary>Strings have one character for each byte.</summary>
    public sealed record Record(Offset Offset, string? Key, string? Value);

    public RecordBatchHeader Header => original.Header;

    public IReadOnlyList<Record> Records { get; } = RecordsOf(original);

    /// <summary>The outcome that this batch gives to its producer's transaction, or null if it is not a marker.</summary>
    public ControlRecordType? Decides { get; } = original.Header.Attributes.IsControl ? ControlRecord.Of(original.Bytes)?.Type : null;

    public BatchState State { get; set; }

    /// <summary>The epoch of the leader that last committed the batch.</summary>
    public Epoch CommittedIn { get; set; } = Epoch.None;

    /// <summary>The committed marker that ends this batch's transaction, or null.</summary>
    public WrittenBatch? Marker { get; set; }

    /// <summary>True once a committed marker has aborted this batch's transaction, even if that marker was lost later.</summary>
    public bool WasAborted { get; set; }

    /// <summary>True if a replica has aborted the transaction because it could not tell its outcome.</summary>
    public bool IsAbortedInDoubt { get; set; }

    /// <summary>The brokers that have written the batch, each with a number that is higher for a later write.</summary>
    public Dictionary<BrokerId, long> Writers { get; } = [];

    public BatchCopies Copies { get; } = new();

    /// <summary>True if an operator has accepted that the batch is unrepairable. Replicas may then skip it.</summary>
    public bool IsGivenUp { get; set; }

    public static List<Record> RecordsOf(RawBatch batch)
    {
        List<Record> records = [];
        using var reader = RecordBatchReader.Open(batch.Bytes, maxDecompressedBytes: 64 << 20);
        foreach (var record in reader)
            records.Add(new(
                record.Offset, record.HasKey ? Encoding.Latin1.GetString(record.Key) : null,
                record.HasValue ? Encoding.Latin1.GetString(record.Value) : null));
        return records;
    }

    public bool Overlaps(Offset from, Offset to) => Header.BaseOffset < to && from < Header.NextOffset;

    /// <summary>Compares the fields of a header that compaction keeps.</summary>
    public bool HasIdentityOf(RecordBatchHeader other) =>
        other.BaseOffset == Header.BaseOffset && other.LastOffsetDelta == Header.LastOffsetDelta && other.LeaderEpoch == Header.LeaderEpoch
        && other.Magic == Header.Magic && other.ProducerId == Header.ProducerId && other.ProducerEpoch == Header.ProducerEpoch
        && other.BaseSequence == Header.BaseSequence;

    /// <summary>Returns whether the bytes are this batch, or what compaction or an accepted loss may leave of it.</summary>
    public bool IsStoredAs(RawBatch stored, Cleanup cleanup)
    {
        if (_forms.Contains(stored.Header)) return true;
        var isCompacted = State != BatchState.Uncommitted && HasIdentityOf(stored.Header) && RecordsOf(stored).All(Records.Contains);
        if (!isCompacted && !IsRewrittenAs(stored, cleanup)) return false;
        _forms.Add(stored.Header);
        return true;
    }

    public override string ToString() => original.ToString();

    /// <summary>A replica writes an abort marker again, so that its aborted records stay hidden, if the marker is lost or if the source of
    /// a repair has removed it.</summary>
    private bool IsRewrittenAs(RawBatch stored, Cleanup cleanup) =>
        (IsGivenUp || (cleanup != Cleanup.Nothing && State != BatchState.Uncommitted))
        && Decides == ControlRecordType.Abort && stored.Header.Attributes.IsControl
        && stored.Header.BaseOffset == Header.BaseOffset && stored.Header.LeaderEpoch == Header.LeaderEpoch
        && stored.Header.ProducerId == Header.ProducerId && ControlRecord.Of(stored.Bytes)?.Type == ControlRecordType.Abort;
}

internal enum BatchState
{
    Uncommitted,

    /// <summary>The high watermark of a leader has passed it.</summary>
    Committed,

    /// <summary>It was committed, but a later leader lacks it, and so reuses its offsets.</summary>
    Revoked,
}

/// <summary>Where a batch is stored, as of the last <see cref="CopyCensus"/>.</summary>
internal sealed class BatchCopies
{
    /// <summary>The replicas that have an intact copy, or the gap that compaction has left of it.</summary>
    public HashSet<BrokerId> Holders { get; set; } = [];

    /// <summary>The replicas whose copy a fault has taken. None of them is a holder.</summary>
    public HashSet<BrokerId> LostBy { get; } = [];

    /// <summary>The brokers whose bytes don't count until they write them again, because they are there only by chance.</summary>
    public HashSet<BrokerId> Accidental { get; } = [];

    /// <summary>True if damage has ever taken a copy. A power cut is not damage.</summary>
    public bool WasDamaged { get; set; }

    /// <summary>True if a fault has erased a replica's only record of having stored the batch, before a checkpoint included it.</summary>
    public bool IsUnrecorded { get; set; }

    /// <summary>True if there is no holder, and a fault has taken the last copy. It is false if a broker has deleted that copy.</summary>
    public bool IsDestroyed { get; set; }

    public override string ToString() => Holders.Count > 0 ? $"brokers [{string.Join(',', Holders)}] have an intact copy"
        : IsDestroyed ? "faults have destroyed all copies"
        : $"faults took only the copies of [{string.Join(',', LostBy)}], and the brokers deleted the others";
}
