using ActorBroker.Core.Positions;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Core.Shares.ShareEffect;

namespace ActorBroker.Core.Shares;

/// <summary>
/// Decides when the leader of a <see cref="SharePartition"/> responds to acknowledgements and writes dead letters. The caller stores the
/// partition's changes, and runs the <see cref="Effects"/>.
/// </summary>
/// <remarks>Both wait until the position store has the change, because another leader would deliver the records again until then.</remarks>
internal sealed class ShareLeader(SharePartition partition)
{
    /// <summary>Each of these acknowledgements is answered when the state of its version is stored.</summary>
    private readonly Queue<(long Version, object Ticket)> _unstored = new();

    private long _storedVersion;

    /// <summary>The next dead letters, and the version of the state that must be stored before them.</summary>
    private (DeadLetterRange DeadLetters, long Version)? _deadLetters;
    private bool _isWritingDeadLetters;

    /// <summary>The caller removes and carries out all effects after each call.</summary>
    public Queue<ShareEffect> Effects { get; } = new();

    public SharePartition Partition => partition;

    /// <summary>True if everything is stored, and no dead letters wait.</summary>
    public bool IsIdle => partition.Version == _storedVersion && _deadLetters is null && partition.WaitingDeadLetters == 0;

    /// <summary>The tickets of the acknowledgements that are not answered yet.</summary>
    public IEnumerable<object> Unanswered => _unstored.Select(static each => each.Ticket);

    /// <param name="ticket">The value that comes back in the <see cref="Answer"/>.</param>
    public void Acknowledge(string member, AcknowledgementBatch[] batches, object ticket, TimeSpan now)
    {
        Partition.Expire(now);
        var error = Partition.Acknowledge(member, batches, now);
        // A renewed lock is not stored, and retention may have deleted the records. Then the version does not change.
        if (error is ErrorCode.None && Partition.Version > _storedVersion) _unstored.Enqueue((Partition.Version, ticket));
        else Effects.Enqueue(new Answer(ticket, error));
    }

    /// <summary>The caller has ended a <see cref="WriteDeadLetters"/>, and has recorded its results in the partition.</summary>
    public void DeadLettersWritten()
    {
        _isWritingDeadLetters = false;
        _deadLetters = null;
    }

    /// <summary>Answers the acknowledgements and writes the dead letters that are stored. The caller calls it after each change.</summary>
    /// <param name="storedVersion">The position store has the partition's changes up to this version.</param>
    public void Continue(long storedVersion)
    {
        _storedVersion = storedVersion;
        while (_unstored.TryPeek(out var acknowledged) && acknowledged.Version <= storedVersion)
            Effects.Enqueue(new Answer(_unstored.Dequeue().Ticket, ErrorCode.None));
        if (_deadLetters is null && Partition.NextDeadLetters() is { } next) _deadLetters = (next, Partition.Version);
        if (_isWritingDeadLetters || _deadLetters is not var (deadLetters, version) || version > _storedVersion) return;
        _isWritingDeadLetters = true;
        Effects.Enqueue(new WriteDeadLetters(deadLetters));
    }
}

/// <summary>Consecutive records that wait for the dead-letter topic for the same cause.</summary>
/// <param name="Last">The last offset, inclusive.</param>
internal readonly record struct DeadLetterRange(Offset First, Offset Last, short Deliveries, DeadLetterCause Cause);

/// <summary>What a <see cref="ShareLeader"/> asks its caller to do.</summary>
internal abstract record ShareEffect
{
    public sealed record Answer(object Ticket, ErrorCode Error) : ShareEffect;

    /// <summary>Try to write the dead letters of some or all of these records, and then call DeadLettersWritten.</summary>
    public sealed record WriteDeadLetters(DeadLetterRange DeadLetters) : ShareEffect;
}
