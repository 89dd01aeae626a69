using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using Akka.Actor;
using Akka.Cluster;

namespace ActorBroker.Membership;

/// <summary>
/// <c>/user/cluster-formation</c>: tells a starting broker of the last release that it can join here, so that an upgrade can be rolled
/// back.
/// </summary>
/// <remarks>Such a broker joins the Akka cluster first, and then waits until a controller announces itself. It takes no part in a pre-vote,
/// and is a candidate only if it is the oldest member. This type and its uses can go when <see cref="MetadataVersion.V1"/>
/// is no longer supported.</remarks>
internal sealed class LastRelease : ReceiveActor
{
    public const string Name = "cluster-formation";

    /// <summary>Only nodes of the last release have this role. They expect one shard coordinator for all nodes that have it.</summary>
    public const string Role = "broker";

    /// <summary>From a broker in no cluster.</summary>
    [Message("find-cluster")]
    public sealed record FindCluster(BrokerId Broker) : IControllerMessage;

    /// <param name="Broker">The sender.</param>
    /// <param name="IsInCluster">The receiver can join its cluster.</param>
    [Message("found-broker")]
    public sealed record FoundBroker(BrokerId Broker, bool IsInCluster) : IControllerMessage;

    /// <summary>A member of the last release.</summary>
    /// <param name="IsYounger">It has joined after this node, so it leaves the election to this one.</param>
    public readonly record struct Node(BrokerId Broker, Address Address, bool IsYounger);

    public static Props Props(BrokerId self) => Akka.Actor.Props.Create(() => new LastRelease(self));

    public LastRelease(BrokerId self) => Receive<FindCluster>(_ =>
    {
        if (Cluster.Get(Context.System).SelfMember.Status == MemberStatus.Up) Sender.Tell(new FoundBroker(self, IsInCluster: true));
    });

    /// <param name="self">Null: this node is no member.</param>
    public static IEnumerable<Node> Among(IEnumerable<Member> members, Member? self) =>
        from member in members
        where member.Status == MemberStatus.Up && member.HasRole(Role)
        select new Node(
            BrokerRole.Of(member) ?? BrokerId.None, member.Address, self is { Status: MemberStatus.Up } && self.IsOlderThan(member));
}
