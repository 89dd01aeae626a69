using System.ComponentModel;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Client;

/// <summary>A record to be sent to a topic, or received from one.</summary>
/// <param name="Topic">The name of the topic.</param>
/// <param name="Key">The key, or null for no key. Strings convert implicitly. Records with the same key go to the same partition, in
/// order.</param>
/// <param name="Value">The value. Null is a tombstone, which makes compaction remove the key.</param>
/// <typeparam name="T">The type of the value.</typeparam>
public sealed record Record<T>(string Topic, RecordKey? Key, T? Value)
{
    /// <summary>The partition. When sending, null lets the partitioner choose.</summary>
    public int? Partition { get; init; }

    /// <summary>The offset in the partition, or -1 for an outgoing record.</summary>
    [DefaultValue(-1L)] // Akka's JSON serializer leaves out default values, so offset 0 would arrive as -1.
    public long Offset { get; init; } = -1;

    /// <summary>The timestamp. When sending, null means the current time of the producer's clock.</summary>
    public DateTimeOffset? Timestamp { get; init; }

    /// <summary>The record headers: named values that accompany the record (KIP-82).</summary>
    public IReadOnlyList<RecordHeader> Headers
    {
        get;
        // Akka's JSON serializer can't create the type that the compiler makes for a collection expression.
        init => field = value is RecordHeader[] or List<RecordHeader> ? value : value.ToArray();
    } = [];

    /// <summary>
    /// Delays delivery of an outgoing record by up to 366 days, measured from when the broker receives it. Sending fails unless the topic
    /// has <c>delivery.delay.ms</c> set.
    /// </summary>
    public TimeSpan? Delay { get => Timing?.Delay; init => Timing = (Timed with { Delay = value }).OrNull; }

    /// <summary>Delays delivery of an outgoing record until this time on the broker's clock. See <see cref="Delay"/>.</summary>
    public DateTimeOffset? DeliverAt { get => Timing?.DeliverAt; init => Timing = (Timed with { DeliverAt = value }).OrNull; }

    /// <summary>If true, the outgoing record is not delivered. Instead, it cancels all pending delayed records with the same key.</summary>
    public bool CancelsDelayed { get => Timed.CancelsDelayed; init => Timing = (Timed with { CancelsDelayed = value }).OrNull; }

    /// <summary>How long after its timestamp an outgoing record expires for share groups. Consumer groups still receive it.</summary>
    public TimeSpan? TimeToLive { get => Timing?.TimeToLive; init => Timing = (Timed with { TimeToLive = value }).OrNull; }

    internal RecordTiming? Timing { get; private init; }

    private RecordTiming Timed => Timing ?? RecordTiming.None;

    /// <summary>Creates a record with the same headers but a new topic, key and value.</summary>
    public Record<TOut> To<TOut>(string topic, RecordKey? key, TOut? value) => new(topic, key, value) { Headers = Headers };
}

/// <summary>Confirms that the broker has stored a record, as required by <c>acks</c>.</summary>
/// <param name="Offset">The record's offset in its partition, or -1 with <c>acks=0</c>, because the broker sends no response.</param>
public sealed record Stored(string Topic, int Partition, long Offset);
