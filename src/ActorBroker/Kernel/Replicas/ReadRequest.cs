using ActorBroker.Core;
using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Replicas;

/// <summary>
/// A request to a replica for records, and its result: a file range rather than the bytes themselves. The replica calls
/// <see cref="Answered"/> exactly once. A reader that waits for more records sets <see cref="Watches"/> or then sends <see cref="Delay"/>,
/// and at the end <see cref="EndDelay"/>.
/// </summary>
internal abstract class ReadRequest
{
    public Offset From { get; set; }

    /// <summary>The most bytes to return. With <see cref="MinOneBatch"/> the first batch may be larger.</summary>
    public int MaxBytes { get; set; }

    public bool MinOneBatch { get; set; }

    /// <summary>The leader epoch that the reader knows. With none, the epoch is not checked.</summary>
    public Epoch KnownEpoch { get; set; } = Epoch.None;

    /// <summary>The epoch of the reader's last record, to compare the logs (KIP-595). With none, the logs are not compared.</summary>
    public Epoch LastFetchedEpoch { get; set; } = Epoch.None;

    /// <summary>The broker of the follower, or none if the reader is not a follower.</summary>
    public BrokerId Follower { get; set; } = BrokerId.None;

    public bool IsFollower => !Follower.IsNone;

    /// <summary>The broker epoch of the follower, or -1 if it is unknown.</summary>
    public long FollowerEpoch { get; set; } = -1;

    public Offset FollowerLogStart { get; set; } = Offset.None;

    /// <summary>The follower has compacted its log up to this offset.</summary>
    public Offset FollowerCleanedUpTo { get; set; }

    /// <summary>True if the broker itself reads, including records that are not committed.</summary>
    public bool ToLogEnd { get; set; }

    /// <summary>True if the reader repairs its own log. It gets verified batches, including those without records.</summary>
    public bool IsCopy { get; set; }

    public bool ReadsToLogEnd => IsFollower || ToLogEnd;

    /// <summary>True for the isolation level read_committed, which reads up to the last stable offset.</summary>
    public bool OnlyCommitted { get; set; }

    /// <summary>True if the reader can't handle a response that has only batches without records. It waits for a record instead.</summary>
    public bool NeedsRecords { get; set; }

    /// <summary>True if a follower may serve this consumer (KIP-392).</summary>
    public bool MayReadFollower { get; set; }

    /// <summary>The rack of the consumer. If it is empty, the consumer reads from the leader.</summary>
    public string Rack { get; set; } = "";

    /// <summary>True if the replica reports changes after an answer without an error, as after <see cref="Delay"/>.</summary>
    public bool Watches { get; set; }

    /// <summary>An earlier request of this reader to the same replica, which this one ends as <see cref="EndDelay"/> would.</summary>
    public ReadRequest? Replaces { get; set; }

    /// <summary>True if there was nothing to read, and the reader need not repeat the request until the replica calls
    /// <see cref="Progress"/>. Only a nearer replica, and a marker that is not committed yet, become known with the next records.</summary>
    public bool MayRest { get; internal set; }

    /// <summary>The time since the reader last showed that it still fetches.</summary>
    public virtual TimeSpan Silence => TimeSpan.Zero;

    public bool IsAnswered { get; private set; }

    public ErrorCode Error { get; private set; }

    /// <summary>True if the error is <see cref="ErrorCode.KafkaStorageError"/> because the file is damaged, while the disk works.</summary>
    public bool IsDamaged { get; internal set; }

    /// <summary>The records, or null if there are none yet. The reader disposes the range.</summary>
    public LogRange? Range { get; private set; }

    /// <summary>The transactions whose records the reader must skip. They are set only with <see cref="OnlyCommitted"/>.</summary>
    public IReadOnlyList<AbortedTransaction> Aborted { get; internal set; } = [];

    public Offset HighWatermark { get; private set; }

    public Offset LastStable { get; private set; }

    public Offset LogStart { get; private set; }

    /// <summary>True if the ISR is large enough for the high watermark to advance.</summary>
    public bool CanCommit { get; internal set; } = true;

    /// <summary>The leader sets these bounds for a follower.</summary>
    public CompactionBounds Compaction { get; internal set; }

    /// <summary>Where the reader's log diverges from this replica's log.</summary>
    public EpochEnd? Diverging { get; private set; }

    /// <summary>The replica from which the consumer should read instead, or none for this replica.</summary>
    public BrokerId Preferred { get; internal set; } = BrokerId.None;

    /// <summary>True if more records exist after the range, so that waiting would not enlarge it.</summary>
    public bool EndsEarly { get; private set; }

    /// <summary>True if the bytes count against the broker's quota for replication.</summary>
    public bool IsThrottled { get; internal set; }

    public int Bytes => Range?.LengthBytes ?? 0;

    /// <summary>The message that asks the replica to report the records that arrive after the answer.</summary>
    public DelayFetch Delay => new(this);

    /// <summary>The message that asks the replica to stop reporting. It has no effect if the reader no longer waits.</summary>
    public EndFetchDelay EndDelay => new(this);

    /// <summary>True if a thread of the disk has read the records into the page cache, and has sent this request again.</summary>
    internal bool IsLoaded { get; set; }

    /// <summary>The bytes that were verified on that thread.</summary>
    internal VerifiedBytes Verified { get; set; }

    /// <summary>True if the batches must be verified even if this process has just written them.</summary>
    internal bool Distrusts { get; set; }

    /// <summary>Why that thread could not read the records. No serving thread repeats such a read, which may take many seconds.</summary>
    internal Exception? LoadFailure { get; set; }

    /// <summary>The replica's ticket while this request waits.</summary>
    internal Ticket Ticket { get; set; }

    /// <summary>The offset up to which the reader could read when it got the answer.</summary>
    internal Offset SeenUpTo { get; private set; }

    internal void Refuse(ErrorCode error) => Answer(error, Offset.None, Offset.None, Offset.None, Offset.None);

    internal void Answer(ErrorCode error, Offset highWatermark, Offset lastStable, Offset logStart, Offset seenUpTo)
    {
        IsAnswered = true;
        Replaces = null;
        Error = error;
        HighWatermark = highWatermark;
        LastStable = lastStable;
        LogStart = logStart;
        SeenUpTo = seenUpTo;
        Answered();
    }

    internal void Found(LogRange? range, bool endsEarly, EpochEnd? diverging)
    {
        Range = range;
        EndsEarly = endsEarly;
        Diverging = diverging;
    }

    /// <summary>Releases the file.</summary>
    public void Release()
    {
        Range?.Dispose();
        Range = null;
    }

    /// <summary>Runs on a thread of the replica, so it must neither block nor start other work.</summary>
    protected abstract void Answered();

    /// <summary>Reports that this many more bytes can be read. <see cref="long.MaxValue"/> means that the reader must read again, because
    /// the role, the epoch or the start of the log has changed. 0 means news for a follower that need not end its wait. The same limits
    /// apply as for <see cref="Answered"/>.</summary>
    public abstract void Progress(long bytes);

    internal sealed record DelayFetch(ReadRequest Request);

    internal sealed record EndFetchDelay(ReadRequest Request);
}
