using ActorBroker.Core.Controller.Codecs;
using ActorBroker.Core.Membership;
using ActorBroker.Core.Metadata;
using ActorBroker.Membership;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Serialization;
using Akka.Actor;
using static ActorBroker.Controller.ControllerMessages;

namespace ActorBroker.Controller;

/// <summary>Serializes the messages between brokers and the controller.</summary>
internal sealed class ControllerSerializer(ExtendedActorSystem system) : MessageSerializer(system, 9202, Codecs)
{
    private const bool Flexible = true;

    private static readonly MessageCodec[] Codecs =
    [
        new MessageCodec<Request>(
            "request",
            static (wire, m) =>
            {
                wire.UInt128(m.Incarnation);
                wire.Int64(m.Number);
                wire.String(ControllerCommandCodec.KindOf(m.Command), Flexible);
                ControllerCommandCodec.Write(wire, m.Command);
            },
            static (ref wire) => new(wire.UInt128(), wire.Int64(), ControllerCommandCodec.Read(wire.String(Flexible), ref wire))),
        new MessageCodec<Response>(
            "response",
            static (wire, m) =>
            {
                wire.Int64(m.Number);
                wire.Int64(m.Version);
                wire.String(ControllerAnswerCodec.KindOf(m.Answer), Flexible);
                ControllerAnswerCodec.Write(wire, m.Answer);
            },
            static (ref wire) =>
            {
                var (number, version) = (wire.Int64(), wire.Int64());
                return new(number, ControllerAnswerCodec.Read(wire.String(Flexible), ref wire), version);
            }),
        new MessageCodec<Failed>(
            "failed",
            static (wire, m) =>
            {
                wire.Int64(m.Number);
                wire.String(m.Reason, Flexible);
            },
            static (ref wire) => new(wire.Int64(), wire.String(Flexible))),
        new MessageCodec<BrokerHeartbeat>("heartbeat", HeartbeatCodec.Write, HeartbeatCodec.Read) { HasOwnTags = true },
        new MessageCodec<BrokerHeartbeatResponse>(
            "heartbeat-response", HeartbeatCodec.Write, HeartbeatCodec.ReadResponse) { HasOwnTags = true },
        new MessageCodec<ControllerElected>(
            "controller-elected",
            static (wire, m) =>
            {
                wire.Epoch(m.Epoch);
                wire.TagCount(1);
                var tag = wire.BeginTag(0);
                wire.BrokerId(m.Broker);
                wire.Text(m.ClusterId);
                wire.EndTag(tag);
            },
            static (ref wire) =>
            {
                var elected = new ControllerElected(wire.Epoch());
                for (var tags = wire.Tags(); wire.Next(ref tags);)
                    if (tags.Number == 0) elected = elected with { Broker = wire.BrokerId(), ClusterId = wire.Text() };
                return elected;
            }) { HasOwnTags = true },
        new MessageCodec<Ping>("ping", static (wire, m) => wire.Int64(m.SentAt), static (ref wire) => new(wire.Int64())),
        new MessageCodec<Pong>(
            "pong",
            static (wire, m) =>
            {
                wire.BrokerId(m.Broker);
                wire.Int64(m.SentAt);
                wire.Int64(m.Version);
            },
            static (ref wire) => new(wire.BrokerId(), wire.Int64(), wire.Int64())),
        new MessageCodec<FindController>(
            "find-controller",
            static (wire, m) =>
            {
                wire.BrokerId(m.Broker);
                wire.Int8((sbyte)m.Sight);
                wire.Text(m.ClusterId);
            },
            static (ref wire) => new(wire.BrokerId(), (ControllerSight)wire.Int8(), wire.Text())),
        new MessageCodec<FoundController>(
            "found-controller",
            static (wire, m) =>
            {
                wire.BrokerId(m.Broker);
                wire.Int8((sbyte)m.Sight);
                wire.OptionalText(m.Controller);
                wire.Text(m.ClusterId);
            },
            static (ref wire) => new(wire.BrokerId(), (ControllerSight)wire.Int8(), wire.OptionalText(), wire.Text())),
        new MessageCodec<LastRelease.FindCluster>(
            "find-cluster", static (wire, m) => wire.BrokerId(m.Broker), static (ref wire) => new(wire.BrokerId())),
        new MessageCodec<LastRelease.FoundBroker>(
            "found-broker",
            static (wire, m) =>
            {
                wire.BrokerId(m.Broker);
                wire.Boolean(m.IsInCluster);
            },
            static (ref wire) => new(wire.BrokerId(), wire.Boolean())),
        new MessageCodec<MetadataDelta>(
            "delta",
            static (wire, m) =>
            {
                wire.Int64(m.From);
                MetadataEventCodec.WriteAll(wire, m.Events);
            },
            static (ref wire) => new(wire.Int64(), MetadataEventCodec.ReadAll(ref wire))),
        new MessageCodec<MetadataSnapshotPart>(
            "snapshot",
            static (wire, m) =>
            {
                wire.Int64(m.Version);
                wire.Int32(m.Index);
                wire.Int32(m.Count);
                MetadataEventCodec.WriteAll(wire, m.Events);
            },
            static (ref wire) => new(wire.Int64(), wire.Int32(), wire.Int32(), MetadataEventCodec.ReadAll(ref wire))),
    ];
}
