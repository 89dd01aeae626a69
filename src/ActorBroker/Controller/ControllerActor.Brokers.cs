using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using Akka.Actor;
using static ActorBroker.Controller.ControllerMessages;

namespace ActorBroker.Controller;

/// <summary>Sends metadata to the brokers, and fences those that don't answer.</summary>
internal sealed partial class ControllerActor
{
    /// <summary>A broker that lacks more events gets a snapshot.</summary>
    private const int RememberedEvents = 10_000;

    private readonly MetadataHistory _history = new(RememberedEvents);

    /// <summary>The brokers' <see cref="Metadata.MetadataFollower"/>s, and the version that each had at its last heartbeat.</summary>
    private readonly Dictionary<IActorRef, long> _followers = [];

    /// <summary>The node of the process that is registered with an id, from registrations and heartbeats.</summary>
    private readonly Dictionary<BrokerId, Address> _nodes = [];

    /// <summary>The version at which a broker was registered or fenced last. It is unfenced when it has published that
    /// version.</summary>
    private readonly Dictionary<BrokerId, long> _changedAt = [];

    /// <summary>Brokers that this controller has seen reachable or unreachable since it started.</summary>
    private readonly HashSet<BrokerId> _seen = [];

    /// <summary>The process that was refused an id last, as another one has it.</summary>
    private readonly Dictionary<BrokerId, UInt128> _rivals = [];

    /// <summary>Null: the broker is alone.</summary>
    private ReachableBrokers? _reachable;

    /// <summary>From now on, a broker that was never seen counts as unreachable.</summary>
    private bool _graceIsOver;

    private void Heartbeat(BrokerHeartbeat heartbeat)
    {
        if (!AcceptVersions(heartbeat)) return;
        if (!_followers.TryGetValue(Sender, out var before))
        {
            before = -1;
            Context.Watch(Sender);
        }
        _followers[Sender] = heartbeat.Version;
        // The last changes may still be on their way: they are lost only if the broker lacks them at two heartbeats.
        var isBehind = heartbeat.Version < _state.Image.Version;
        if (isBehind && (heartbeat.HasGap || before < 0 || before == heartbeat.Version)) SendChangesSince(heartbeat.Version, Sender);
        Sender.Tell(new BrokerHeartbeatResponse(_state.Image.Version) { SentAt = heartbeat.SentAt });
        UnfenceIfReady(heartbeat);
    }

    private void SendChangesSince(long version, IActorRef follower)
    {
        if (_history.Since(version) is { } delta)
        {
            foreach (var part in Split(delta)) follower.Tell(part);
            return;
        }
        var parts = MetadataEvents.Split(ClusterSnapshot.Of(_state).Events);
        for (var i = 0; i < parts.Length; i++)
            follower.Tell(new MetadataSnapshotPart(_state.Image.Version, i, parts.Length, parts[i]));
    }

    private void Publish(MetadataDelta delta)
    {
        foreach (var part in Split(delta))
            foreach (var follower in _followers.Keys) follower.Tell(part);
    }

    private static IEnumerable<MetadataDelta> Split(MetadataDelta delta)
    {
        var from = delta.From;
        foreach (var events in MetadataEvents.Split(delta.Events))
        {
            yield return new MetadataDelta(from, events);
            from += events.Length;
        }
    }

    private void UnfenceIfReady(BrokerHeartbeat heartbeat)
    {
        if (_reachable is null || !_state.Image.Brokers.TryGetValue(heartbeat.Broker, out var broker)) return;
        if (broker.Incarnation != heartbeat.Incarnation) return;
        var node = NodeOf(Sender);
        _nodes[heartbeat.Broker] = node;
        if (!broker.IsFenced || !IsReachable(heartbeat.Broker, node)) return;
        if (heartbeat.PublishedVersion < _changedAt[heartbeat.Broker]) return;
        if (Handle(new ControllerCommand.ChangeBroker(broker.Id, broker.Epoch, BrokerChange.Unfence)))
            Log.Unfences(_log, heartbeat.Broker);
    }

    private void Update(ReachableBrokers reachable)
    {
        _reachable = reachable;
        _seen.UnionWith(reachable.Nodes.Keys);
        _seen.UnionWith(reachable.Unreachable);
        FenceMissing();
    }

    /// <summary>Fences unreachable brokers. Those that were decommissioned and have stopped are removed when they have no replicas left.</summary>
    private void FenceMissing()
    {
        if (_reachable is null) return;
        foreach (var broker in _state.Image.Brokers.Values)
        {
            var isThere = _nodes.TryGetValue(broker.Id, out var node)
                ? IsReachable(broker.Id, node)
                : _reachable.Nodes.ContainsKey(broker.Id) || !(_graceIsOver || _seen.Contains(broker.Id));
            if (isThere) continue;
            if (broker.IsFenced)
            {
                // A broker that has not announced its stop may only be paused, and continue later.
                if (broker is { IsDraining: true, IsStopping: true } && !_state.Image.HasReplicas(broker.Id))
                    Handle(new ControllerCommand.UnregisterBroker(broker.Id));
            }
            else if (Handle(new ControllerCommand.ChangeBroker(broker.Id, broker.Epoch, BrokerChange.Fence))) Log.Fences(_log, broker.Id);
        }
    }

    private bool IsReachable(BrokerId broker, Address node) =>
        _reachable is not null && _reachable.Nodes.TryGetValue(broker, out var nodes) && nodes.Contains(node);

    /// <summary>Another process, which is reachable, has this broker id.</summary>
    private bool RivalIsAlive(ControllerCommand.RegisterBroker registration, Address sender) =>
        _nodes.TryGetValue(registration.Broker, out var node) && node != sender && IsReachable(registration.Broker, node);

    /// <summary>The process was refused the id before, and is logged only once.</summary>
    private bool IsKnownRival(ControllerCommand command, ControllerAnswer answer)
    {
        if (command is not ControllerCommand.RegisterBroker rival
            || answer is not ControllerCommand.RegisterBroker.Answer { Verdict.Error: ErrorCode.DuplicateBrokerRegistration })
            return false;
        var isKnown = _rivals.TryGetValue(rival.Broker, out var before) && before == rival.Incarnation;
        _rivals[rival.Broker] = rival.Incarnation;
        return isKnown;
    }

    private Address NodeOf(IActorRef actor)
    {
        var address = actor.Path.Address;
        return address.HasLocalScope && _reachable is not null ? _reachable.Self : address;
    }
}
