using System.Collections.Immutable;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Replicas;

/// <summary>
/// A request for a replica to append one batch, together with its result. The replica completes it exactly once. Until then, the replica
/// owns the batch's bytes and writes the offset and leader epoch into them.
/// </summary>
/// <remarks>Only <see cref="Appending.LogAppender"/> sends it to a replica, after it has checked the batch's format, its CRC and the
/// topic's rules. The replica checks role, leader epoch, acks and sequence.</remarks>
internal abstract class AppendRequest(AppendOrigin origin)
{
    public AppendOrigin Origin => origin;

    /// <summary>The whole batch.</summary>
    public Memory<byte> Batch { get; set; }

    /// <summary>The batch's header, which <see cref="Appending.LogAppender"/> sets.</summary>
    public RecordBatchHeader Header { get; set; }

    /// <summary>The uncompressed bytes that <see cref="Appending.LogAppender"/> has read to check the batch.</summary>
    public int ScannedBytes { get; set; }

    /// <summary>With 0 or 1, the request is answered when the leader has the records. With -1, it is answered when the whole ISR has
    /// them.</summary>
    public short Acks { get; set; }

    /// <summary>How long acks=-1 waits.</summary>
    public TimeSpan Timeout { get; set; }

    /// <summary>The error with which the broker currently refuses all appends. The replica still gets the request, so that it remembers the
    /// refusal (<see cref="Core.Replicas.RejectedBatches"/>).</summary>
    public ErrorCode Refusal { get; set; }

    /// <summary>The reason for <see cref="Refusal"/>, or null.</summary>
    public string? RefusalMessage { get; set; }

    /// <summary>The leader epoch in which the batch may be appended. None means any epoch.</summary>
    public Epoch KnownEpoch { get; set; } = Epoch.None;

    /// <summary>The id of a transaction to which the partition may not belong yet, otherwise null. With an id, the leader asks the
    /// coordinator first.</summary>
    public string? TransactionalId { get; set; }

    /// <summary>True if the first batch of a transaction adds the partition to it (KIP-890). Otherwise the client has added it.</summary>
    public bool AddsPartition { get; set; }

    /// <summary>The conditions that the leader checks in a topic with a key index, or null or empty for none.
    /// <see cref="Appending.LogAppender"/> sets them.</summary>
    public List<KeyCondition>? Conditions { get; set; }

    /// <summary>True if the broker has copied the records from another topic, so that their conditions concern that topic.</summary>
    public virtual bool IsCopy => true;

    /// <summary>True for the broker's own dead letters. They skip schema validation, because they may have failed for that very
    /// reason.</summary>
    public bool IsDeadLetter { get; init; }

    /// <summary>True for the marker of a producer that has one epoch for each transaction (KIP-890). It ends the transaction of the epoch
    /// before its own, and no other.</summary>
    public bool EndsEpoch { get; init; }

    /// <summary>True if the batch must not be stored, because one that precedes it was rejected.</summary>
    public virtual bool FollowsRejected => false;

    /// <summary>Counts the batch for the metrics when it is stored. With null, the batch does not count.</summary>
    public PartitionTraffic? Traffic { get; set; }

    public bool IsAnswered { get; private set; }

    public ErrorCode Error { get; private set; }

    /// <summary>A readable description of the error.</summary>
    public string? Message { get; private set; }

    /// <summary>The invalid records, if the error concerns single records (KIP-467).</summary>
    public ImmutableArray<RecordError> RecordErrors { get; private set; }

    /// <summary>The offset of the first record. A duplicate gets the offset of the first append.</summary>
    public Offset BaseOffset { get; private set; }

    public Offset LogStart { get; private set; }

    /// <summary>The timestamp of all records if the topic uses LogAppendTime, otherwise -1.</summary>
    public long LogAppendTimeMs { get; internal set; } = -1;

    public void Appended(Offset baseOffset, Offset logStart)
    {
        Traffic?.Appended(Header.RecordCount, Batch.Length);
        Answer(ErrorCode.None, null, baseOffset, logStart);
    }

    public void Refused(ErrorCode error, string? message = null) => Answer(error, message, Offset.None, Offset.None);

    public void Refused(in BatchError error)
    {
        RecordErrors = error.Records;
        Refused(error.Code, error.Message);
    }

    /// <summary>Runs on the replica's thread, so it must neither block nor start other work.</summary>
    protected abstract void Answered();

    /// <summary>Prepares the object for another batch.</summary>
    protected void Reset()
    {
        IsAnswered = false;
        Refusal = ErrorCode.None;
        RefusalMessage = null;
        RecordErrors = default;
        ScannedBytes = 0;
        TransactionalId = null;
        AddsPartition = false;
        LogAppendTimeMs = -1;
        // A connection keeps this object, but not the memory of a large batch.
        if (Conditions is { Capacity: > 16 }) Conditions = null;
    }

    private void Answer(ErrorCode error, string? message, Offset baseOffset, Offset logStart)
    {
        IsAnswered = true;
        Error = error;
        Message = message;
        BaseOffset = baseOffset;
        LogStart = logStart;
        Answered();
    }
}
