using ActorBroker.Client;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Streams.Tasks;

/// <summary>One operator of a topology. It has a consumer group, and a task for each partition number of its inputs.</summary>
/// <param name="Changelog">The compacted topic with the state and the progress of each task.</param>
/// <param name="Repartitions">Whether the step gives records new keys. Such a step has no state by key.</param>
internal sealed record Step(
    Topology Topology, string Name, string Group, string Changelog, string Output, StepInput[] Inputs, Action<KeyChanges, long>? OnTimer,
    bool Repartitions)
{
    /// <summary>The number of partitions that the output must have, or null if the program has not chosen one.</summary>
    public int? OutputPartitions { get; set; }

    /// <summary>Returns for each input the step that has repartitioned it, or null.</summary>
    public Step?[] Repartitioners() =>
        Array.ConvertAll(Inputs, input => Topology.Steps.FirstOrDefault(step => step.Repartitions && step.Output == input.Topic));
}

/// <summary>A topic that a step reads, with the handler of its records.</summary>
internal abstract class StepInput(Topology topology, string topic)
{
    public Topology Topology => topology;

    public string Topic => topic;

    /// <summary>The records of a table do not advance event time, and precede those of a stream that have the same time.</summary>
    public bool IsTable { get; init; }

    /// <summary>Deserializes a record for <see cref="Handle"/>. The user's code may throw any exception.</summary>
    public abstract object Read(ConsumedRecord record, out long eventTimeMs);

    public abstract void Handle(KeyChanges changes, object record);
}

internal sealed class StepInput<T>(TopicStream<T> stream, Action<KeyChanges, Record<T>> handle) : StepInput(stream.Topology, stream.Topic)
{
    public override object Read(ConsumedRecord record, out long eventTimeMs)
    {
        var value = record.Value is { } bytes ? stream.Serializer.Deserialize(bytes) : IsTable ? default : Serializers.Tombstone<T>();
        eventTimeMs = record.Value is not null && stream.Timestamp is { } timestamp
            ? timestamp(value!).ToUnixTimeMilliseconds()
            : record.TimestampMs;
        return new Record<T>(Topic, record.Key, value)
        {
            Partition = record.Partition.Partition,
            Offset = record.Offset.Value,
            Timestamp = RecordView.TimeOf(eventTimeMs),
            Headers = record.Headers,
        };
    }

    public override void Handle(KeyChanges changes, object record) => handle(changes, (Record<T>)record);
}

/// <summary>The bytes in a slot of a key, as a query gets them.</summary>
internal sealed record StoredSlot(long Slot, byte[] Value);
