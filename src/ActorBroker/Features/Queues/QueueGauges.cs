using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Queues;
using ActorBroker.Core.Quotas;
using ActorBroker.Modules;
using ActorBroker.Threads;
using static ActorBroker.Protocol.Kafka.DescribeQueuesResponse;

namespace ActorBroker.Queues;

/// <summary>The statistics of the queues that run on this broker: the one source for metrics, commands, the dashboard and the management
/// API. Each queue writes its own numbers and any thread reads them, so reading never waits for a queue.</summary>
internal sealed class QueueGauges(BrokerParts parts)
{
    /// <summary>RabbitMQ computes its rates over the same interval.</summary>
    private static readonly TimeSpan SampleInterval = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<string, OfQueue> _queues = new(StringComparer.Ordinal);

    /// <summary>Guards the timer and the sampling.</summary>
    private readonly Lock _lock = new();

    /// <summary>Samples the rates. It is null while there are no queues, so that an idle broker stays asleep.</summary>
    private ITimer? _timer;

    public OfQueue Add(QueueImage queue, DeliveryCounts deliveries)
    {
        lock (_lock)
        {
            _timer ??= parts.Environment.ClientTime.CreateTimer(_ => Sample(), null, SampleInterval, SampleInterval);
            return _queues[queue.Name] = new(queue, deliveries);
        }
    }

    public void Remove(OfQueue gauges)
    {
        lock (_lock)
        {
            _queues.TryRemove(new(gauges.Queue.Name, gauges));
            if (!_queues.IsEmpty) return;
            _timer?.Dispose();
            _timer = null;
        }
    }

    /// <returns>Null if the queue does not run here, or is still loading.</returns>
    public Statistics? Read(QueueImage queue) =>
        _queues.TryGetValue(queue.Name, out var gauges) && gauges.Queue.Id == queue.Id ? Read(gauges) : null;

    public void AddTo(Meter meter, MemoryPool memory)
    {
        meter.CreateObservableGauge(
            "actorbroker_queue_messages_ready", Each<long>(queue => queue.Ready),
            description: "Messages in the queue that are ready for delivery");
        meter.CreateObservableGauge(
            "actorbroker_queue_messages_unacked", Each<long>(queue => queue.Unacknowledged),
            description: "Messages delivered from the queue but not yet acknowledged");
        meter.CreateObservableGauge(
            "actorbroker_queue_consumers", Each<long>(queue => queue.Consumers), description: "Number of consumers on the queue");
        meter.CreateObservableGauge(
            "actorbroker_queue_head_message_age_seconds", Each<double>(queue => queue.HeadAgeMs < 0 ? null : queue.HeadAgeMs / 1000.0),
            description: "Age of the next message that a queue will deliver, or 0 if it is empty");
        meter.CreateObservableCounter(
            "actorbroker_queue_messages_published_total", Each<long>(queue => queue.Published.Total),
            description: "Messages published to the queue");
        meter.CreateObservableCounter(
            "actorbroker_queue_messages_delivered_total", Each<long>(queue => queue.Delivered.Total),
            description: "Messages delivered from the queue, including redeliveries");
        meter.CreateObservableCounter(
            "actorbroker_queue_messages_acked_total", Each<long>(queue => queue.Acknowledged.Total),
            description: "Messages acknowledged by the queue's consumers");
        meter.CreateObservableCounter(
            "actorbroker_queue_dropped_dead_letters_total", () => _queues.Select(each => each.Value.Measure(each.Value.DroppedDeadLetters)),
            description: "Dead letters dropped under the at-most-once strategy");
        meter.CreateObservableGauge("actorbroker_queue_memory_bytes", () => memory.UsedBytes, description: "Memory used by temporary "
            + "queues");
    }

    private Func<IEnumerable<Measurement<T>>> Each<T>(Func<Statistics, T?> valueOf)
        where T : struct => () =>
        from each in _queues
        let value = Read(each.Value) is { } statistics ? valueOf(statistics) : null
        where value is not null
        select each.Value.Measure(value.Value);

    private Statistics? Read(OfQueue gauges)
    {
        if (!gauges.IsOpen || PublishedTo(gauges) is not { } published) return null;
        var ready = gauges.Ready + gauges.Uncounted();
        var headMs = gauges.HeadTimestampMs;
        var nowMs = parts.Clock.CorrectedMs(parts.Environment.Time.GetUtcNow().ToUnixTimeMilliseconds());
        var headAgeMs = ready == 0 ? 0 : headMs < 0 ? -1 : Math.Max(nowMs - headMs, 0);
        return new(
            ready, gauges.Deliveries.Unacknowledged, gauges.Consumers, headAgeMs, new(published, gauges.PublishRate.PerSecond),
            new(gauges.Deliveries.Delivered, gauges.DeliverRate.PerSecond),
            new(gauges.Deliveries.Acknowledged, gauges.AcknowledgeRate.PerSecond));
    }

    /// <summary>Publishers append to the log of a durable queue without involving the queue.</summary>
    private long? PublishedTo(OfQueue gauges) => !gauges.Queue.IsDurable ? gauges.Added
        : parts.Replicas.TryFind(gauges.Queue.Id, 0, out var replica) ? replica.HighWatermark.Value
        : null;

    private void Sample()
    {
        lock (_lock)
        {
            var now = parts.Environment.ClientTime.MonotonicNow();
            foreach (var (_, gauges) in _queues)
            {
                if (!gauges.IsOpen || PublishedTo(gauges) is not { } published) continue;
                gauges.PublishRate.Sample(published, now);
                gauges.DeliverRate.Sample(gauges.Deliveries.Delivered, now);
                gauges.AcknowledgeRate.Sample(gauges.Deliveries.Acknowledged, now);
            }
        }
    }

    public sealed class OfQueue(QueueImage queue, DeliveryCounts deliveries)
    {
        public QueueImage Queue => queue;

        public DeliveryCounts Deliveries => deliveries;

        /// <summary>False until the queue has loaded its position. Its numbers are unknown until then.</summary>
        public bool IsOpen { get; private set; }

        public long Ready { get; private set; }

        /// <summary>Returns the offsets that the queue has not looked at. A queue without consumers does not follow its log.</summary>
        public Func<long> Uncounted { get; set; } = static () => 0;

        public int Consumers { get; private set; }

        /// <summary>The timestamp of the next message to deliver, or -1 if the queue has not loaded one.</summary>
        public long HeadTimestampMs { get; private set; } = -1;

        /// <summary>The messages that a temporary queue has accepted.</summary>
        public long Added { get; private set; }

        public long DroppedDeadLetters { get; set; }

        public QueueRate PublishRate { get; } = new();

        public QueueRate DeliverRate { get; } = new();

        public QueueRate AcknowledgeRate { get; } = new();

        /// <summary>The queue calls this after each of its steps.</summary>
        public void Update(Backlog backlog, int consumers, bool isOpen)
        {
            Ready = backlog.Count;
            Consumers = consumers;
            HeadTimestampMs = backlog.TryPeek(out var head) ? head.TimestampMs : -1;
            Added = backlog.Last.Value + 1;
            IsOpen = isOpen;
        }

        public Measurement<T> Measure<T>(T value)
            where T : struct => new(value, new("vhost", queue.VirtualHost), new("queue", queue.Label));
    }
}
