using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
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
}

/// <summary>The controller, or a candidate for it. It runs <see cref="QuorumCandidate"/> until it wins the election, restores
/// <see cref="ClusterState"/> from the voters' journal, and then decides commands. The voters commit each change before the brokers receive
/// it, and then the sender of the command is answered.</summary>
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
    /// <summary>A snapshot is written after this many events, which limits the replay at a start.</summary>
    private const int EventsPerSnapshot = 1000;

    /// <summary>Brokers retry a command within seconds, so only the most recent responses are needed to detect a retry.</summary>
    private const int RememberedResponses = 1024;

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
    private readonly RecentResponses _responses = new(RememberedResponses);

    /// <summary>The controller's own commands, without duplicates. They are handled before the requests.</summary>
    private readonly Queue<ControllerCommand> _ownCommands = new();

    private readonly WaitingRequests _requests;
    private ControllerPolicy _policy;
    private ClusterState _state = ClusterState.Empty;

    /// <summary>The decision that the voters have not committed yet. Other commands wait for it.</summary>
    private Decided? _committing;

    /// <summary>Reports to the parent that this actor is the controller.</summary>
    public sealed record Elected(Epoch Epoch, string ClusterId = "");

    /// <param name="Request">The broker's request, or null for a command of the controller itself.</param>
    private sealed record Work(ControllerCommand Command, Request? Request, IActorRef Sender);

    /// <param name="End">The offset in the journal after the decision's events.</param>
    private sealed record Decided(Work Work, Decision Decision, Offset End);

    private sealed record CheckLeaders;

    public static Props Props(ControllerParts parts) => Akka.Actor.Props.Create(() => new ControllerActor(parts));

    public ControllerActor(ControllerParts parts)
    {
        (_parts, _policy, _log) = (parts, parts.Policy, parts.Log);
        _started = parts.Time.GetTimestamp();
        _requests = new WaitingRequests(parts.Retry, parts.Time);
        _quorum = new QuorumCandidate(new CandidateId(parts.Self, parts.NewRun()), parts.RequestTimeout, parts.Limits)
        {
            AwaitsAllVotesUntil = parts.AllVotesTimeout(),
        };
        _electionTimer = new ElectionTimer(parts.Self, parts.ElectionTimeout);
        if (parts.Node is { } here && new BrokerSessions(_policy.BrokerSessionTimeout) is var ofBrokers)
            _cluster = (ofBrokers, new NodeRules(ofBrokers, here.ToString()));
        Receive<QuorumAnswer>(Answered);
        Receive<Tick>(_ => CampaignAgainOrTick());
        Receive<Campaign>(_ => StartCampaign());
        Receive<Request>(request =>
        {
            _requests.Add(request, Sender);
            HandleWaiting();
        });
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
            if (won.Snapshot is { } snapshot)
            {
                var wire = new WireReader(snapshot.State.Span);
                _state = ClusterSnapshot.Read(ref wire).Restore();
                _history.Begin(_state.Image.Version);
                foreach (var broker in _state.Image.Brokers.Keys) _changedAt[broker] = _state.Image.Version;
            }
            foreach (var entry in won.Entries.Where(entry => entry.Voters is null))
            {
                var wire = new WireReader(entry.Events.Span);
                foreach (var change in MetadataEvent.Codec.ReadAll(ref wire)) Apply(change);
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
    /// <returns>False if the same command already waits, or is being committed.</returns>
    private bool Handle(ControllerCommand command)
    {
        if (_ownCommands.Contains(command) || _committing?.Work.Command == command) return false;
        _ownCommands.Enqueue(command);
        HandleWaiting();
        return true;
    }

    private void HandleWaiting()
    {
        while (_committing is null)
        {
            if (_ownCommands.TryDequeue(out var command)) Decide(new Work(command, null, ActorRefs.Nobody));
            else if (_requests.TryTake(out var request, out var sender)) Decide(new Work(request.Command, request, sender));
            else return;
        }
    }

    private void Decide(Work work)
    {
        var (command, request, sender) = work;
        if (request is not null && _responses.TryGet(request, out var response))
        {
            sender.Tell(response);
            return;
        }
        if (DecideVoters(work)) return;
        if (command is ControllerCommand.RegisterBroker registration)
            command = registration with { RivalIsAlive = RivalIsAlive(registration, NodeOf(sender)) };
        var decision = _state.Handle(command, _policy);
        if (decision.Events.IsEmpty)
        {
            Respond(work, decision.Answer);
            return;
        }
        // The events form one entry of the journal, unless that entry would not fit into a message to the voters.
        ImmutableArray<ReadOnlyMemory<byte>> entries = [.. MetadataEvents.Split(decision.Events).Select(Encode)];
        if (entries.Max(entry => entry.Length) is var bytes && bytes > _parts.Limits.LargestEntryBytes)
        {
            Log.TooLarge(_log, bytes, _parts.Limits.LargestEntryBytes);
            Fail(work, "The changes don't fit into a message to the voters. Request fewer at once, or raise "
                + "akka.remote.dot-netty.tcp.maximum-frame-size on all brokers.");
            return;
        }
        _committing = new Decided(work, decision, _quorum.Append(entries, Now) + entries.Length);
    }

    private static ReadOnlyMemory<byte> Encode(ImmutableArray<MetadataEvent> events)
    {
        using var wire = new WireWriter();
        MetadataEvent.Codec.WriteAll(wire, events);
        return wire.WrittenSpan.ToArray();
    }

    private void Committed(Offset end)
    {
        if (_committing is not { } decided || decided.End > end) return;
        _committing = null;
        var (events, answer) = decided.Decision;
        var from = _state.Image.Version;
        // A registration does not count as a loss of leaders, because the broker leads again in a moment.
        var loss = decided.Work.Command is ControllerCommand.RegisterBroker ? null : LeaderLoss.In(_state.Image, events);
        foreach (var change in events)
        {
            Apply(change);
            Log.Changed(_log, _state.Image.Version, change);
        }
        if (loss is not null) Log.LeadersLost(_log, loss.Count, loss.First, string.Join(" or ", loss.Complete));
        if (events.Any(MayStartLogComparison)) AwaitLogPositions();
        Publish(new MetadataDelta(from, events));
        Respond(decided.Work, answer);
        if (_state.Image.Version / EventsPerSnapshot > from / EventsPerSnapshot)
        {
            using var wire = new WireWriter();
            ClusterSnapshot.Of(_state).Write(wire);
            _quorum.Compact(decided.End, wire.WrittenSpan.ToArray(), Now);
        }
        FollowVoters();
        FenceMissing(); // A broker may have become unreachable while its unfencing was committed, or have lost its last replica.
        HandleWaiting();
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

    private void Apply(MetadataEvent change)
    {
        _state = _state.Apply(change);
        _history.Add(change);
        if (change is MetadataEvent.BrokerRegistered(var broker)) _changedAt[broker.Id] = _state.Image.Version;
        if (change is MetadataEvent.BrokerChanged { IsFenced: true } fenced) _changedAt[fenced.Broker] = _state.Image.Version;
    }

    private void Respond(Work work, ControllerAnswer answer)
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

    private void LogRefusals(ControllerAnswer answer, Address sender)
    {
        var count = 0;
        foreach (var (what, verdict) in Refusals.Of(answer))
            if (++count <= LoggedRefusals) Log.Refuses(_log, sender, what, verdict.Error, verdict.Message);
        if (count > LoggedRefusals) Log.RefusesMore(_log, count - LoggedRefusals);
    }
}

/// <summary>The last responses. If a response was lost, the retried request gets it again and is not executed twice.</summary>
internal sealed class RecentResponses(int max)
{
    private readonly Dictionary<(UInt128 Incarnation, long Number), Response> _responses = [];
    private readonly Queue<(UInt128, long)> _order = new();

    public bool TryGet(Request request, [NotNullWhen(true)] out Response? response) =>
        _responses.TryGetValue((request.Incarnation, request.Number), out response);

    public void Add(Request request, Response response)
    {
        if (!_responses.TryAdd((request.Incarnation, request.Number), response)) return;
        _order.Enqueue((request.Incarnation, request.Number));
        if (_order.Count > max) _responses.Remove(_order.Dequeue());
    }
}
