using System.ComponentModel;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Client;

/// <summary>A record of a topic, either to send or as it was received.</summary>
/// <param name="Topic">The name of the topic.</param>
/// <param name="Key">The key, or null for no key. A string converts to a key. Records with the same key go to the same partition, in
/// order.</param>
/// <param name="Value">The value. Null is a tombstone, which makes compaction remove the key.</param>
/// <typeparam name="T">The type of the value.</typeparam>
public sealed record Record<T>(string Topic, RecordKey? Key, T? Value)
{
    /// <summary>The partition. In a record to send, null lets the partitioner choose.</summary>
    public int? Partition { get; init; }

    /// <summary>The position in the partition, or -1 in a record to send.</summary>
    [DefaultValue(-1L)] // Akka's JSON serializer leaves out default values, so offset 0 would arrive as -1.
    public long Offset { get; init; } = -1;

    /// <summary>The timestamp. In a record to send, null means the current time of the producer's clock.</summary>
    public DateTimeOffset? Timestamp { get; init; }

    /// <summary>The headers, which are named values in addition to the record's value (KIP-82).</summary>
    public IReadOnlyList<RecordHeader> Headers
    {
        get;
        // Akka's JSON serializer can't create the type that the compiler makes for a collection expression.
        init => field = value is RecordHeader[] or List<RecordHeader> ? value : value.ToArray();
    } = [];

    /// <summary>Delays a record to send. Consumers get it this long after the broker has received it, at most 366 days. Sending fails if
    /// the topic lacks the config <c>delivery.delay.ms</c>.</summary>
    public TimeSpan? Delay { get => Timing?.Delay; init => Timing = (Timed with { Delay = value }).OrNull; }

    /// <summary>Delays a record to send until this time on the broker's clock. See <see cref="Delay"/>.</summary>
    public DateTimeOffset? DeliverAt { get => Timing?.DeliverAt; init => Timing = (Timed with { DeliverAt = value }).OrNull; }

    /// <summary>If true, the record to send is not delivered, but cancels the delayed records with its key that still wait.</summary>
    public bool CancelsDelayed { get => Timed.CancelsDelayed; init => Timing = (Timed with { CancelsDelayed = value }).OrNull; }

    /// <summary>Makes a record to send expire for share groups this long after its timestamp. Consumer groups still get it.</summary>
    public TimeSpan? TimeToLive { get => Timing?.TimeToLive; init => Timing = (Timed with { TimeToLive = value }).OrNull; }

    internal RecordTiming? Timing { get; private init; }

    private RecordTiming Timed => Timing ?? RecordTiming.None;

    /// <summary>Creates a record with another topic, key and value, and the same headers.</summary>
    public Record<TOut> To<TOut>(string topic, RecordKey? key, TOut? value) => new(topic, key, value) { Headers = Headers };
}

/// <summary>Confirms that the broker has stored a record, as <c>acks</c> demands.</summary>
/// <param name="Offset">The record's position in its partition, or -1 with <c>acks=0</c>, because the broker does not answer.</param>
public sealed record Stored(string Topic, int Partition, long Offset);
