using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace ActorBroker.Client;

/// <summary>
/// The client's metrics and traces, for OpenTelemetry and other listeners. The names follow OpenTelemetry's messaging conventions where
/// they apply, and Kafka's client metrics otherwise.
/// </summary>
public static class ClientTelemetry
{
    /// <summary>The name of the meter and the activity source.</summary>
    public const string Name = "ActorBroker.Client";

    internal static readonly Meter Meter = new(Name);

    internal static readonly ActivitySource Activities = new(Name);

    /// <summary>The duration of an operation such as send or receive. The tag <c>messaging.operation.name</c> names the
    /// operation.</summary>
    internal static readonly Histogram<double> OperationDuration = Meter.CreateHistogram(
        "messaging.client.operation.duration", "s", "Duration of producer and consumer operations", tags: null,
        new InstrumentAdvice<double>
        {
            HistogramBucketBoundaries = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.075, 0.1, 0.25, 0.5, 0.75, 1, 2.5, 5, 7.5, 10],
        });

    /// <summary>A tag of all measurements and traces.</summary>
    internal static KeyValuePair<string, object?> System => new("messaging.system", "kafka");
}
