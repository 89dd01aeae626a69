using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using ActorBroker.Core.Metadata;
using ActorBroker.Metadata;
using ActorBroker.Replicas;

namespace ActorBroker.Sinks;

/// <summary>Metrics of the sinks whose partitions this broker leads. Thread-safe.</summary>
internal sealed class SinkMetrics
{
    private readonly ConcurrentDictionary<(string Sink, string Topic), Counts> _sinks = [];

    public enum Count
    {
        Delivered,
        DeadLetters,
        Failures,
        FailingPartitions,
    }

    public Counts Of(string sink, string topic) => _sinks.GetOrAdd((sink, topic), static _ => new());

    public void RemoveDeleted(MetadataImage image)
    {
        foreach (var (key, _) in _sinks)
            if (image.Sink(key.Sink) is not { } sink || image.Topic(sink.Topic)!.Name != key.Topic) _sinks.TryRemove(key, out _);
    }

    public void AddTo(Meter meter, MetadataCache metadata)
    {
        Counter("actorbroker_sink_records_total", "Records accepted by the sink's destination", Count.Delivered);
        Counter("actorbroker_sink_dead_letters_total", "Records written to the sink's dead-letter topic", Count.DeadLetters);
        Counter("actorbroker_sink_failures_total", "Failed sink delivery attempts", Count.Failures);
        meter.CreateObservableGauge(
            "actorbroker_sink_failing_partitions", () => Measure(metadata.Current, Count.FailingPartitions),
            description: "Partitions for which the sink's latest delivery attempt failed");

        void Counter(string name, string description, Count count) =>
            meter.CreateObservableCounter(name, () => Measure(metadata.Current, count), description: description);
    }

    private IEnumerable<Measurement<long>> Measure(MetadataImage image, Count count) => _sinks.Select(
        sink => new Measurement<long>(sink.Value[count], new("sink", sink.Key.Sink), PartitionMetrics.TagOf(image, sink.Key.Topic)));

    /// <summary>The numbers of one sink.</summary>
    public sealed class Counts
    {
        private readonly long[] _values = new long[(int)Count.FailingPartitions + 1];

        public long this[Count count] => Volatile.Read(ref _values[(int)count]);

        public void Add(Count count, long value) => Interlocked.Add(ref _values[(int)count], value);
    }
}
