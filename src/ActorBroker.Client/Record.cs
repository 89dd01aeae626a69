using System.ComponentModel;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Client;

/// <summary>A record of a topic: to send, or received.</summary>
/// <param name="Topic">Its name.</param>
/// <param name="Key">Records with the same key go to the same partition, in order. A string converts to a key; null is no key.</param>
/// <param name="Value">What the serializer writes and reads. Null: a tombstone, by which compaction removes the key.</param>
/// <typeparam name="T">The type of the value.</typeparam>
public sealed record Record<T>(string Topic, RecordKey? Key, T? Value)
{
    /// <summary>Null in a record to send: the partitioner chooses.</summary>
    public int? Partition { get; init; }

    /// <summary>The position in the partition; -1 in a record to send.</summary>
    [DefaultValue(-1L)] // Akka's JSON serializer leaves out default values, so offset 0 would arrive as -1.
    public long Offset { get; init; } = -1;

    /// <summary>Null in a record to send: the producer's clock.</summary>
    public DateTimeOffset? Timestamp { get; init; }

    /// <summary>Named values beside the record's own (KIP-82).</summary>
    public IReadOnlyList<RecordHeader> Headers
    {
        get;
        // Akka's JSON serializer can't create the type that the compiler makes for a collection expression.
        init => field = value is RecordHeader[] or List<RecordHeader> ? value : value.ToArray();
    } = [];

    /// <summary>In a record to send: consumers get it so long after the broker has received it, at most 366 days. Sending fails if the
    /// topic lacks the config <c>delivery.delay.ms</c>.</summary>
    public TimeSpan? Delay { get => Timing?.Delay; init => Timing = (Timed with { Delay = value }).OrNull; }

    /// <summary>As <see cref="Delay"/>, but a time by the broker's clock.</summary>
    public DateTimeOffset? DeliverAt { get => Timing?.DeliverAt; init => Timing = (Timed with { DeliverAt = value }).OrNull; }

    /// <summary>In a record to send: it is not delivered, but removes the delayed records with its key that still wait.</summary>
    public bool CancelsDelayed { get => Timed.CancelsDelayed; init => Timing = (Timed with { CancelsDelayed = value }).OrNull; }

    /// <summary>In a record to send: share groups give it up so long after its timestamp. Consumer groups get it nevertheless.</summary>
    public TimeSpan? TimeToLive { get => Timing?.TimeToLive; init => Timing = (Timed with { TimeToLive = value }).OrNull; }

    internal RecordTiming? Timing { get; private init; }

    private RecordTiming Timed => Timing ?? RecordTiming.None;

    /// <summary>The next record of a flow: another topic, key and value, the same headers.</summary>
    public Record<TOut> To<TOut>(string topic, RecordKey? key, TOut? value) => new(topic, key, value) { Headers = Headers };
}

/// <summary>The broker has a record, as <c>acks</c> demands.</summary>
/// <param name="Offset">The record's position in its partition; -1 with <c>acks=0</c>, because the broker does not answer.</param>
public sealed record Stored(string Topic, int Partition, long Offset);
