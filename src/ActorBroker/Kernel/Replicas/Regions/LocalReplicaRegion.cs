using System.Collections.Immutable;
using Akka.Actor;
using Akka.Cluster.Sharding;

namespace ActorBroker.Replicas.Regions;

/// <summary>Starts the replicas of this broker, and sends them messages by their ids. It is a region of cluster sharding, or a replacement
/// for a broker without a cluster.</summary>
internal interface IReplicaRegion
{
    /// <summary>Sends a message to a replica. <see cref="Replica.Assign"/> starts it.</summary>
    void Tell(ReplicaId replica, object message, IActorRef? sender);

    /// <summary>Asks which replicas run. Answered by <see cref="CurrentShardRegionState"/>, whose entities are the ids of
    /// replicas. A replica that is not named has not received earlier messages.</summary>
    void AskRunning(IActorRef asker);

    /// <summary>The watcher receives <see cref="Terminated"/> if the region ends, and with it all replicas: Akka stops both at
    /// once when the cluster removes the node.</summary>
    void Watch(IActorContext watcher);

    /// <summary>Stops all replicas and starts no others.</summary>
    void Close();
}

/// <summary><c>/user/broker/replicas</c>: the region of a broker without a cluster. One actor does for its children what a shard
/// does for its entities.</summary>
internal sealed class LocalReplicaRegion(IActorRef region) : IReplicaRegion
{
    private const string Shard = "local";

    public static Props Props(ReplicaEnvironment environment) => Akka.Actor.Props.Create(() => new RegionActor(environment));

    public void Tell(ReplicaId replica, object message, IActorRef? sender) => region.Tell(new Envelope(replica, message), sender);

    public void AskRunning(IActorRef asker) => region.Tell(GetShardRegionState.Instance, asker);

    public void Watch(IActorContext watcher) => watcher.Watch(region);

    /// <summary>Does nothing, because the region ends with the broker's guardian.</summary>
    public void Close()
    {
    }

    private sealed record Envelope(ReplicaId Replica, object Message);

    private sealed class RegionActor : ReceiveActor
    {
        private readonly Props _replicaProps;
        private readonly Dictionary<IActorRef, string> _ids = [];

        /// <summary>The messages to replicas that are stopping. The next replica with the same id receives them.</summary>
        private readonly Dictionary<string, Queue<(object Message, IActorRef Sender)>> _stopping = [];

        public RegionActor(ReplicaEnvironment environment)
        {
            _replicaProps = ReplicaSupervisor.Props(environment);
            Receive<Envelope>(envelope =>
            {
                var id = envelope.Replica.ToString();
                if (_stopping.TryGetValue(id, out var waiting)) waiting.Enqueue((envelope.Message, Sender));
                else Deliver(id, envelope.Message, Sender);
            });
            Receive<Passivate>(passivate =>
            {
                if (_ids.TryGetValue(Sender, out var id) && _stopping.TryAdd(id, [])) Sender.Tell(passivate.StopMessage);
            });
            Receive<Terminated>(terminated =>
            {
                if (!_ids.Remove(terminated.ActorRef, out var id) || !_stopping.Remove(id, out var waiting)) return;
                foreach (var (message, sender) in waiting) Deliver(id, message, sender);
            });
            Receive<GetShardRegionState>(_ => Sender.Tell(
                new CurrentShardRegionState([new ShardState(Shard, _ids.Values.ToImmutableHashSet())], failed: [])));
        }

        private void Deliver(string id, object message, IActorRef sender)
        {
            var replica = Context.Child(id);
            if (replica.IsNobody())
            {
                replica = Context.Watch(Context.ActorOf(_replicaProps, id));
                _ids.Add(replica, id);
            }
            replica.Tell(message, sender);
        }
    }
}
