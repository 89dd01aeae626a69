using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Shares;
using ActorBroker.DeadLetters;
using ActorBroker.Leading;
using ActorBroker.Metadata;
using ActorBroker.Positions;
using ActorBroker.Protocol;
using ActorBroker.Replicas;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Shares;

/// <summary><c>/user/broker/share-partitions</c>: starts a <see cref="SharePartitionActor"/> when a member first uses a partition that this
/// broker leads, and stops it when the partition has another leader or no members.</summary>
internal sealed class SharePartitions : PartitionRunner
{
    private readonly SharesEnvironment _environment;

    /// <summary>The number of requests that each child was sent.</summary>
    private readonly Dictionary<IActorRef, long> _requests = [];

    /// <summary>A child reports that it has processed this number of requests, and has no members.</summary>
    public sealed record Unused(ShareKey Key, long Requests);

    /// <summary>A child reports that a later leader or an administrator has replaced its state, or may have.</summary>
    public sealed record Outdated(ShareKey Key);

    public static Props Props(SharesEnvironment environment) => Akka.Actor.Props.Create(() => new SharePartitions(environment));

    public SharePartitions(SharesEnvironment environment)
        : base(environment.Self, environment.Replicas, environment.Log)
    {
        _environment = environment;
        Receive<ShareRequest>(Send);
        Receive<Unused>(unused => Restart(RunOf(unused.Key)), unused => _requests.GetValueOrDefault(Sender, -1) == unused.Requests);
        Receive<Outdated>(outdated => Restart(RunOf(outdated.Key)), _ => _requests.ContainsKey(Sender));
    }

    /// <summary>Only a member's request begins a run.</summary>
    protected override bool Selects(TopicImage topic) => false;

    protected override IActorRef Begin(RunKey key, Leadership leadership)
    {
        var actor = Context.ActorOf(SharePartitionActor.Props(new(key.Group, key.Topic, key.Partition), leadership, _environment));
        _requests.Add(actor, 0);
        return actor;
    }

    protected override void End(IActorRef actor)
    {
        _requests.Remove(actor);
        base.End(actor);
    }

    private static RunKey RunOf(ShareKey key) => new(key.Topic, key.Partition, key.Group);

    private void Send(ShareRequest request)
    {
        if (request is LeavePartition && ActorOf(RunOf(request.Key)) is null) return;
        if (!TryRun(RunOf(request.Key), out var actor))
        {
            request.Refuse(_environment.Replicas.WhyMissing(request.Key.Topic, request.Key.Partition));
            return;
        }
        _requests[actor]++;
        actor.Tell(request);
    }
}

/// <summary>What the share partitions of a broker have in common.</summary>
internal sealed record SharesEnvironment(
    BrokerId Self, BrokerSettings Settings, LocalReplicas Replicas, MetadataCache Metadata, PositionStore Positions,
    DeadLetterEnvironment DeadLetters, TimeProvider Time, ILogger Log);
