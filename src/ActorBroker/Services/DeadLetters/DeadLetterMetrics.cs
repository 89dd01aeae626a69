using System.Collections.Concurrent;
using System.Diagnostics.Metrics;

namespace ActorBroker.DeadLetters;

/// <summary>The metrics of this broker's dead-letter writers. The counters are by kind of source only, so that they outlive a writer
/// without growing with the number of names. Thread-safe.</summary>
internal sealed class DeadLetterMetrics
{
    private readonly ConcurrentDictionary<Gauge, DeadLetterSource> _waiting = [];
    private readonly ConcurrentDictionary<string, long> _failures = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, long> _lost = new(StringComparer.Ordinal);

    public Gauge Add(DeadLetterSource source)
    {
        var gauge = new Gauge();
        _waiting[gauge] = source;
        // An alert notices the first increase only if the counter has been exported as zero.
        Increase(_failures, source, 0);
        Increase(_lost, source, 0);
        return gauge;
    }

    public void Remove(Gauge gauge) => _waiting.TryRemove(gauge, out _);

    public void AddFailure(DeadLetterSource source) => Increase(_failures, source, 1);

    public void AddLost(DeadLetterSource source, long count) => Increase(_lost, source, count);

    public void AddTo(Meter meter)
    {
        meter.CreateObservableGauge(
            "actorbroker_dead_letters_waiting", MeasureWaiting, description: "Records waiting to be dead-lettered");
        meter.CreateObservableCounter(
            "actorbroker_dead_letter_failures_total", () => Measure(_failures),
            description: "Failed dead-letter writes. Each one is retried");
        meter.CreateObservableCounter(
            "actorbroker_dead_letters_lost_total", () => Measure(_lost),
            description: "Records deleted or discarded while waiting to be dead-lettered");
    }

    private static void Increase(ConcurrentDictionary<string, long> counters, DeadLetterSource source, long count) =>
        counters.AddOrUpdate(source.Kind, static (_, more) => more, static (_, total, more) => total + more, count);

    private static IEnumerable<Measurement<long>> Measure(ConcurrentDictionary<string, long> counters) =>
        counters.Select(each => new Measurement<long>(each.Value, new KeyValuePair<string, object?>("source", each.Key)));

    private IEnumerable<Measurement<long>> MeasureWaiting() => _waiting
        .GroupBy(each => (each.Value.Kind, each.Value.Name), each => each.Key.Value)
        .Select(source => new Measurement<long>(source.Sum(), new("source", source.Key.Kind), new("name", source.Key.Name)));

    /// <summary>The waiting records of one writer, which alone sets the value.</summary>
    public sealed class Gauge
    {
        private long _value;

        public long Value
        {
            get => Volatile.Read(ref _value);
            set => Volatile.Write(ref _value, value);
        }
    }
}
