using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace ActorBroker.Client.Producing;

/// <summary>The metrics of one producer. They cost time for each batch, not for each record.</summary>
internal sealed class ProducerMetrics : IDisposable
{
    private static readonly ConcurrentDictionary<ProducerMetrics, bool> All = new();

    private static readonly Counter<long> SentMessages = ClientTelemetry.Meter.CreateCounter<long>(
        "messaging.client.sent.messages", "{message}", "Records that producers attempted to send");

    private readonly KeyValuePair<string, object?> _client;
    private readonly long _bufferBytes;
    private double _batchBytes;
    private double _queueMs;

    static ProducerMetrics()
    {
        Gauge("batch-size-avg", "By", "Moving average of the batch size before compression", m => m._batchBytes);
        Gauge("record-queue-time-avg", "ms", "Moving average of the time batches spend queued before being sent", m => m._queueMs);
        Gauge("requests-in-flight", "{request}", "Produce requests awaiting a response", m => m.RequestsInFlight);
        Gauge("buffer-available-bytes", "By", "Available buffer memory, in bytes", m => Math.Max(0, m._bufferBytes - m.BufferedBytes));
    }

    public ProducerMetrics(string clientId, long bufferBytes)
    {
        _client = new("messaging.client.id", clientId);
        _bufferBytes = bufferBytes;
        All[this] = true;
    }

    public int RequestsInFlight { get; set; }

    public long BufferedBytes { get; set; }

    /// <summary>A batch is sent for the first time.</summary>
    public void Sent(ProducerBatch batch, TimeSpan now)
    {
        Average(ref _batchBytes, batch.UncompressedBytes);
        Average(ref _queueMs, (now - batch.Started).TotalMilliseconds);
    }

    /// <summary>The records of a batch were delivered or have failed.</summary>
    public void Finished(ProducerBatch batch, TimeSpan now, Exception? error)
    {
        if (!SentMessages.Enabled && !ClientTelemetry.OperationDuration.Enabled) return;
        var tags = new TagList
        {
            ClientTelemetry.System,
            new("messaging.operation.name", "send"),
            new("messaging.destination.name", batch.Partition.Topic),
            _client,
        };
        if (error is not null) tags.Add("error.type", ErrorType(error));
        SentMessages.Add(batch.Records, tags);
        ClientTelemetry.OperationDuration.Record((now - batch.Started).TotalSeconds, tags);
    }

    public void Dispose() => All.TryRemove(this, out _);

    /// <summary>Kafka's name of the error, or the exception's type.</summary>
    public static string ErrorType(Exception error) =>
        error is KafkaException { Code: var code } ? ErrorTexts.NameOf(code) : error.GetType().FullName!;

    private static void Average(ref double average, double value) => average = average == 0 ? value : average + ((value - average) / 16);

    private static void Gauge(string name, string unit, string description, Func<ProducerMetrics, double> value) =>
        ClientTelemetry.Meter.CreateObservableGauge(
            name, () => All.Keys.Select(m => new Measurement<double>(value(m), m._client)), unit, description);
}
