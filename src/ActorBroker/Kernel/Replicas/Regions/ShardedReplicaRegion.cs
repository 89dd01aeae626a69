using System.Globalization;
using ActorBroker.Membership;
using ActorBroker.Protocol;
using Akka.Actor;
using Akka.Cluster.Sharding;

namespace ActorBroker.Replicas.Regions;

/// <summary><c>/system/sharding/replica-N</c>: the region of broker N in a cluster. Its replicas are the entities of one shard.</summary>
/// <remarks>The shard type is bound to the broker's role, so it runs only on that broker's node, where the logs are. Only the controller
/// moves replicas (reassignment). The shard coordinator runs there too, so a broker needs no other broker to open its replicas.</remarks>
internal sealed class ShardedReplicaRegion : IReplicaRegion
{
    private const string Shard = "replicas";

    private readonly IActorRef _region;

    private ShardedReplicaRegion(IActorRef region) => _region = region;

    public static string TypeNameOf(BrokerId broker) => string.Create(CultureInfo.InvariantCulture, $"replica-{broker.Value}");

    public static ShardedReplicaRegion Start(ActorSystem system, ReplicaEnvironment environment) => new(ClusterSharding.Get(system).Start(
        TypeNameOf(environment.Broker), ReplicaSupervisor.Props(environment),
        ClusterShardingSettings.Create(system).WithRole(BrokerRole.Of(environment.Broker)), new Extractor()));

    public void Tell(ReplicaId replica, object message, IActorRef? sender) => _region.Tell(new Envelope(replica, message), sender);

    public void AskRunning(IActorRef asker) => _region.Tell(GetShardRegionState.Instance, asker);

    public void Watch(IActorContext watcher) => watcher.Watch(_region);

    /// <summary>Ends without a hand-over of the shard, which has no other node to go to.</summary>
    public void Close() => _region.Tell(PoisonPill.Instance, ActorRefs.NoSender);

    /// <summary>This message is never sent to another node.</summary>
    private sealed record Envelope(ReplicaId Replica, object Message) : INoSerializationVerificationNeeded;

    private sealed class Extractor : IMessageExtractor
    {
        public string? EntityId(object message) => (message as Envelope)?.Replica.ToString();

        public object? EntityMessage(object message) => (message as Envelope)?.Message;

        public string? ShardId(object message) => Shard;

        public string ShardId(string entityId, object? messageHint = null) => Shard;
    }
}
