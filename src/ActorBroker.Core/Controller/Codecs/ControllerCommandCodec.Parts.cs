using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Controller.Codecs;

/// <summary>Parts of commands.</summary>
public static partial class ControllerCommandCodec
{
    /// <summary>The last release reads this state of a replica as "offline".</summary>
    private const sbyte OnlyFull = 2;

    private static void Write(WireWriter wire, ControllerCommand.RegisterBroker command)
    {
        wire.BrokerId(command.Broker);
        wire.Items(command.Endpoints, static (w, endpoint) =>
        {
            w.Text(endpoint.Listener);
            w.Text(endpoint.Host);
            w.Int32(endpoint.Port);
        });
        wire.OptionalText(command.Rack);
        wire.Text(command.NewClusterId);
        wire.UInt128(command.Incarnation);
        wire.Int64(command.PreviousEpoch);
        wire.Boolean(command.IsFenced); // The controller itself knows whether a rival is alive.
    }

    private static ControllerCommand.RegisterBroker ReadRegistration(ref WireReader wire) => new(
        wire.BrokerId(),
        wire.Items(static (ref WireReader w) => new BrokerEndpoint(w.Text(), w.Text(), w.Int32())),
        wire.OptionalText(), wire.Text(), wire.UInt128(), wire.Int64(), wire.Boolean());

    private static void Write(WireWriter wire, NewTopic topic)
    {
        wire.Text(topic.Name);
        wire.TopicId(topic.Id);
        wire.Int32(topic.Partitions);
        wire.Int32(topic.ReplicationFactor);
        wire.Items([.. topic.Assignment], static (w, partition) =>
        {
            w.Int32(partition.Key);
            w.Brokers(partition.Value);
        });
        wire.Items(topic.Configs, static (w, config) =>
        {
            w.Text(config.Key);
            w.OptionalText(config.Value);
        });
    }

    private static NewTopic ReadNewTopic(ref WireReader wire) => new(
        wire.Text(), wire.TopicId(), wire.Int32(), wire.Int32(),
        wire.Items(static (ref WireReader w) => KeyValuePair.Create(w.Int32(), w.Brokers()))
            .ToImmutableSortedDictionary(p => p.Key, p => p.Value),
        wire.Items(static (ref WireReader w) => KeyValuePair.Create(w.Text(), w.OptionalText())));

    private static void Write(WireWriter wire, TopicRef topic)
    {
        wire.OptionalText(topic.Name);
        wire.TopicId(topic.Id);
    }

    private static TopicRef ReadTopicRef(ref WireReader wire) => new(wire.OptionalText(), wire.TopicId());

    private static void Write(WireWriter wire, MorePartitions topic)
    {
        wire.Text(topic.Topic);
        wire.Int32(topic.Count);
        wire.Items(topic.Assignment, static (w, replicas) => w.Brokers(replicas));
    }

    private static MorePartitions ReadMorePartitions(ref WireReader wire) =>
        new(wire.Text(), wire.Int32(), wire.Items(static (ref WireReader w) => w.Brokers()));

    private static void Write(WireWriter wire, ConfigChange change)
    {
        Write(wire, change.Resource);
        wire.Items(change.Edits, static (w, edit) =>
        {
            w.Text(edit.Key);
            w.Int8((sbyte)edit.Operation);
            w.OptionalText(edit.Value);
        });
        wire.Boolean(change.Replace);
    }

    private static ConfigChange ReadConfigChange(ref WireReader wire) => new(
        ReadResource(ref wire),
        wire.Items(static (ref WireReader w) => new ConfigEdit(w.Text(), (ConfigOperation)w.Int8(), w.OptionalText())),
        wire.Boolean());

    internal static void Write(WireWriter wire, ConfigResource resource)
    {
        wire.Int8((sbyte)resource.Type);
        wire.Text(resource.Name);
    }

    internal static ConfigResource ReadResource(ref WireReader wire) => new((ConfigResourceType)wire.Int8(), wire.Text());

    private static void Write(WireWriter wire, IsrChange change)
    {
        wire.TopicId(change.Topic);
        wire.Int32(change.Partition);
        wire.Epoch(change.LeaderEpoch);
        wire.Int32(change.PartitionEpoch);
        wire.Items(change.Isr, static (w, replica) =>
        {
            w.BrokerId(replica.Broker);
            w.Int64(replica.BrokerEpoch);
        });
    }

    private static IsrChange ReadIsrChange(ref WireReader wire) => new(
        wire.TopicId(), wire.Int32(), wire.Epoch(), wire.Int32(),
        wire.Items(static (ref WireReader w) => new InSyncReplica(w.BrokerId(), w.Int64())));

    private static void Write(WireWriter wire, ReplicaStorage replica)
    {
        wire.TopicId(replica.Topic);
        wire.Int32(replica.Partition);
        wire.Int8(replica.IsOnlyFull ? OnlyFull : replica.IsOffline ? (sbyte)1 : (sbyte)0);
    }

    private static ReplicaStorage ReadReplicaStorage(ref WireReader wire)
    {
        var (topic, partition, state) = (wire.TopicId(), wire.Int32(), wire.Int8());
        return new(topic, partition, IsOffline: state != 0, IsOnlyFull: state == OnlyFull);
    }

    private static void Write(WireWriter wire, PartitionSize size)
    {
        wire.TopicId(size.Topic);
        wire.Int32(size.Partition);
        wire.Int64(size.SizeBytes);
    }

    private static PartitionSize ReadPartitionSize(ref WireReader wire) => new(wire.TopicId(), wire.Int32(), wire.Int64());

    private static void Write(WireWriter wire, LostRange lost)
    {
        wire.TopicId(lost.Topic);
        wire.Int32(lost.Partition);
        wire.Epoch(lost.LeaderEpoch);
        wire.Offset(lost.From);
        wire.Offset(lost.To);
        wire.Offset(lost.HighWatermark);
    }

    private static LostRange ReadLostRange(ref WireReader wire) =>
        new(wire.TopicId(), wire.Int32(), wire.Epoch(), wire.Offset(), wire.Offset(), wire.Offset());

    private static void Write(WireWriter wire, Reassignment reassignment)
    {
        wire.Partition(reassignment.Partition);
        wire.Brokers(reassignment.Replicas);
    }

    private static Reassignment ReadReassignment(ref WireReader wire) => new(wire.Partition(), wire.Brokers());
}
