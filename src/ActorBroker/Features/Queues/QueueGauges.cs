using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using ActorBroker.Core.Quotas;

namespace ActorBroker.Queues;

/// <summary>The metrics of the queues that run on this broker. Each queue writes its own numbers, and any thread reads them.</summary>
internal sealed class QueueGauges
{
    private readonly ConcurrentDictionary<string, OfQueue> _queues = new(StringComparer.Ordinal);

    public OfQueue Add(string queue) => _queues[queue] = new();

    public void Remove(string queue, OfQueue gauges) => _queues.TryRemove(new(queue, gauges));

    public void AddTo(Meter meter, MemoryPool memory)
    {
        meter.CreateObservableGauge(
            "actorbroker_queue_messages_ready", Each(queue => queue.Ready + queue.Uncounted()),
            description: "Messages of a queue that wait for a consumer");
        meter.CreateObservableGauge("actorbroker_queue_consumers", Each(queue => queue.Consumers), description: "Consumers of a queue");
        meter.CreateObservableCounter(
            "actorbroker_queue_dropped_letters_total", Each(queue => queue.DroppedLetters),
            description: "Dead letters that a queue with the at-most-once strategy has dropped");
        meter.CreateObservableGauge("actorbroker_queue_memory_bytes", () => memory.UsedBytes, description: "Memory of temporary queues");
    }

    private Func<IEnumerable<Measurement<long>>> Each(Func<OfQueue, long> value) => () =>
        _queues.Select(queue => new Measurement<long>(value(queue.Value), new KeyValuePair<string, object?>("queue", queue.Key)));

    public sealed class OfQueue
    {
        public long Ready { get; set; }

        /// <summary>Returns the offsets that the queue has not looked at. A queue without consumers does not follow its log.</summary>
        public Func<long> Uncounted { get; set; } = static () => 0;

        public int Consumers { get; set; }

        public long DroppedLetters { get; set; }
    }
}
