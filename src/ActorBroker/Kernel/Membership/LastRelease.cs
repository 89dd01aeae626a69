using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using Akka.Actor;
using Akka.Cluster;

namespace ActorBroker.Membership;

/// <summary><c>/user/cluster-formation</c>: answers a starting broker of the previous release that it can join here, so that an upgrade can
/// be rolled back.</summary>
/// <remarks>Such a broker joins the Akka cluster first, and then waits until a controller announces itself. It takes no part in a pre-vote,
/// and is a candidate only if it is the oldest member. This type and its uses can go when <see cref="MetadataVersion.V1"/>
/// is no longer supported.</remarks>
internal sealed class LastRelease : ReceiveActor
{
    public const string Name = "cluster-formation";

    /// <summary>Only nodes of the previous release have this role. They expect one shard coordinator for all nodes that have it.</summary>
    public const string Role = "broker";

    /// <summary>A broker that is in no cluster sends this request.</summary>
    [Message("find-cluster")]
    public sealed record FindCluster(BrokerId Broker) : IControllerMessage;

    /// <param name="Broker">The sender.</param>
    /// <param name="IsInCluster">True if the receiver can join the sender's cluster.</param>
    [Message("found-broker")]
    public sealed record FoundBroker(BrokerId Broker, bool IsInCluster) : IControllerMessage;

    /// <summary>A member that runs the previous release.</summary>
    /// <param name="IsYounger">True if the member has joined after this node, so that it leaves the election to this node.</param>
    public readonly record struct Node(BrokerId Broker, Address Address, bool IsYounger);

    public static Props Props(BrokerId self) => Akka.Actor.Props.Create(() => new LastRelease(self));

    public LastRelease(BrokerId self) => Receive<FindCluster>(_ =>
    {
        if (Cluster.Get(Context.System).SelfMember.Status == MemberStatus.Up) Sender.Tell(new FoundBroker(self, IsInCluster: true));
    });

    /// <param name="self">This node's member, or null if this node is not a member.</param>
    public static IEnumerable<Node> Among(IEnumerable<Member> members, Member? self) =>
        from member in members
        where member.Status == MemberStatus.Up && member.HasRole(Role)
        select new Node(
            BrokerRole.Of(member) ?? BrokerId.None, member.Address, self is { Status: MemberStatus.Up } && self.IsOlderThan(member));
}
