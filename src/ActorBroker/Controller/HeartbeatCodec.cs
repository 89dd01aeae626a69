using ActorBroker.Core.Controller.Codecs;
using ActorBroker.Core.Membership;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Controller.ControllerMessages;

namespace ActorBroker.Controller;

/// <summary>Writes and reads heartbeats and their responses. What the last release does not know is in tagged fields, which it
/// skips.</summary>
internal static class HeartbeatCodec
{
    private const uint VersionsTag = 0, NodeTag = 1;

    public static void Write(WireWriter wire, BrokerHeartbeat heartbeat)
    {
        wire.BrokerId(heartbeat.Broker);
        wire.UInt128(heartbeat.Incarnation);
        wire.Int64(heartbeat.Version);
        wire.Int64(heartbeat.PublishedVersion);
        wire.Boolean(heartbeat.HasGap);
        wire.Int64(heartbeat.SentAt);
        wire.TagCount(heartbeat.Node is null ? 1 : 2);
        var tag = wire.BeginTag(VersionsTag);
        heartbeat.Versions.Write(wire);
        wire.EndTag(tag);
        if (heartbeat.Node is not { } node) return;
        tag = wire.BeginTag(NodeTag);
        wire.Int64(node.Uid);
        wire.Int8((sbyte)node.Status);
        wire.Int64(node.Age.Ticks);
        wire.Items(node.Members, static (w, uid) => w.Int64(uid));
        wire.Boolean(node.HasFixedPort);
        wire.EndTag(tag);
    }

    public static BrokerHeartbeat Read(ref WireReader wire)
    {
        var heartbeat = new BrokerHeartbeat(wire.BrokerId(), wire.UInt128(), wire.Int64(), wire.Int64(), wire.Boolean())
        {
            SentAt = wire.Int64(),
        };
        for (var tags = wire.Tags(); wire.Next(ref tags);)
        {
            if (tags.Number == VersionsTag) heartbeat = heartbeat with { Versions = MetadataVersions.Read(ref wire) };
            if (tags.Number == NodeTag)
                heartbeat = heartbeat with
                {
                    Node = new(
                        wire.Int64(), (NodeStatus)wire.Int8(), TimeSpan.FromTicks(wire.Int64()), wire.Items(static (ref w) => w.Int64()),
                        wire.Boolean()),
                };
        }
        return heartbeat;
    }

    public static void Write(WireWriter wire, BrokerHeartbeatResponse response)
    {
        wire.Int64(response.Version);
        wire.Int64(response.SentAt);
        wire.TagCount(response.Orders is null ? 0 : 1);
        if (response.Orders is not { } orders) return;
        var tag = wire.BeginTag(NodeTag);
        wire.Int8((sbyte)orders.Step);
        wire.Items(orders.JoinAt, static (w, address) => w.Text(address));
        wire.Items(orders.Alive, static (w, node) =>
        {
            w.BrokerId(node.Broker);
            w.Text(node.Address);
            w.Int64(node.Uid);
        });
        wire.Boolean(orders.IsAnyoneWaiting);
        wire.EndTag(tag);
    }

    public static BrokerHeartbeatResponse ReadResponse(ref WireReader wire)
    {
        var response = new BrokerHeartbeatResponse(wire.Int64()) { SentAt = wire.Int64() };
        for (var tags = wire.Tags(); wire.Next(ref tags);)
            if (tags.Number == NodeTag)
                response = response with
                {
                    Orders = new(
                        (NodeStep)wire.Int8(), wire.Items(static (ref w) => w.Text()),
                        wire.Items(static (ref w) => new LiveNode(w.BrokerId(), w.Text(), w.Int64())), wire.Boolean()),
                };
        return response;
    }
}
