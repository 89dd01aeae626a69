using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Core.Shares.ShareEffect;

namespace ActorBroker.Core.Shares;

/// <summary>Decides when the leader of a partition loads and stores the <see cref="SharePartition"/> of one group, answers
/// acknowledgements, and writes dead letters. The caller carries out the <see cref="Effects"/>.</summary>
/// <remarks>
/// <code>
/// phase     input                               effect                                  next phase
/// Starting  the coordinator has a state         Started                                 Stored
/// Starting  it has none, and a member has asked FindStart                               Starting
/// Starting  the log has found the start         WriteState, and after that ReadState    Starting
/// Stored    the partition has a new version     WriteState                              Writing
/// Writing   the coordinator has stored it       Answer for its acknowledgements         Stored
/// Writing   the write has failed or timed out   WriteState with the newest version      Writing
/// any       the coordinator fences this leader  Resign
/// </code>
/// One write runs at a time, so each write has all changes since the last one. Dead letters are written only after the state that has them
/// is stored, because until then another leader would deliver their records again.
/// </remarks>
internal sealed class ShareLeader(Epoch leaderEpoch)
{
    /// <summary>Each of these acknowledgements is answered when the state of its version is stored.</summary>
    private readonly Queue<(long Version, object Ticket)> _unstored = new();
    private SharePartition? _partition;
    private int _stateEpoch;
    private long _storedVersion;
    private long _writingVersion;

    /// <summary>A write is repeated many times a second, so the broker logs only an error that differs from this one.</summary>
    private ErrorCode _lastWriteError;

    /// <summary>The next dead letters, and the version of the state that must be stored before them.</summary>
    private (DeadLetterRange Letters, long Version)? _deadLetters;
    private bool _isWritingDeadLetters;

    /// <summary>A member has asked that a new group starts at the oldest record. Null means that no request has arrived yet.</summary>
    private bool? _asksForOldest;

    public enum Phases
    {
        Starting,
        Stored,
        Writing,
    }

    public Phases Phase { get; private set; }

    /// <summary>The caller removes and carries out all effects after each call.</summary>
    public Queue<ShareEffect> Effects { get; } = new();

    public SharePartition Partition => _partition ?? throw new InvalidOperationException("The share partition is not loaded yet.");

    /// <summary>True if the leader has stored everything, and no dead letters wait.</summary>
    public bool IsIdle => Phase == Phases.Stored && _deadLetters is null && Partition.WaitingDeadLetters == 0;

    /// <summary>The tickets of the acknowledgements that are not answered yet.</summary>
    public IEnumerable<object> Unanswered => _unstored.Select(static each => each.Ticket);

    /// <summary>A member's request has arrived in the phase Starting.</summary>
    public void Requested(bool startsAtOldest) => _asksForOldest = _asksForOldest is true || startsAtOldest;

    /// <summary>Begins the start, or repeats the last request to the coordinator after a <see cref="RetryLater"/> or a timeout.</summary>
    public void Retry()
    {
        if (Phase == Phases.Starting) Effects.Enqueue(new ReadState());
        else Phase = Phases.Stored;
    }

    public void StateRead(ErrorCode error, StoredShare? stored, ShareSettings settings, TimeSpan now)
    {
        if (error is ErrorCode.FencedLeaderEpoch) Effects.Enqueue(new Resign());
        else if (error is not ErrorCode.None || (stored is null && _asksForOldest is null)) Effects.Enqueue(new RetryLater());
        else if (stored is null) Effects.Enqueue(new FindStart(_asksForOldest is true));
        else
        {
            _partition = SharePartition.Restore(stored.State, settings, now);
            (Phase, _stateEpoch, _storedVersion) = (Phases.Stored, stored.Epoch, _partition.Version);
            Effects.Enqueue(new CancelRetry());
            Effects.Enqueue(new Started(stored.State.Start));
        }
    }

    /// <summary>The start is stored before the first delivery. Otherwise the next leader could start after unfinished records.</summary>
    public void StartFound(ErrorCode error, Offset start) => Effects.Enqueue(
        error is ErrorCode.None ? new WriteState(Id: 0, new(0, leaderEpoch, new(start, [])), IsNew: true) : new RetryLater());

    public void StateWritten(ErrorCode error, long id)
    {
        // The write of a start fails if another leader has stored its start first.
        if (Phase == Phases.Starting) Effects.Enqueue(error is ErrorCode.None ? new ReadState() : new RetryLater());
        if (Phase != Phases.Writing || id != _writingVersion) return; // The answer belongs to the start, or to an earlier attempt.
        switch (error)
        {
            case ErrorCode.FencedLeaderEpoch or ErrorCode.FencedStateEpoch:
                Effects.Enqueue(new Resign());
                return;
            case ErrorCode.None:
                (Phase, _storedVersion) = (Phases.Stored, id);
                Effects.Enqueue(new CancelRetry());
                while (_unstored.TryPeek(out var next) && next.Version <= id)
                    Effects.Enqueue(new Answer(_unstored.Dequeue().Ticket, error));
                break;
            default:
                if (error != _lastWriteError) Effects.Enqueue(new WriteFailed(error));
                Effects.Enqueue(new RetryLater());
                break;
        }

        _lastWriteError = error;
    }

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

    /// <summary>Stores a changed state, and writes the dead letters of a stored state. The caller calls it after each change.</summary>
    public void Continue(TimeSpan now)
    {
        if (Phase == Phases.Stored && Partition.Version != _storedVersion)
        {
            (Phase, _writingVersion) = (Phases.Writing, Partition.Version);
            Effects.Enqueue(new WriteState(_writingVersion, new(_stateEpoch, leaderEpoch, Partition.Snapshot(now)), IsNew: false));
        }

        if (_deadLetters is null && Partition.NextDeadLetters() is { } next) _deadLetters = (next, Partition.Version);
        if (_isWritingDeadLetters || _deadLetters is not var (letters, version) || version > _storedVersion) return;
        _isWritingDeadLetters = true;
        Effects.Enqueue(new WriteDeadLetters(letters));
    }
}

/// <summary>What a <see cref="ShareLeader"/> asks its caller to do.</summary>
internal abstract record ShareEffect
{
    /// <summary>Ask the coordinator for the state, and call Retry if the coordinator does not answer in time.</summary>
    public sealed record ReadState : ShareEffect;

    /// <summary>Send the state to the coordinator, and call Retry if the coordinator does not answer in time.</summary>
    public sealed record WriteState(long Id, StoredShare State, bool IsNew) : ShareEffect;

    /// <summary>Find the offset at which a new group starts.</summary>
    public sealed record FindStart(bool AsksForOldest) : ShareEffect;

    public sealed record RetryLater : ShareEffect;

    public sealed record CancelRetry : ShareEffect;

    /// <summary>Serve the members, beginning with the requests that have waited.</summary>
    public sealed record Started(Offset Start) : ShareEffect;

    public sealed record Answer(object Ticket, ErrorCode Error) : ShareEffect;

    /// <summary>Try to write the dead letters of some or all of these records, and then call DeadLettersWritten.</summary>
    public sealed record WriteDeadLetters(DeadLetterRange Letters) : ShareEffect;

    /// <summary>Log that the coordinator can't store the state.</summary>
    public sealed record WriteFailed(ErrorCode Error) : ShareEffect;

    /// <summary>Stop, because the coordinator has a newer leader or state.</summary>
    public sealed record Resign : ShareEffect;
}
