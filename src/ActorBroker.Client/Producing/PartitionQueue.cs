using ActorBroker.Protocol;

namespace ActorBroker.Client.Producing;

/// <summary>
/// The batches of one partition in order: the sent batches, the closed batches, and the open batch. Decides which batch may be sent next,
/// and what happens to it after a response. The class has no clock, tasks or locks.
/// </summary>
/// <remarks>
/// An idempotent producer has up to five batches in flight. The broker accepts a batch only after the one before it, so after an error all
/// later ones are refused as well, and are sent again in order.
/// <list type="bullet">
/// <item>One batch at a time until the first is stored: a leader that does not know the producer accepts any sequence.</item>
/// <item>One batch at a time after an error or an answer out of order, until all sent batches are stored. The leader recognizes only its
/// last five batches as duplicates, and new batches would displace one whose answer was lost.</item>
/// <item>Only the oldest batch can fail. An error of a later one may follow from the one before it, so that batch is sent again.</item>
/// <item>After a failed batch the broker waits for its sequence forever, so the next batches get a new producer epoch and start with 0
/// (KIP-360). But a batch that the leader may have keeps its number, otherwise it could be stored twice.</item>
/// </list>
/// </remarks>
/// <param name="maxInFlight">The maximum number of batches in flight, which is 1 for a producer without sequence numbers.</param>
internal sealed class PartitionQueue(TopicPartition partition, int maxInFlight)
{
    private readonly List<ProducerBatch> _sent = []; // These batches are in flight or must be sent again.
    private readonly Queue<ProducerBatch> _closed = new(); // These batches were never sent.
    private ProducerIdentity _identity = ProducerIdentity.None;
    private int _nextSequence;
    private int _inFlight;
    private BrokerQueue? _inFlightTo;
    private bool _isConfirmed; // The leader has stored a batch of this epoch, and has acknowledged the later ones in order.
    private bool _hasGap; // The sequence before the next batch is missing at the leader.

    public TopicPartition Partition { get; } = partition;

    /// <summary>The queue of the partition's leader, or null if there is no leader at the moment.</summary>
    public BrokerQueue? Leader { get; private set; }

    /// <summary>The leader does not answer or no longer leads, so another one may be elected soon.</summary>
    public bool IsLeaderLost { get; private set; }

    /// <summary>The number of the last request with a batch of this partition. A request has at most one.</summary>
    public long LastRequest { get; set; }

    /// <summary>The broker whose <see cref="BrokerQueue.Whole"/> contains this partition.</summary>
    public BrokerQueue? WholeAt { get; set; }

    /// <summary>The broker whose <see cref="BrokerQueue.Partial"/> contains this partition.</summary>
    public BrokerQueue? PartialAt { get; set; }

    public ProducerBatch? Open { get; private set; }

    /// <summary>The size of the last closed batch, as an estimate for the next batch.</summary>
    public int ExpectedBytes { get; private set; }

    public bool IsEmpty => Open is null && _closed.Count == 0 && _sent.Count == 0;

    public ProducerBatch? Oldest => _sent.Count > 0 ? _sent[0] : Peek ?? Open;

    /// <summary>All batches, in order.</summary>
    public IEnumerable<ProducerBatch> Batches => Open is null ? _sent.Concat(_closed) : _sent.Concat(_closed).Append(Open);

    /// <summary>Whether a batch can be sent now, even if it is the open batch.</summary>
    public bool MaySend(TimeSpan now) =>
        HasRoom && (NextToRepeat is { } batch ? batch.RetryAt <= now : _closed.Count > 0 || Open is not null);

    /// <summary>Whether a batch that gets no more records can be sent now.</summary>
    public bool HasWhole(TimeSpan now) => MaySend(now) && (_sent.Count > _inFlight || _closed.Count > 0);

    /// <summary>Changes the leader. Batches in their retry backoff may go to a new leader at once.</summary>
    public void MoveTo(BrokerQueue? leader)
    {
        if (leader == Leader) return;
        Leader = leader;
        IsLeaderLost = false;
        foreach (var batch in _sent) batch.RetryAt = TimeSpan.Zero;
    }

    /// <summary>The time at which the next batch may be retried, or null if no batch waits for a retry.</summary>
    public TimeSpan? RetryAt => NextToRepeat?.RetryAt;

    public void Begin(ProducerBatch batch) => Open = batch;

    /// <summary>The next transaction begins. All records of the last one are stored.</summary>
    public void BeginTransaction(ProducerIdentity identity)
    {
        Invariant.Holds(IsEmpty);
        _identity = identity;
        _nextSequence = 0;
        _isConfirmed = false;
        _hasGap = false;
    }

    /// <summary>Closes the open batch, so that it gets no more records.</summary>
    public void Close()
    {
        if (Open is not { } batch) return;
        ExpectedBytes = batch.UncompressedBytes;
        _closed.Enqueue(batch);
        Open = null;
    }

