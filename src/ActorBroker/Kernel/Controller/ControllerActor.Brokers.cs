using System.Collections.Immutable;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Membership;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using Akka.Actor;
using static ActorBroker.Controller.ControllerMessages;

namespace ActorBroker.Controller;

/// <summary>Sends metadata to the brokers, and fences those that don't respond.</summary>
internal sealed partial class ControllerActor
{
    /// <summary>A broker that lacks more events gets a snapshot.</summary>
    private const int RememberedEvents = 10_000;

    /// <summary>The controller resigns after this many session timeouts without a commit. A voter that it reaches may have a broken disk,
    /// and another broker may reach a majority that works.</summary>
    private const int StallTimeouts = 6;

    private readonly MetadataHistory _history = new(RememberedEvents);
    private readonly BrokerClocks _clocks = new();

    /// <summary>The <c>MetadataFollower</c> of each node, the version that it had at its last heartbeat, and the number
    /// of its next heartbeats at which the changes are not sent again.</summary>
    private readonly Dictionary<string, (IActorRef Actor, long Version, int GraceBeats)> _followers = [];

    /// <summary>The version of each broker's last registration or fencing. A broker is unfenced when it has published it.</summary>
    private readonly Dictionary<BrokerId, long> _changedAt = [];

    /// <summary>For each broker id, the last process that was refused because another process has the id.</summary>
    private readonly Dictionary<BrokerId, UInt128> _rivals = [];

    /// <summary>The sessions and rules of the cluster's nodes, or null if the broker runs without a cluster.</summary>
    private readonly (BrokerSessions Sessions, NodeRules Nodes)? _cluster;

    /// <summary>The batch that was being committed at the last check, and when a check first saw it.</summary>
    private (CommandBatch? Batch, TimeSpan Since) _watched;

    /// <summary>The parent reports that the controller need not wait for the first heartbeats of these brokers.</summary>
    /// <param name="Ended">An address at which no process listens, or null.</param>
    public sealed record Absent(ImmutableArray<BrokerId> Brokers, Address? Ended = null);

    /// <summary>Advances the clock of the sessions by this time.</summary>
    public sealed record SessionsAge(TimeSpan Time);

    private void Heartbeat(BrokerHeartbeat heartbeat)
    {
        if (!AcceptVersions(heartbeat)) return;
        var node = NodeOf(Sender).ToString();
        var (_, before, graceBeats) = _followers.TryGetValue(node, out var known) && known.Actor.Equals(Sender) ? known : (Sender, -1, 0);
        // The last changes may still be in flight. They count as lost only if the broker lacks them at two heartbeats, and at one more for
        // each further message. Otherwise a slow snapshot would be followed by many copies.
        var isLost = heartbeat.HasGap || before < 0 || (before == heartbeat.Version && graceBeats == 0);
        graceBeats = heartbeat.Version >= _state.Image.Version ? 0
            : isLost ? SendChangesSince(heartbeat.Version, Sender) - 1
            : Math.Max(graceBeats - 1, 0);
        _followers[node] = (Sender, heartbeat.Version, graceBeats);
        var session = _cluster?.Sessions.Heard(node, heartbeat.Broker, heartbeat.Incarnation, heartbeat.Node);
        var orders = session?.Report is null ? null : _cluster?.Nodes.OrdersFor(session, _state.Image);
        // The journal was restored or recovered while that broker ran. The next changes would not fit its image.
        if (orders is not null && heartbeat.Version > _state.Image.Version) orders = orders with { Step = NodeStep.Rejoin };
        _clocks.Report(heartbeat.Broker, heartbeat.ClockMs, Now);
        Sender.Tell(new BrokerHeartbeatResponse(_state.Image.Version)
        {
            SentAt = heartbeat.SentAt,
            Orders = orders,
            Time = _clocks.TimeAt(Now, _state.Image.Brokers.Count),
        });
        if (session is not null) UnfenceIfReady(heartbeat);
    }

    /// <returns>The number of messages.</returns>
    private int SendChangesSince(long version, IActorRef follower)
    {
        IControllerMessage[] messages = _history.Since(version) is { } delta
            ? [.. DeltasOf(delta.From, MetadataEvents.Split(delta.Events))]
            : [.. ClusterSnapshot.Of(_state).Parts()];
        foreach (var message in messages) follower.Tell(message);
        return messages.Length;
    }

