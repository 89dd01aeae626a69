using ActorBroker.Core;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Replicas;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.Replication;

/// <summary>One broker's replica of the partition: the work of actor, fetcher and log in little code.</summary>
internal sealed class SimulatedBroker(BrokerId id)
{
    private readonly Queue<PartitionImage> _metadata = new();
    private readonly Dictionary<Ticket, (int Offset, int Record)> _produces = [];
    private Offset _checkpoint = Offset.Zero;
    private PartitionImage? _applied;
    private long _tickets;

    public BrokerId Id { get; } = id;

    public SimulatedLog Log { get; private set; } = new();

    /// <summary>Null: the process is not running, or the broker has no replica.</summary>
    public ReplicaState? State { get; private set; }

    public bool IsRunning { get; private set; }

    /// <summary>The latest proposal of this process, which the replica's supervisor keeps.</summary>
    public IsrProposal? LastProposal { get; set; }

    public long Epoch { get; private set; }

    /// <summary>The last stop was not clean, and the controller does not know it yet.</summary>
    public bool HasCrashed { get; private set; }

    /// <summary>The replica may have lost records in a power cut, and has not been in sync since.</summary>
    public bool HasLostRecords { get; set; }

    /// <summary>Gets the offset and the record of each acknowledged produce.</summary>
    public Action<int, int> Acknowledged { get; init; } = (_, _) => { };

    public void Start(long epoch)
    {
        IsRunning = true;
        HasCrashed = false;
        Epoch = epoch;
        LastProposal = null;
        _metadata.Clear();
    }

    public void Stop(bool clean, bool losesPower, int keptRecords)
    {
        if (clean) Checkpoint();
        IsRunning = false;
        State = null;
        HasCrashed = !clean;
        _produces.Clear();
        if (clean || !losesPower) return;
        HasLostRecords = true;
        Log.LosePower(keptRecords);
    }

    /// <summary>Replaces a leader's actor, as its supervisor does after a failure. The broker and leader epochs don't change.</summary>
    public void RestartLeader(int minInSync, TimeSpan now)
    {
        if (State is not LeaderState) return;
        Checkpoint();
        _produces.Clear();
        State = null;
        Apply(_applied!, minInSync, now);
    }

    public void Checkpoint() => _checkpoint = State?.HighWatermark ?? _checkpoint;

    public void Receive(PartitionImage image)
    {
        if (IsRunning) _metadata.Enqueue(image);
    }

    /// <summary>Applies the next received metadata.</summary>
    public void Apply(int minInSync, TimeSpan now)
    {
        if (IsRunning && _metadata.TryDequeue(out var image)) Apply(image, minInSync, now);
    }

    private void Apply(PartitionImage image, int minInSync, TimeSpan now)
    {
        _applied = image;
        if (!image.Replicas.Contains(Id))
        {
            State = null;
            Log = new SimulatedLog();
            _checkpoint = Offset.Zero;
            _produces.Clear();
            return;
        }
        State ??= new OfflineState(Id, Offset.Zero, Log.End, _checkpoint);
        if (State.ChangesRole(image)) State = State.ChangeRole(image, Log.End, minInSync, now, LastProposal);
        else (State as LeaderState)?.Update(image, now);
        RunEffects();
    }

    public void Produce(int record, short acks, TimeSpan now)
    {
        if (!IsRunning || State is not LeaderState leader || leader.CheckAppend(acks) != ErrorCode.None) return;
        Log.Records.Add((leader.LeaderEpoch, record));
        leader.Appended(Log.End, 1);
        if (acks == -1 && !leader.IsCommitted(Log.End))
        {
            var ticket = new Ticket(++_tickets);
            _produces[ticket] = (Log.Records.Count - 1, record);
            leader.DelayProduce(ticket, Log.End, now + TimeSpan.FromHours(1));
        }
        else if (acks == -1 && leader.CommittedAnswer == ErrorCode.None) Acknowledged(Log.Records.Count - 1, record);
        RunEffects();
    }

