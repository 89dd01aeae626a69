using ActorBroker.Protocol;
using static ActorBroker.Core.Positions.PositionEffect;

namespace ActorBroker.Core.Positions;

/// <summary>The owner's side of the position store, for one leader epoch: it loads the position, and stores its changes as deltas. The
/// caller runs the <see cref="Effects"/> after each call.</summary>
/// <remarks>
/// <code>
/// state      input                                     effect           next state
/// Loading    the store has a position                  FindEpochEnd     Verifying (Loaded if the position is new or trusted)
/// Loading    the store has a further page              Read             Loading
/// Loading    the store has none (only share groups)    Missing          Loading
/// Verifying  the end of the last update's epoch        FindEpochEnd     Locating (Loaded if no later leader has loaded it)
/// Locating   the end of the last leader's epoch        Opened           Loaded
/// Loaded     the owner attaches its progress                            Stored
/// Stored     the progress has a new version            Write            Writing
/// Writing    the store confirms the write                               Stored
/// Writing    the write fails or times out              RetryLater       Stored, which writes all unconfirmed changes again
/// any        the store fences this writer              Resign           Fenced
/// </code>
/// One write is in flight at a time, so a busy owner combines many changes into one write.
/// </remarks>
/// <param name="trustsResets">True for a share group, whose administrator may set a start beyond the epoch of its last leader. Such
/// a position is checked against the log only after a leader has updated it.</param>
internal sealed class PositionWriter(Epoch leaderEpoch, bool trustsResets)
{
    /// <summary>A failover or the creation of the store's topic ends within this time, so it causes no warning.</summary>
    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private IPositionSource? _source;

    /// <summary>The position in the states Verifying and Locating, or its first pages in the state Loading.</summary>
    private LoadedPosition? _loaded;

    /// <summary>The offset at which the next page begins, or none before the first page.</summary>
    private Offset _nextPage = Offset.None;

    /// <summary>The leader epoch of the last update that the store had.</summary>
    private Epoch _updatedIn;

    private int _stateEpoch;

    /// <summary>The sequence number of the last write, by this writer or by an earlier one.</summary>
    private long _sequence;

    /// <summary>The source's version in the write that is in flight.</summary>
    private long _writingVersion;

    /// <summary>When a retry causes the next warning, or null if the last request has succeeded.</summary>
    private TimeSpan? _warnAt;

    /// <summary>The error of the current attempt, which is a timeout as long as it has no response.</summary>
    private ErrorCode _error = ErrorCode.RequestTimedOut;

    public enum States
    {
        Loading,
        Verifying,
        Locating,
        Loaded,
        Stored,
        Writing,
        Fenced,
    }

    public States State { get; private set; }

    public Queue<PositionEffect> Effects { get; } = new();

    /// <summary>The store has all changes up to this <see cref="IPositionSource.Version"/>.</summary>
    public long StoredVersion { get; private set; }

    /// <summary>Repeats the current step after a <see cref="RetryLater"/> or a timeout.</summary>
    public void Retry(TimeSpan now)
    {
        _warnAt ??= now + QuietTime;
        if (now >= _warnAt)
        {
            Effects.Enqueue(new Unavailable(_error));
            _warnAt = now + WarningInterval;
        }
        _error = ErrorCode.RequestTimedOut;
        Request();
    }

    /// <summary>Makes the request of the current state. The caller begins with this method.</summary>
    public void Request()
    {
        if (State is States.Loading) Effects.Enqueue(new Read(_nextPage));
        else if (State is States.Verifying) Effects.Enqueue(new FindEpochEnd(_updatedIn));
        else if (State is States.Locating) Effects.Enqueue(new FindEpochEnd(_loaded!.LeaderEpoch));
        else if (State is States.Writing) State = States.Stored;
    }

    /// <param name="stored">The position, or null if the store has none.</param>
    /// <param name="page">The <see cref="Read.From"/> of the request, or null for the first page.</param>
    /// <param name="hasMore">True if a further page may follow.</param>
    public void ReadCompleted(ErrorCode error, StoredPosition? stored, LastUpdate last, Offset? page = null, bool hasMore = false)
    {
        if (State is not States.Loading) return; // A retried read can get two responses.
        if (error is ErrorCode.FencedLeaderEpoch) Fence(error);
        else if (error is not ErrorCode.None) Fail(error);
        else if (stored is null) Effects.Enqueue(new Missing());
        else if ((page ?? Offset.None) == _nextPage) AddPage(stored, last, hasMore);
    }

    /// <param name="end">The offset after the records of the epoch in <see cref="FindEpochEnd"/>, or none if the log can't tell.</param>
    public void EpochEndFound(Offset end)
    {
        if (State is not (States.Verifying or States.Locating)) return;
        if (end.IsNone) Fail(ErrorCode.OffsetNotAvailable);
        else if (State is States.Locating) Open(_loaded! with { DeliveredEnd = end });
        else if (_loaded!.LeaderEpoch == _updatedIn) Open(_loaded with { ValidEnd = end, DeliveredEnd = end });
        else
        {
            _loaded = _loaded with { ValidEnd = end };
            State = States.Locating;
            Request();
        }
    }

    /// <summary>The owner calls this method once, after <see cref="Opened"/>.</summary>
    public void Attach(IPositionSource source)
    {
        Invariant.Holds(State is States.Loaded);
        _source = source;
        State = States.Stored;
    }

