using System.Diagnostics.Tracing;
using System.Globalization;
using ActorBroker.Diagnostics;
using ActorBroker.Hosting;
using ActorBroker.Server.Web.Metrics;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;

namespace ActorBroker.Server.Serving;

/// <summary>Sends the broker's metrics to a collector by OTLP. OpenTelemetry's environment variables say where, how and how
/// often.</summary>
internal sealed class OtlpExport : IAsyncDisposable
{
    /// <summary>The most series of each metric. OpenTelemetry reserves memory for them, and keeps those of deleted topics and
    /// groups.</summary>
    private const int MaxSeries = 10_000;

    /// <summary>A collector that does not answer must not delay the broker's stop.</summary>
    private static readonly TimeSpan LongestStop = TimeSpan.FromSeconds(1);

    private readonly GroupMetrics _groups;
    private readonly Failures _failures;
    private readonly MeterProvider _provider;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _running;

    private OtlpExport(EmbeddedBroker broker, GroupMetrics groups, ILogger log)
    {
        _groups = groups;
        _failures = new Failures(log);
        var interval = TimeSpan.FromMinutes(1);
        _provider = Sdk.CreateMeterProviderBuilder()
            .ConfigureResource(resource => resource.Clear()
                .AddService("actorbroker", serviceInstanceId: broker.Id.ToString(CultureInfo.InvariantCulture))
                .AddTelemetrySdk().AddEnvironmentVariableDetector())
            .AddMeter(BrokerMetrics.MeterName, groups.Meter.Name)
            .AddView(static _ => new MetricStreamConfiguration { CardinalityLimit = MaxSeries })
            .AddOtlpExporter((_, reader) =>
            {
                var periodic = reader.PeriodicExportingMetricReaderOptions;
                if (periodic.ExportIntervalMilliseconds is { } milliseconds) interval = TimeSpan.FromMilliseconds(milliseconds);
                periodic.ExportIntervalMilliseconds = int.MaxValue; // RunAsync reads the groups before each export.
            })
            .Build();
        _running = RunAsync(interval);
    }

    /// <returns>Null if no collector is configured. OpenTelemetry is then not loaded.</returns>
    public static OtlpExport? Start(EmbeddedBroker broker, GroupMetrics groups, ILoggerFactory logging) =>
        Environment.GetEnvironmentVariable("OTEL_EXPORTER_OTLP_ENDPOINT") is { Length: > 0 }
            ? new OtlpExport(broker, groups, logging.CreateLogger<OtlpExport>())
            : null;

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await Task.Run(StopAsync).WaitAsync(LongestStop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task StopAsync()
    {
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _provider.Dispose(); // The disposal exports once more.
        _failures.Dispose();
        _stopping.Dispose();
    }

    private async Task RunAsync(TimeSpan interval)
    {
        using var timer = new PeriodicTimer(interval);
        while (await timer.WaitForNextTickAsync(_stopping.Token))
        {
            try
            {
                await _groups.RefreshAsync(_stopping.Token);
                // The export waits for the collector on its own thread, because the threads of the pool serve clients.
                await Task.Factory.StartNew(
                    () => _provider.ForceFlush(), _stopping.Token, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            }
            catch (Exception e) when (!_stopping.IsCancellationRequested) // After an error of any type, the next export may succeed.
            {
                _failures.Add(e.ToString());
            }
        }
    }

    /// <summary>Logs the failures that OpenTelemetry reports, for example that the collector does not answer.</summary>
    private sealed class Failures(ILogger log) : EventListener
    {
        private readonly RepeatedEvent _event = new(TimeProvider.System, TimeSpan.FromMinutes(10));

        protected override void OnEventSourceCreated(EventSource eventSource)
        {
            if (eventSource.Name == "OpenTelemetry-Exporter-OpenTelemetryProtocol") EnableEvents(eventSource, EventLevel.Warning);
        }

        protected override void OnEventWritten(EventWrittenEventArgs eventData) =>
            Add(string.Format(CultureInfo.InvariantCulture, eventData.Message ?? "", [.. eventData.Payload ?? []]));

        public void Add(string reason)
        {
            // The log omits the stack trace.
            if (_event.Occurred(out var count)) Log.NotExported(log, reason.Split('\n')[0].TrimEnd(), count);
        }
    }
}
