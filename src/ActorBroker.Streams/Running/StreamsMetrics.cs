using System.Diagnostics.Metrics;
using ActorBroker.Client;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams.Running;

/// <summary>The metrics of steps. Their consumers and producers have the client's metrics too.</summary>
internal static class StreamsMetrics
{
    private static readonly Counter<long> Late = ClientTelemetry.Meter.CreateCounter<long>(
        "kafka.streams.late-records", "{record}", "Records whose window had closed, and that are in the topic for late records");

    private static readonly Counter<long> DeadLetters = ClientTelemetry.Meter.CreateCounter<long>(
        "kafka.streams.dead-letters", "{record}",
        "Records and timers that a step could not process, and that are in the dead-letter topic");

    private static readonly Counter<long> Restarts = ClientTelemetry.Meter.CreateCounter<long>(
        "kafka.streams.restarts", "{restart}", "Failures after which a step has returned to its last commit");

    public static void Committed(string group, TaskResults results)
    {
        if (results.Late > 0) Late.Add(results.Late, Tag(group));
        if (results.DeadLetters > 0) DeadLetters.Add(results.DeadLetters, Tag(group));
    }

    public static void Restarted(string group) => Restarts.Add(1, Tag(group));

    private static KeyValuePair<string, object?> Tag(string group) => new("messaging.consumer.group.name", group);
}