    /// <summary>The next fetch request of a follower.</summary>
    public Fetch? StartFetch() =>
        IsRunning && State is FollowerState { Leader.IsNone: false } follower
            ? new Fetch(Id, Epoch, follower.Leader, follower.LeaderEpoch, Log.End, Log.LastEpoch)
            : null;

    /// <summary>The response of the leader.</summary>
    public Fetched? Respond(Fetch fetch, int maxRecords, TimeSpan now)
    {
        if (!IsRunning || State is not { } state) return null;
        var error = state.CheckFetch(fetch.From, fetch.LeaderEpoch, toLogEnd: true, out _);
        if (error != ErrorCode.None) return new Fetched(fetch, error, null, [], Offset.None, state.LogEnd);
        var (epoch, end) = Log.EndOf(fetch.LastEpoch, state.LeaderEpoch);
        if (ReplicaState.Diverges(fetch.LastEpoch, fetch.From, epoch, end))
            return new Fetched(fetch, error, (epoch, end), [], state.HighWatermark, state.LogEnd);
        error = ((LeaderState)state).FollowerFetched(fetch.Follower, fetch.From, Offset.Zero, now, fetch.BrokerEpoch);
        RunEffects();
        var records = Log.Records.Skip((int)fetch.From.Value).Take(maxRecords).ToList();
        return new Fetched(fetch, error, null, error == ErrorCode.None ? records : [], state.HighWatermark, state.LogEnd);
    }

    /// <summary>The follower applies the response.</summary>
    public void Apply(Fetched fetched)
    {
        var request = fetched.Request;
        if (!IsRunning || request.BrokerEpoch != Epoch) return;
        if (State is not FollowerState follower || !follower.Expects(request.LeaderEpoch, request.From)) return;
        if (FollowerState.IsStaleTruncation(fetched.Outcome, request.LastEpoch, Log.LastEpoch)) return;
        if (fetched.Diverging is var (epoch, end))
        {
            var (ownEpoch, ownEnd) = Log.EndOf(epoch, ActorBroker.Protocol.Epoch.None);
            Truncate(follower, follower.TruncationOffset(epoch, end, ownEpoch, ownEnd));
        }
        else if (fetched.Error == ErrorCode.OffsetOutOfRange) Truncate(follower, Offset.Min(fetched.LeaderEnd, Log.End));
        else if (fetched.Error == ErrorCode.None)
        {
            Log.Records.AddRange(fetched.Records);
            follower.Appended(Log.End, fetched.HighWatermark, fetched.Records.Count);
        }
        RunEffects();
    }

    private void Truncate(FollowerState follower, Offset end)
    {
        Log.Truncate(end);
        follower.Truncated(Log.End);
    }

    private void RunEffects()
    {
        while (State!.TryTakeEffect(out var effect))
        {
            Assert.Equal(ReplicaEffectKind.AnswerProduce, effect.Kind);
            Assert.True(_produces.Remove(effect.Request, out var produce));
            if (effect.Error == ErrorCode.None) Acknowledged(produce.Offset, produce.Record);
        }
    }
}

internal sealed record Fetch(
    BrokerId Follower, long BrokerEpoch, BrokerId Leader, Epoch LeaderEpoch, Offset From, Epoch LastEpoch);

internal sealed record Fetched(
    Fetch Request, ErrorCode Error, (Epoch Epoch, Offset End)? Diverging, List<(Epoch Epoch, int Record)> Records,
    Offset HighWatermark, Offset LeaderEnd)
{
    public FetchOutcome Outcome => Error switch
    {
        ErrorCode.None => Diverging is null ? FetchOutcome.Append : FetchOutcome.Truncate,
        ErrorCode.OffsetOutOfRange => FetchOutcome.OutOfRange,
        _ => FetchOutcome.Retry,
    };
}
