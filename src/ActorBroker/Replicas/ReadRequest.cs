using ActorBroker.Core;
using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Replicas;

/// <summary>
/// A request to a replica for records, and its answer: a range of a file, never the bytes. The replica calls
/// <see cref="Answered"/> exactly once. A reader that waits for more records then sends <see cref="Delay"/>, and at the end
/// <see cref="EndDelay"/>.
/// </summary>
internal abstract class ReadRequest
{
    public Offset From { get; set; }

    /// <summary>Limit of the bytes. With <see cref="MinOneBatch"/> the first batch may be larger.</summary>
    public int MaxBytes { get; set; }

    public bool MinOneBatch { get; set; }

    /// <summary>The leader epoch that the reader knows; none: not checked.</summary>
    public Epoch KnownEpoch { get; set; } = Epoch.None;

    /// <summary>Epoch of the reader's last record, to compare the logs (KIP-595); none: not compared.</summary>
    public Epoch LastFetchedEpoch { get; set; } = Epoch.None;

    /// <summary>The broker of a follower; none: a consumer reads.</summary>
    public BrokerId Follower { get; set; } = BrokerId.None;

    public bool IsFollower => !Follower.IsNone;

    /// <summary>Broker epoch of the follower; -1: not known.</summary>
    public long FollowerEpoch { get; set; } = -1;

    public Offset FollowerLogStart { get; set; } = Offset.None;

    /// <summary>The follower has compacted its log up to this offset.</summary>
    public Offset FollowerCleanedUpTo { get; set; }

    /// <summary>The broker itself reads, also records that are not committed.</summary>
    public bool ToLogEnd { get; set; }

    public bool ReadsToLogEnd => IsFollower || ToLogEnd;

    /// <summary>Isolation level read_committed: up to the last stable offset.</summary>
    public bool OnlyCommitted { get; set; }

    /// <summary>A follower may serve this consumer (KIP-392).</summary>
    public bool MayReadFollower { get; set; }

    /// <summary>Rack of the consumer; empty: it reads from the leader.</summary>
    public string Rack { get; set; } = "";

    /// <summary>The batch at <see cref="From"/> is damaged. The replica moves <see cref="From"/> to the next one that it finds.</summary>
    public bool SkipsDamage { get; set; }

    public bool IsAnswered { get; private set; }

    public ErrorCode Error { get; private set; }

    /// <summary>With <see cref="ErrorCode.KafkaStorageError"/>: the disk works, but the file is damaged.</summary>
    public bool IsDamaged { get; internal set; }

    /// <summary>The records; <c>null</c>: there are none yet. The reader disposes it.</summary>
    public LogRange? Range { get; private set; }

    /// <summary>With <see cref="OnlyCommitted"/>: the transactions whose records the reader must skip.</summary>
    public IReadOnlyList<AbortedTransaction> Aborted { get; internal set; } = [];

    public Offset HighWatermark { get; private set; }

    public Offset LastStable { get; private set; }

    public Offset LogStart { get; private set; }

    /// <summary>The ISR is large enough for the high watermark to advance.</summary>
    public bool CanCommit { get; internal set; } = true;

    /// <summary>The leader sets these bounds for a follower.</summary>
    public CompactionBounds Compaction { get; internal set; }

    /// <summary>Where the reader's log diverges from this one.</summary>
    public EpochEnd? Diverging { get; private set; }

    /// <summary>The replica from which the consumer should read instead; none: this one.</summary>
    public BrokerId Preferred { get; internal set; } = BrokerId.None;

    /// <summary>More records exist after the range, so waiting would not enlarge it.</summary>
    public bool EndsEarly { get; private set; }

    /// <summary>The bytes count against the broker's quota for replication.</summary>
    public bool IsThrottled { get; internal set; }

    public int Bytes => Range?.LengthBytes ?? 0;

    /// <summary>Message to the replica: report new records from the answer on.</summary>
    public DelayFetch Delay => new(this);

    /// <summary>Message to the replica: report no more. No effect if the reader does not wait any more.</summary>
    public EndFetchDelay EndDelay => new(this);

    /// <summary>The replica's ticket while this request waits.</summary>
    internal Ticket Ticket { get; set; }

    /// <summary>Up to where the reader could read when it got the answer.</summary>
    internal Offset SeenUpTo { get; private set; }

    internal void Refuse(ErrorCode error) => Answer(error, Offset.None, Offset.None, Offset.None, Offset.None);

    internal void Answer(ErrorCode error, Offset highWatermark, Offset lastStable, Offset logStart, Offset seenUpTo)
    {
        IsAnswered = true;
        (Error, HighWatermark, LastStable, LogStart, SeenUpTo) = (error, highWatermark, lastStable, logStart, seenUpTo);
        Answered();
    }

    internal void Found(LogRange? range, bool endsEarly, EpochEnd? diverging) =>
        (Range, EndsEarly, Diverging) = (range, endsEarly, diverging);

    /// <summary>Releases the file.</summary>
    public void Release()
    {
        Range?.Dispose();
        Range = null;
    }

    /// <summary>Runs on a thread of the replica or of a disk: it must neither block nor start other work.</summary>
    protected abstract void Answered();

    /// <summary>So many more bytes can be read; <see cref="long.MaxValue"/>: read again, because the role, the epoch or the start
    /// of the log has changed. The same limits as for <see cref="Answered"/>.</summary>
    public abstract void Progress(long bytes);

    internal sealed record DelayFetch(ReadRequest Request);

    internal sealed record EndFetchDelay(ReadRequest Request);
}