    private void Publish(long from, IEnumerable<ImmutableArray<MetadataEvent>> parts)
    {
        foreach (var part in DeltasOf(from, parts))
            foreach (var (follower, _, _) in _followers.Values) follower.Tell(part);
    }

    private static IEnumerable<MetadataDelta> DeltasOf(long from, IEnumerable<ImmutableArray<MetadataEvent>> parts)
    {
        foreach (var events in parts)
        {
            yield return new MetadataDelta(from, events);
            from += events.Length;
        }
    }

    private void UnfenceIfReady(BrokerHeartbeat heartbeat)
    {
        if (!_state.Image.Brokers.TryGetValue(heartbeat.Broker, out var broker) || broker.Incarnation != heartbeat.Incarnation) return;
        // Replicas are entities of cluster sharding, which runs only on a member.
        if (!broker.IsFenced || heartbeat.Node is { Status: not NodeStatus.Up }) return;
        if (heartbeat.PublishedVersion < _changedAt[heartbeat.Broker]) return;
        if (Handle(new ControllerCommand.ChangeBroker(broker.Id, broker.Epoch, BrokerChange.Unfence)))
            Log.Unfences(_log, heartbeat.Broker);
    }

    /// <summary>Changes the sessions. Then fences brokers without a session, or resigns if the quorum is lost or stalled.</summary>
    private void ChangeSessions(Action<BrokerSessions> change)
    {
        if (_cluster is not var (sessions, _)) return;
        change(sessions);
        foreach (var node in _followers.Keys)
            if (!sessions.Has(node)) _followers.Remove(node);
        _clocks.Retain(broker => _state.Image.Brokers.ContainsKey(broker) || sessions.All.Any(session => session.Broker == broker));
        if (!ReferenceEquals(_committing, _watched.Batch)) _watched = (_committing, sessions.Now);
        var isStalled = _committing is not null && sessions.Now - _watched.Since > StallTimeouts * sessions.Timeout;
        if (sessions.HasQuorum(_policy.Voters) && !isStalled)
        {
            FenceMissing();
            return;
        }
        if (isStalled) Log.CommitsNothing(_log, _quorum.Epoch);
        else Log.LacksQuorum(_log, _quorum.Epoch);
        Context.Stop(Self);
    }

    /// <summary>Fences brokers without a session. Unregisters a decommissioned broker that has stopped and has no replicas left.</summary>
    private void FenceMissing()
    {
        if (_cluster is not var (sessions, _)) return;
        foreach (var broker in _state.Image.Brokers.Values)
        {
            if (sessions.Of(broker) is not null || sessions.IsAwaited(broker.Id)) continue;
            // The controller's own broker has restarted, and is about to register.
            if (broker.Id == _parts.Self && sessions.Now <= sessions.Timeout && sessions.All.Any(s => s.Broker == broker.Id)) continue;
            if (broker.IsFenced)
            {
                // A broker that has not announced its stop may only be paused, and continue later.
                if (broker is { IsDraining: true, IsStopping: true } && !_state.Image.HasReplicas(broker.Id))
                    Handle(new ControllerCommand.UnregisterBroker(broker.Id));
            }
            else if (Handle(new ControllerCommand.ChangeBroker(broker.Id, broker.Epoch, BrokerChange.Fence))) Log.Fences(_log, broker.Id);
        }
    }

    /// <summary>True if another live process has this broker id.</summary>
    private bool RivalIsAlive(MetadataImage image, ControllerCommand.RegisterBroker registration, Address sender) =>
        image.Brokers.TryGetValue(registration.Broker, out var registered)
        && _cluster?.Sessions.Of(registered) is { } session && session.Node != sender.ToString();

    /// <summary>True if this process was refused the id before, so that the refusal is logged only once.</summary>
    private bool IsKnownRival(ControllerCommand command, ControllerResponse answer)
    {
        if (command is not ControllerCommand.RegisterBroker rival
            || answer is not ControllerCommand.RegisterBroker.Answer { Result.Error: ErrorCode.DuplicateBrokerRegistration })
            return false;
        var isKnown = _rivals.TryGetValue(rival.Broker, out var before) && before == rival.Incarnation;
        _rivals[rival.Broker] = rival.Incarnation;
        return isKnown;
    }

    private Address NodeOf(IActorRef actor) => actor.Path.Address.HasLocalScope && _parts.Node is { } here ? here : actor.Path.Address;
}
