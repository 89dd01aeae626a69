using System.Diagnostics;
using System.Text;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Client.Consuming;

/// <summary>Traces the processing of records. Each span continues the trace whose context the producer put into the headers.</summary>
internal static class ConsumerTraces
{
    /// <returns>The activity, which the caller disposes after processing the record, or null if there is no listener.</returns>
    public static Activity? Start<T>(Record<T> record, string? group)
    {
        if (!ClientTelemetry.Activities.HasListeners()) return null;
        ActivityContext.TryParse(Text(record.Headers, "traceparent"), Text(record.Headers, "tracestate"), isRemote: true, out var parent);
        return ClientTelemetry.Activities.StartActivity($"process {record.Topic}", ActivityKind.Consumer, parent)
            ?.SetTag(ClientTelemetry.System.Key, ClientTelemetry.System.Value)
            .SetTag("messaging.operation.name", "process")
            .SetTag("messaging.operation.type", "process")
            .SetTag("messaging.destination.name", record.Topic)
            .SetTag("messaging.destination.partition.id", $"{record.Partition}")
            .SetTag("messaging.consumer.group.name", group)
            .SetTag("messaging.kafka.offset", record.Offset)
            .SetTag("messaging.kafka.message.key", record.Key?.ToString());
    }

    private static string? Text(IReadOnlyList<RecordHeader> headers, string name)
    {
        foreach (var header in headers)
            if (header.Key == name && header.Value is { } value) return Encoding.ASCII.GetString(value);
        return null;
    }
}