    /// <summary>Takes the next batch to send, if <see cref="MaySend"/>. It gets its sequence now and keeps it when it is sent
    /// again.</summary>
    /// <param name="newest">The producer's identity, which replaces that of the partition when its epochs are used up.</param>
    /// <returns>The batch, or null if a new identity is needed.</returns>
    public ProducerBatch? Take(ProducerIdentity newest)
    {
        Invariant.Holds(HasRoom);
        if (_hasGap && (_sent.Count == 0 || !_sent[0].MayBeStored) && !StartEpoch(newest)) return null;
        if (_identity.IsNone) _identity = newest;
        var batch = NextToRepeat;
        if (batch is null)
        {
            if (_closed.Count == 0) Close();
            batch = _closed.Dequeue();
            Number(batch);
            _sent.Add(batch);
        }
        batch.IsInFlight = true;
        batch.Attempts++;
        _inFlight++;
        _inFlightTo = Leader;
        return batch;
    }

    /// <summary>The leader has the batch.</summary>
    public void Stored(ProducerBatch batch)
    {
        EndRequest(batch);
        IsLeaderLost = false;
        var isOldest = _sent[0] == batch;
        if (isOldest) _hasGap = false;
        _sent.Remove(batch);
        _isConfirmed = isOldest && (_isConfirmed || _sent.Count == 0);
    }

    /// <summary>The leader has refused the batch, or there was no answer.</summary>
    /// <param name="error">The broker's error, or null if there was no answer.</param>
    /// <param name="mayRetry">The error can be retried, and there is time for it.</param>
    public BatchOutcome Refused(ProducerBatch batch, ErrorCode? error, bool mayRetry)
    {
        EndRequest(batch);
        _isConfirmed = false;
        IsLeaderLost = error is null or ErrorCode.NetworkException or ErrorCode.BrokerNotAvailable or ErrorCode.NotLeaderOrFollower
            or ErrorCode.LeaderNotAvailable or ErrorCode.UnknownTopicOrPartition or ErrorCode.FencedLeaderEpoch;
        // A broker also returns these errors if it stops leading after the append.
        batch.MayBeStored |= error is null or ErrorCode.RequestTimedOut or ErrorCode.NotEnoughReplicasAfterAppend
            or ErrorCode.NotLeaderOrFollower
            or ErrorCode.KafkaStorageError or ErrorCode.NotEnoughReplicas;
        if (_sent[0] != batch) return BatchOutcome.Repeat;
        if (IsOfSequence(error) && mayRetry)
        {
            // The leader has neither this batch nor those after it.
            foreach (var sent in _sent) sent.MayBeStored = false;
            _hasGap = true;
            return BatchOutcome.Repeat;
        }
        if (error is ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge && batch.Records > 1) return BatchOutcome.Split;
        if (mayRetry) return BatchOutcome.Repeat;
        Drop(batch);
        return BatchOutcome.Failed;
    }

    /// <summary>The halves take the place of a batch that was too large.</summary>
    public void Replace(ProducerBatch batch, ProducerBatch first, ProducerBatch second)
    {
        var index = _sent.IndexOf(batch);
        _sent[index] = first;
        _sent.Insert(index + 1, second);
    }

    /// <summary>Removes the oldest batch, which must not be in flight.</summary>
    public void DropOldest()
    {
        if (_sent.Count > 0) Drop(_sent[0]);
        else if (_closed.Count > 0) _closed.Dequeue();
        else Open = null;
    }

    /// <summary>Sequences continue with 0 after 2147483647.</summary>
    public static int After(int sequence, int records) => (int)((sequence + (long)records) & int.MaxValue);

    /// <summary>The leader expects another sequence or epoch.</summary>
    public static bool IsOfSequence(ErrorCode? error) => error is
        ErrorCode.OutOfOrderSequenceNumber or ErrorCode.UnknownProducerId or ErrorCode.InvalidProducerEpoch;

    private bool HasRoom =>
        // Batches for a new leader wait until the old leader has answered.
        _inFlight == 0 || (_isConfirmed && _inFlight < maxInFlight && _inFlightTo == Leader);

    private ProducerBatch? NextToRepeat => _sent.Count == _inFlight ? null : _sent.Find(static batch => !batch.IsInFlight);

    private ProducerBatch? Peek => _closed.TryPeek(out var batch) ? batch : null;

    private void EndRequest(ProducerBatch batch)
    {
        Invariant.Holds(batch.IsInFlight);
        batch.IsInFlight = false;
        _inFlight--;
    }

    private void Drop(ProducerBatch batch)
    {
        _hasGap |= batch.BaseSequence >= 0;
        _isConfirmed = false;
        _sent.Remove(batch);
    }

    private void Number(ProducerBatch batch)
    {
        if (_identity.IsNone) return;
        batch.Number(_identity, _nextSequence);
        _nextSequence = After(_nextSequence, batch.Records);
    }

    private bool StartEpoch(ProducerIdentity newest)
    {
        if (newest.IsTransactional) return false; // The transaction must be aborted.
        if (_identity.Epoch < short.MaxValue) _identity = _identity with { Epoch = (short)(_identity.Epoch + 1) };
        else if (_identity.Id != newest.Id) _identity = newest;
        else return false;
        _nextSequence = 0;
        _hasGap = false;
        foreach (var batch in _sent) Number(batch);
        return true;
    }
}

/// <summary>What happens to a batch after an answer.</summary>
internal enum BatchOutcome
{
    /// <summary>The leader has stored the batch.</summary>
    Stored,

    /// <summary>The batch is sent again.</summary>
    Repeat,

    /// <summary>The halves of the batch are sent instead.</summary>
    Split,

    /// <summary>The records of the batch are not delivered.</summary>
    Failed,
}
