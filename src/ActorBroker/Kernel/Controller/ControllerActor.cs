using System.Collections.Immutable;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Core.Membership;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using Akka.Actor;
using Microsoft.Extensions.Logging;
using static ActorBroker.Controller.ControllerMessages;

namespace ActorBroker.Controller;

/// <summary>The settings and dependencies of a <see cref="ControllerActor"/>.</summary>
/// <param name="NewRun">Draws a number that no candidate had before.</param>
/// <param name="Voters">Returns the voters as this broker knows them. A campaign begins with these voters.</param>
/// <param name="VoterAt">Finds the actor of a voter.</param>
/// <param name="Retry">The time after which a <see cref="ControllerClient"/> retries a request.</param>
/// <param name="RequestTimeout">The time after which a request to a voter is retried.</param>
/// <param name="ElectionTimeout">The initial timeout of an election; see <see cref="ElectionTimer"/>.</param>
/// <param name="RecoveryFailed">Is called when the journal can't be read.</param>
internal sealed record ControllerParts(
    BrokerId Self, ControllerPolicy Policy, Func<long> NewRun, Func<ImmutableArray<VoterAddress>> Voters,
    Func<VoterAddress, ICanTell> VoterAt,
    TimeSpan Retry, TimeSpan RequestTimeout, TimeSpan ElectionTimeout, QuorumLimits Limits, TimeProvider Time,
    Action<Exception> RecoveryFailed, ILogger Log)
{
    /// <summary>The address of this broker's actor system, or null if the broker runs without a cluster.</summary>
    public Address? Node { get; init; }

    /// <summary>Returns how long a new candidate waits for all votes; see <see cref="QuorumCandidate.AwaitsAllVotesUntil"/>.</summary>
    public Func<TimeSpan> AllVotesTimeout { get; init; } = static () => TimeSpan.Zero;

    /// <summary>Converts the events of earlier releases, or returns the same instance if there are none. It must be pure.</summary>
    public Func<JournalContent, JournalContent> Upgrade { get; init; } = static journal => journal;
}

/// <summary>
/// The controller, or a candidate for it. It runs <see cref="QuorumCandidate"/> until it wins the election, restores
/// <see cref="ClusterState"/> from the voters' journal, and then processes commands. The voters commit each change before the brokers
/// receive it, and only then does the sender get a response. Commands that arrive in the meantime form the next <see cref="CommandBatch"/>.
/// </summary>
/// <remarks>
/// <list type="table">
/// <listheader><term>state</term><description>transitions</description></listheader>
/// <item><term>candidate</term><description>elected → <b>controller</b>, and <see cref="Elected"/> to the parent. Another candidate has
/// a higher epoch → campaigns again after a pause</description></item>
/// <item><term>controller</term><description>another candidate has a higher epoch, or no majority of the voters sends
/// heartbeats → <b>stopped</b></description></item>
/// <item><term>stopped</term><description>the parent starts a new actor, which reads the journal: this one can't know what others have
/// written</description></item>
/// </list>
/// </remarks>
internal sealed partial class ControllerActor : ReceiveActor, IWithTimers
{
    /// <summary>Snapshots are at least this many events apart. They limit the replay at a start.</summary>
    private const int EventsPerSnapshot = 1000;

    /// <summary>The most refusals that are logged for one command, which may name thousands of partitions.</summary>
    private const int LoggedRefusals = 10;

    /// <summary>A silent broker is fenced at most this long after its session has ended. Sessions count these ticks and must outlast the
    /// brokers' leases, so the interval must not fit the less exact <see cref="Threads.SharedTicks"/>.</summary>
    private static readonly SessionsAge SessionsTick = new(TimeSpan.FromMilliseconds(250));

    /// <summary>After the last change of a partition without a leader, replicas that the election can do without have this long to report
    /// their log positions.</summary>
    private static readonly TimeSpan LogComparisonTimeout = TimeSpan.FromSeconds(5);

    private readonly ControllerParts _parts;
    private readonly ILogger _log;
    private readonly RecentResponses _responses = new();

    /// <summary>The controller's own commands, without duplicates. They are handled before the requests.</summary>
    private readonly Queue<ControllerCommand> _ownCommands = new();

