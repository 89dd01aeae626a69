using ActorBroker.Core.Metadata;
using ActorBroker.Core.Shares;
using ActorBroker.Leading;
using ActorBroker.Protocol;
using Akka.Actor;

namespace ActorBroker.Shares;

/// <summary><c>/user/broker/share-partitions</c>: starts a <see cref="SharePartitionActor"/> when a member first uses a partition that this
/// broker leads, and stops it when the partition has another leader or no members.</summary>
internal sealed class SharePartitions : PartitionRunner
{
    private readonly SharesEnvironment _environment;
    private readonly IActorRef _coordinators;

    /// <summary>The number of requests that each child was sent.</summary>
    private readonly Dictionary<IActorRef, long> _requests = [];

    /// <summary>A child reports that it has processed this number of requests, and has no members.</summary>
    public sealed record Unused(ShareKey Key, long Requests);

    /// <summary>A child reports that the coordinator has refused its state, because a later leader or an administrator has written another
    /// state.</summary>
    public sealed record Outdated(ShareKey Key);

    /// <param name="coordinators">The <see cref="ShareCoordinators"/>, which store the deliveries.</param>
    public static Props Props(SharesEnvironment environment, IActorRef coordinators) =>
        Akka.Actor.Props.Create(() => new SharePartitions(environment, coordinators));

    public SharePartitions(SharesEnvironment environment, IActorRef coordinators)
        : base(environment.Self, environment.Replicas, environment.Log)
    {
        (_environment, _coordinators) = (environment, coordinators);
        Receive<ShareRequest>(Send);
        Receive<Unused>(unused => Restart(RunOf(unused.Key)), unused => _requests.GetValueOrDefault(Sender, -1) == unused.Requests);
        Receive<Outdated>(outdated => Restart(RunOf(outdated.Key)), _ => _requests.ContainsKey(Sender));
    }

    /// <summary>Only a member's request begins a run.</summary>
    protected override bool Selects(TopicImage topic) => false;

    protected override IActorRef Begin(RunKey key, Leadership leadership)
    {
        var actor = Context.ActorOf(
            SharePartitionActor.Props(new(key.Group, key.Topic, key.Partition), leadership, _environment, _coordinators));
        _requests.Add(actor, 0);
        return actor;
    }

    protected override void End(IActorRef actor)
    {
        _requests.Remove(actor);
        base.End(actor);
    }

    private static RunKey RunOf(ShareKey key) => new(key.Topic, key.Partition, key.Group);

    /// <summary>A queue is the only member of its group. A second writer of the state would undo the queue's acknowledgements.</summary>
    private bool BelongsToQueue(ShareKey key) => key.Group.StartsWith(QueueImage.GroupPrefix, StringComparison.Ordinal)
        && _environment.Metadata.Current.Queue(key.Group[QueueImage.GroupPrefix.Length..])?.Id == key.Topic;

    private void Send(ShareRequest request)
    {
        if (request is LeavePartition && ActorOf(RunOf(request.Key)) is null) return;
        if (BelongsToQueue(request.Key))
        {
            request.Refuse(ErrorCode.TopicAuthorizationFailed);
            return;
        }

        if (!TryRun(RunOf(request.Key), out var actor))
        {
            request.Refuse(_environment.Replicas.WhyMissing(request.Key.Topic, request.Key.Partition));
            return;
        }
        _requests[actor]++;
        actor.Tell(request);
    }
}
