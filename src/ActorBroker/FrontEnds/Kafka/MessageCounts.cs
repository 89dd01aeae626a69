using System.Diagnostics.Metrics;

namespace ActorBroker.Kafka;

/// <summary>What a listener counts. The values up to <see cref="Dropped"/> are events of messages, and never decrease.</summary>
internal enum Counted { Published, Unroutable, Refused, Delivered, Acknowledged, Requeued, Rejected, Dropped, Channels, Consumers, Blocked }

/// <summary>The metrics of a listener whose clients publish and acknowledge single messages. Thread-safe.</summary>
internal sealed class MessageCounts(string listener)
{
    private readonly long[] _counts = new long[(int)Counted.Blocked + 1];
    private readonly KeyValuePair<string, object?> _tag = new("listener", listener);

    public long this[Counted what] => Volatile.Read(ref _counts[(int)what]);

    public void Add(Counted what, long count = 1) => Interlocked.Add(ref _counts[(int)what], count);

    public static void AddTo(Meter meter, IEnumerable<MessageCounts> listeners)
    {
        meter.CreateObservableCounter(
            "actorbroker_listener_messages_total",
            () => listeners.SelectMany(
                _ => Enum.GetValues<Counted>().Where(what => what <= Counted.Dropped),
                (each, what) => new Measurement<long>(each[what], each._tag, new("event", what.ToString().ToLowerInvariant()))),
            description: "AMQP messages, by outcome");
        Gauge("actorbroker_listener_channels", Counted.Channels, "Open AMQP channels");
        Gauge("actorbroker_listener_consumers", Counted.Consumers, "Active AMQP consumers");
        Gauge("actorbroker_listener_blocked_connections", Counted.Blocked,
            "AMQP connections that are blocked until their messages are stored");

        void Gauge(string name, Counted what, string description) => meter.CreateObservableGauge(
            name, () => listeners.Select(each => new Measurement<long>(each[what], each._tag)), description: description);
    }
}