    private readonly WaitingRequests _requests;
    private ControllerPolicy _policy;
    private ClusterState _state = ClusterState.Empty;

    /// <summary>The batch that the voters have not committed or confirmed yet. Other commands wait for it.</summary>
    private CommandBatch? _committing;

    /// <summary>The next snapshot waits for this version: for as many events as the last snapshot had. So the cost of snapshots for each
    /// event does not grow with the size of the metadata.</summary>
    private long _snapshotNotBefore;

    /// <summary>True while the journal has events that <see cref="ControllerParts.Upgrade"/> has converted only in memory.</summary>
    private bool _isConverted;

    /// <summary>Reports to the parent that this actor is the controller.</summary>
    public sealed record Elected(Epoch Epoch, string ClusterId = "");

    private sealed record DecideMore;

    private sealed record CheckLeaders;

    public static Props Props(ControllerParts parts) => Akka.Actor.Props.Create(() => new ControllerActor(parts));

    public ControllerActor(ControllerParts parts)
    {
        _parts = parts;
        _policy = parts.Policy;
        _log = parts.Log;
        _started = parts.Time.GetTimestamp();
        _requests = new WaitingRequests(parts.Retry, parts.Time, WaitingRequests.MaxAtController);
        _quorum = new QuorumCandidate(new CandidateId(parts.Self, parts.NewRun()), parts.RequestTimeout, parts.Limits)
        {
            AwaitsAllVotesUntil = parts.AllVotesTimeout(),
        };
        _electionTimer = new ElectionTimer(parts.Self, parts.ElectionTimeout);
        if (parts.Node is { } here && new BrokerSessions(_policy.BrokerSessionTimeout) is var ofBrokers)
            _cluster = (ofBrokers, new NodeRules(ofBrokers, here.ToString()));
        Receive<QuorumResponse>(Answered);
        Receive<Tick>(_ => CampaignAgainOrTick());
        Receive<Campaign>(_ => StartCampaign());
        Receive<Request>(request =>
        {
            if (AwaitsRaise) return; // The sender retries.
            _requests.Add(request, Sender);
            HandleWaiting();
        });
        Receive<DecideMore>(_ => HandleWaiting());
        Receive<BrokerHeartbeat>(Heartbeat);
        Receive<SessionsAge>(age => ChangeSessions(sessions => sessions.Advance(age.Time)));
        Receive<Absent>(absent => ChangeSessions(sessions => sessions.Absent(absent.Brokers, absent.Ended?.ToString())));
        Receive<CheckBalance>(Balance);
        Receive<ControllerCommand.EndLogComparisons>(command => Handle(command));
        Receive<CheckLeaders>(_ =>
        {
            if (ElectionRules.IsImbalanced(_state.Image, _policy.ImbalancePercentage))
                Handle(new ControllerCommand.ElectLeaders(ElectionType.Preferred));
        });
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    protected override bool AroundReceive(Receive receive, object message)
    {
        var isHandled = base.AroundReceive(receive, message);
        RunEffects();
        SetTick();
        return isHandled;
    }

    private void Recover(CandidateEffect.Won won)
    {
        try
        {
            var found = JournalContent.Read(won.Snapshot, won.Entries);
            var journal = _parts.Upgrade(found);
            _isConverted = !ReferenceEquals(journal, found);
            if (journal.Snapshot is { } stored)
            {
                _state = stored.Restore();
                _snapshotNotBefore = stored.Version + stored.Events.Length;
                _history.Begin(_state.Image.Version);
                foreach (var broker in _state.Image.Brokers.Keys) _changedAt[broker] = _state.Image.Version;
            }
            foreach (var change in journal.Events)
            {
                _state = _state.Apply(change);
                Remember(change);
            }
        }
        // After any error, the waiting broker must receive the reason why it has no controller. The parent stops this actor.
        catch (Exception e)
        {
            Log.RecoveryFailed(_log, e);
            _parts.RecoveryFailed(e);
            throw;
        }
        Log.Recovered(_log, _state.Image.Version, _state.Image.Topics.Count);
        if (_cluster is not null) Timers.StartPeriodicTimer(SessionsTick, SessionsTick, SessionsTick.Time);
        StartBalancing();
        AwaitLogPositions();
        if (_policy.RebalanceInterval is { } interval)
            Timers.StartPeriodicTimer(new CheckLeaders(), new CheckLeaders(), interval);
        FollowVoters();
    }

    /// <summary>Handles a command of the controller itself.</summary>
    /// <returns>False if the same command already waits or is being committed, or while <see cref="AwaitsRaise"/>.</returns>
    private bool Handle(ControllerCommand command)
    {
        if (AwaitsRaise && command is not ControllerCommand.RaiseMetadataVersion) return false;
        if (_ownCommands.Contains(command) || _committing?.Contains(command) == true) return false;
        _ownCommands.Enqueue(command);
        HandleWaiting();
        return true;
    }

    private void HandleWaiting()
    {
        if (_committing is not null) return;
        var batch = new CommandBatch(_state);
        var count = 0;
        while (count < CommandBatch.MaxCommands && !batch.IsFull && _committing is null && NextWork(batch) is { } work)
        {
            Decide(work, batch);
            count++;
        }

        if (_committing is not null) return; // The voters are changing.
        if (!batch.IsEmpty)
        {
            var entries = batch.Entries;
            if (entries.IsEmpty) _quorum.ConfirmLeadership(Now);
            else batch.End = _quorum.Append(entries, Now) + entries.Length;
            _committing = batch;
        }
        else if (count == CommandBatch.MaxCommands) Self.Tell(new DecideMore()); // Heartbeats in the mailbox come first.
    }

    /// <returns>Null if no command waits, or the next one needs a batch of its own.</returns>
    private Work? NextWork(CommandBatch batch)
    {
        if (_ownCommands.TryPeek(out var own)) return Fits(own) ? new(_ownCommands.Dequeue(), null, ActorRefs.Nobody) : null;
        return _requests.TryTake(out var request, out var sender, Fits) ? new(request.Command, request, sender) : null;

        // The quorum appends a change of the voters itself, and that must not overtake decisions that are not appended yet.
        bool Fits(ControllerCommand command) =>
            batch.IsEmpty || command is not (ControllerCommand.AddVoter or ControllerCommand.RemoveVoter);
    }

    private void Decide(Work work, CommandBatch batch)
    {
        var (command, request, sender) = work;
        if (request is not null && RespondAgain(request, sender)) return;
        if (request is not null && batch.Contains(request))
        {
            batch.Retries.Add((request, sender));
            return;
        }

        if (DecideVoters(work, batch)) return;
        if (command is ControllerCommand.RegisterBroker registration)
            command = registration with { RivalIsAlive = RivalIsAlive(batch.State.Image, registration, NodeOf(sender)) };
        var decision = batch.State.Handle(command, _policy);
        if (decision.Events.IsEmpty)
        {
            // The controller of a standalone broker can't be replaced.
            var needsConfirmation = command is ILinearizableRead && IsClustered;
            if (batch.IsEmpty && !needsConfirmation) Respond(work, decision.Answer);
            else batch.Add(work, decision, []);
            return;
        }

        // The events form one entry of the journal, unless that entry would not fit into a message to the voters.
        ImmutableArray<ReadOnlyMemory<byte>> entries = [.. MetadataEvents.Split(decision.Events).Select(Encode)];
        if (entries.Max(entry => entry.Length) is var bytes && bytes > _parts.Limits.LargestEntryBytes)
        {
            Log.TooLarge(_log, bytes, _parts.Limits.LargestEntryBytes);
            Fail(work, "The changes are too large to replicate to the voters in one message. Split the request, or increase "
                + "akka.remote.dot-netty.tcp.maximum-frame-size on all brokers.");
            return;
        }

        batch.Add(work, decision, entries);
    }

    /// <returns>False if the request has had no response yet.</returns>
    private bool RespondAgain(Request request, IActorRef sender)
    {
        if (!_responses.TryGet(request, out var response)) return false;
        sender.Tell(response);
        return true;
    }

    private static ReadOnlyMemory<byte> Encode(ImmutableArray<MetadataEvent> events)
    {
        using var wire = new WireWriter();
        MetadataEvent.Codec.WriteAll(wire, events);
        return wire.WrittenSpan.ToArray();
    }

    private void Committed(Offset end)
    {
        if (_committing is { End.IsNone: false } batch && batch.End <= end) Complete(batch);
    }

    private void Complete(CommandBatch batch)
    {
        _committing = null;
        var from = _state.Image.Version;
        Publish(from, batch.EventsByMessage());
        foreach (var decided in batch.Decisions)
        {
            Apply(decided);
            Respond(decided.Work, decided.Decision.Answer);
        }

        foreach (var (request, sender) in batch.Retries) RespondAgain(request, sender);
        var version = _state.Image.Version;
        var isDue = _isConverted || (version / EventsPerSnapshot > from / EventsPerSnapshot && version >= _snapshotNotBefore);
        if (isDue && version > from) WriteSnapshot(batch.End);
        FollowVoters();
        FenceMissing(); // A broker may have become unreachable while its unfencing was committed, or have lost its last replica.
        HandleWaiting();
    }

    private void Apply(CommandBatch.Decided decided)
    {
        var events = decided.Decision.Events;
        // A registration does not count as a loss of leaders, because the broker leads again in a moment.
        var loss = decided.Work.Command is ControllerCommand.RegisterBroker ? null : LeaderLoss.In(_state.Image, events);
        _state = decided.State;
        foreach (var change in events)
        {
            Remember(change);
            Log.Changed(_log, _history.End, change);
        }

        Invariant.Holds(_history.End == _state.Image.Version);
        if (loss is not null) Log.LeadersLost(_log, loss.Count, loss.First, string.Join(" or ", loss.Complete));
        if (events.Any(MayStartLogComparison)) AwaitLogPositions();
    }

    /// <param name="end">The journal's offset after the committed state.</param>
    private void WriteSnapshot(Offset end)
    {
        var snapshot = ClusterSnapshot.Of(_state);
        using var wire = new WireWriter();
        snapshot.Write(wire);
        _quorum.Compact(end, wire.WrittenSpan.ToArray(), Now);
        _snapshotNotBefore = snapshot.Version + snapshot.Events.Length;
        _isConverted = false;
    }

    private void AwaitLogPositions()
    {
        var end = new ControllerCommand.EndLogComparisons();
        Timers.StartSingleTimer(end, end, LogComparisonTimeout);
    }

    private static bool MayStartLogComparison(MetadataEvent change) => change switch
    {
        MetadataEvent.PartitionsChanged changed => changed.Partitions.Any(p => p.Leader.IsNone),
        MetadataEvent.ConfigChanged config => config.Changes.ContainsKey(TopicPolicy.UncleanKey),
        _ => change is MetadataEvent.BrokerChanged,
    };

    private void Remember(MetadataEvent change)
    {
        _history.Add(change);
        if (change is MetadataEvent.BrokerRegistered(var broker)) _changedAt[broker.Id] = _history.End;
        if (change is MetadataEvent.BrokerChanged { IsFenced: true } fenced) _changedAt[fenced.Broker] = _history.End;
    }

    private void Respond(Work work, ControllerResponse answer)
    {
        NoteForBalance(work.Command, answer);
        if (work.Request is not { } request) return;
        if (!IsKnownRival(request.Command, answer)) LogRefusals(answer, NodeOf(work.Sender));
        var response = new Response(request.Number, answer, _state.Image.Version);
        _responses.Add(request, response);
        work.Sender.Tell(response);
    }

    private static void Fail(Work work, string reason)
    {
        if (work.Request is { } request) work.Sender.Tell(new Failed(request.Number, reason));
    }

    private void LogRefusals(ControllerResponse answer, Address sender)
    {
        var count = 0;
        foreach (var (what, result) in Rejections.Of(answer))
            if (++count <= LoggedRefusals) Log.Refuses(_log, sender, what, result.Error, result.Message);
        if (count > LoggedRefusals) Log.RefusesMore(_log, count - LoggedRefusals);
    }
}
