using System.Diagnostics;
using System.Text;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Client.Producing;

/// <summary>Traces of records, and the trace context in their headers (W3C Trace Context).</summary>
internal static class ProducerTraces
{
    private const string Parent = "traceparent";
    private const string State = "tracestate";

    /// <summary>Starts the trace of a record.</summary>
    /// <returns>The activity, or null if there is no listener.</returns>
    public static Activity? Start<T>(Record<T> record)
    {
        if (!ClientTelemetry.Activities.HasListeners()) return null;
        var current = Activity.Current;
        var activity = ClientTelemetry.Activities.StartActivity($"send {record.Topic}", ActivityKind.Producer);
        Activity.Current = current; // The record's trace ends later, on another thread.
        activity?.SetTag(ClientTelemetry.System.Key, ClientTelemetry.System.Value)
            .SetTag("messaging.operation.name", "send")
            .SetTag("messaging.operation.type", "send")
            .SetTag("messaging.destination.name", record.Topic)
            .SetTag("messaging.kafka.message.key", record.Key?.ToString());
        return activity;
    }

    /// <summary>Returns the record's headers with the context of its trace, or else of the caller's trace.</summary>
    public static RecordHeader[]? Headers(IReadOnlyList<RecordHeader> headers, Activity? activity)
    {
        activity ??= Activity.Current;
        if (activity is not { IdFormat: ActivityIdFormat.W3C, Id: { } id }) return headers.Count == 0 ? null : [.. headers];
        var all = headers.Where(header => header.Key is not Parent and not State).ToList();
        all.Add(new(Parent, Encoding.ASCII.GetBytes(id)));
        if (activity.TraceStateString is { Length: > 0 } state) all.Add(new(State, Encoding.ASCII.GetBytes(state)));
        return [.. all];
    }

    /// <summary>Ends the trace when the record is delivered or has failed.</summary>
    public static async Task EndAsync(Activity activity, Delivery delivery)
    {
        try
        {
            var stored = await delivery.StoredAsync().ConfigureAwait(false);
            activity.SetTag("messaging.destination.partition.id", $"{stored.Partition}")
                .SetTag("messaging.kafka.offset", stored.Offset).Stop();
        }
        catch (Exception e)
        {
            End(activity, e);
        }
    }

    /// <summary>Ends the trace with an error.</summary>
    public static void End(Activity activity, Exception error) =>
        activity.SetTag("error.type", ProducerMetrics.ErrorType(error)).SetStatus(ActivityStatusCode.Error, error.Message).Stop();
}
