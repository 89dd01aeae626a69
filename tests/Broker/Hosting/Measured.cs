using System.Diagnostics.Metrics;

namespace ActorBroker.Tests.Broker.Hosting;

/// <summary>A measurement of a broker's metrics. Fractions are dropped.</summary>
internal sealed record Measured(string Name, long Value, IReadOnlyDictionary<string, object?> Tags)
{
    /// <summary>All measurements of one broker. Tests run in parallel, so there are other brokers.</summary>
    public static IReadOnlyList<Measured> Of(EmbeddedBroker broker) => Of(broker.Host.Metrics.Meter);

    public static IReadOnlyList<Measured> Of(Meter? meter)
    {
        var all = new List<Measured>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, l) =>
        {
            if (instrument.Meter == meter) l.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<int>((instrument, value, tags, _) => Add(instrument, value, tags));
        listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Add(instrument, value, tags));
        listener.SetMeasurementEventCallback<double>((instrument, value, tags, _) => Add(instrument, (long)value, tags));
        listener.Start();
        listener.RecordObservableInstruments();
        return all;

        void Add(Instrument instrument, long value, ReadOnlySpan<KeyValuePair<string, object?>> tags) =>
            all.Add(new(instrument.Name, value, new Dictionary<string, object?>(tags.ToArray(), StringComparer.Ordinal)));
    }
}
