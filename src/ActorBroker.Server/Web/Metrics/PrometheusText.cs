using System.Buffers;
using System.Diagnostics.Metrics;
using System.Globalization;
using System.Text;

namespace ActorBroker.Server.Web.Metrics;

/// <summary>Writes the observable instruments of meters in Prometheus' text format, version 0.0.4. The name of an instrument is that of its
/// metric.</summary>
/// <remarks>OpenTelemetry's exporter would keep each series that it has ever seen, and drop new ones from a limit on. Topics and groups
/// come and go, so a broker that runs for long would lose its metrics.</remarks>
internal sealed class PrometheusText
{
    public const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    /// <summary>The writer collects lines up to this many bytes, because writing each part to the response would take more time than all
    /// else.</summary>
    private const int BufferBytes = 32 << 10;

    private readonly IBufferWriter<byte> _output;
    private readonly ArrayBufferWriter<byte> _lines = new(2 * BufferBytes);
    private readonly HashSet<Instrument> _withoutValues = [];
    private Instrument? _current;

    private PrometheusText(IBufferWriter<byte> output) => _output = output;

    /// <summary>Reads each instrument once, on this thread.</summary>
    public static void Write(IBufferWriter<byte> output, params IReadOnlyList<Meter> meters)
    {
        var text = new PrometheusText(output);
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, self) =>
        {
            if (!instrument.IsObservable || !meters.Contains(instrument.Meter)) return;
            text._withoutValues.Add(instrument);
            self.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<int>((instrument, value, tags, _) => text.Measured(instrument, value, tags));
        listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => text.Measured(instrument, value, tags));
        listener.SetMeasurementEventCallback<double>((instrument, value, tags, _) => text.Measured(instrument, value, tags));
        listener.Start();
        listener.RecordObservableInstruments();
        // A metric without values still gets its header, so that people find its name.
        foreach (var instrument in text._withoutValues.ToList()) text.Begin(instrument);
        text.Flush();
    }

    private void Measured<T>(Instrument instrument, T value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
        where T : IUtf8SpanFormattable
    {
        if (instrument != _current) Begin(instrument);
        Write(instrument.Name);
        var separator = "{";
        foreach (var (name, tag) in tags)
        {
            Write(separator);
            Write(name);
            Write("=\"");
            WriteEscaped((string)tag!);
            separator = "\",";
        }
        Write(tags.IsEmpty ? " " : "\"} ");
        value.TryFormat(_lines.GetSpan(32), out var length, default, CultureInfo.InvariantCulture);
        _lines.Advance(length);
        Write("\n");
        if (_lines.WrittenCount >= BufferBytes) Flush();
    }

    private void Flush()
    {
        _output.Write(_lines.WrittenSpan);
        _lines.ResetWrittenCount();
    }

    private void Begin(Instrument instrument)
    {
        _current = instrument;
        _withoutValues.Remove(instrument);
        var isCounter = instrument.GetType().GetGenericTypeDefinition() == typeof(ObservableCounter<>);
        Write($"# HELP {instrument.Name} {instrument.Description}\n# TYPE {instrument.Name} {(isCounter ? "counter" : "gauge")}\n");
    }

    /// <summary>A group's name can have any character.</summary>
    private void WriteEscaped(string value) => Write(value.AsSpan().ContainsAny('\\', '"', '\n')
        ? value.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)
            .Replace("\n", "\\n", StringComparison.Ordinal)
        : value);

    private void Write(string text) =>
        _lines.Advance(Encoding.UTF8.GetBytes(text, _lines.GetSpan(Encoding.UTF8.GetMaxByteCount(text.Length))));
}