    /// <summary>Starts a write if the source has changed, and no write is in flight.</summary>
    public void Store(TimeSpan now)
    {
        if (State is not States.Stored || _source!.Version == StoredVersion) return;
        State = States.Writing;
        var version = _source.Version;
        Effects.Enqueue(new Write(new(_stateEpoch, leaderEpoch, ++_sequence, _source.BeginWrite(now))));
        _writingVersion = _source.IsWritePartial ? StoredVersion : version;
    }

    public void WriteCompleted(ErrorCode error, long sequence)
    {
        if (State is not States.Writing || sequence != _sequence) return; // The response belongs to an earlier attempt.
        switch (error)
        {
            case ErrorCode.None:
                State = States.Stored;
                StoredVersion = _writingVersion;
                _warnAt = null;
                _source!.ConfirmWrite();
                Effects.Enqueue(new CancelRetry());
                break;
            case ErrorCode.FencedLeaderEpoch or ErrorCode.FencedStateEpoch or ErrorCode.ProducerFenced: Fence(error); break;
            default: Fail(error); break;
        }
    }

    /// <summary>Another leader or an administrator has taken over the position, or the transaction of the write has ended.</summary>
    public void Fence(ErrorCode error)
    {
        if (State is not States.Fenced) Effects.Enqueue(new Resign(error));
        State = States.Fenced;
    }

    private void AddPage(StoredPosition stored, LastUpdate last, bool hasMore)
    {
        _warnAt = null;
        if (_loaded is null)
        {
            _stateEpoch = stored.Epoch;
            _sequence = last.Sequence;
            // A share group's position that 0.2.0 has created and never updated has only the epoch of its leader.
            _updatedIn = trustsResets && last == LastUpdate.None && stored.Epoch == 0 ? stored.LeaderEpoch : last.LeaderEpoch;
            _loaded = new(stored.State, last.Problem, stored.LeaderEpoch) { Lagging = last.Lagging };
        }
        else if (stored.Epoch == _stateEpoch && last.Sequence == _sequence)
            _loaded = _loaded with { State = new(_loaded.State.Start, _loaded.State.Ranges.AddRange(stored.State.Ranges)) };
        else
        {
            Fence(ErrorCode.FencedStateEpoch); // A delayed write has changed the position between two pages.
            return;
        }

        if (hasMore) _nextPage = stored.State.Ranges[^1].Last + 1;
        else State = States.Verifying;
        // An administrator's reset has no epoch to check, and the log has lost nothing within this leader's own epoch.
        var isTrusted = trustsResets && _sequence == 0 && (_updatedIn.IsNone || _updatedIn == leaderEpoch);
        if (hasMore || !(_loaded.IsNew || isTrusted)) Request();
        else Open(_loaded);
    }

    private void Fail(ErrorCode error)
    {
        _error = error;
        Effects.Enqueue(new RetryLater());
    }

    private void Open(LoadedPosition position)
    {
        State = States.Loaded;
        _warnAt = null;
        _loaded = null;
        Effects.Enqueue(new CancelRetry());
        Effects.Enqueue(new Opened(position));
    }
}

/// <summary>A position as its owner has loaded it.</summary>
/// <param name="LeaderEpoch">The epoch of the last leader that has loaded it before, or none.</param>
internal sealed record LoadedPosition(PositionState State, string Problem, Epoch LeaderEpoch)
{
    /// <summary>The position says nothing about the offsets from here on. An unclean election or a power cut can lose finished records,
    /// and new records then reuse their offsets.</summary>
    public Offset ValidEnd { get; init; } = new(long.MaxValue);

    /// <summary>An earlier leader may have delivered the records before this offset.</summary>
    public Offset DeliveredEnd { get; init; }

    /// <inheritdoc cref="PositionDelta.Lagging"/>
    public LaggingTarget[]? Lagging { get; init; }

    /// <summary>True if no leader has delivered a record yet.</summary>
    public bool IsNew => LeaderEpoch.IsNone;
}

/// <summary>What a <see cref="PositionWriter"/> asks its caller to do.</summary>
internal abstract record PositionEffect
{
    /// <summary>Ask the store for the position, and call Retry if it does not respond in time.</summary>
    /// <param name="From">The offset at which a further page begins, or none for the first page.</param>
    public sealed record Read(Offset From) : PositionEffect;

    /// <summary>The share group has no position yet. Create one, and call Request.</summary>
    public sealed record Missing : PositionEffect;

    /// <summary>Ask the replica where this leader epoch ends.</summary>
    public sealed record FindEpochEnd(Epoch Epoch) : PositionEffect;

    /// <summary>Restore the owner's progress, and call Attach.</summary>
    public sealed record Opened(LoadedPosition Position) : PositionEffect;

    /// <summary>Send the update to the store, and call Retry if it does not respond in time.</summary>
    public sealed record Write(PositionUpdate Update) : PositionEffect;

    public sealed record RetryLater : PositionEffect;

    public sealed record CancelRetry : PositionEffect;

    /// <summary>Log that the requests keep failing.</summary>
    public sealed record Unavailable(ErrorCode Error) : PositionEffect;

    /// <summary>Stop the owner. Its successor loads the position again.</summary>
    public sealed record Resign(ErrorCode Error) : PositionEffect;
}
