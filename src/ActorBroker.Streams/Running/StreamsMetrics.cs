using System.Diagnostics.Metrics;
using ActorBroker.Client;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams.Running;

/// <summary>The metrics of steps. Their consumers and producers have the client's metrics too.</summary>
internal static class StreamsMetrics
{
    private static readonly Counter<long> Late = ClientTelemetry.Meter.CreateCounter<long>(
        "kafka.streams.late-records", "{record}", "Records written to the late-records topic because their window had closed");

    private static readonly Counter<long> DeadLetters = ClientTelemetry.Meter.CreateCounter<long>(
        "kafka.streams.dead-letters", "{record}",
        "Records and timers that were dead-lettered because a step could not process them");

    private static readonly Counter<long> Restarts = ClientTelemetry.Meter.CreateCounter<long>(
        "kafka.streams.restarts", "{restart}", "Failures that caused a step to restart from its last commit");

    private static readonly Counter<long> Skipped = ClientTelemetry.Meter.CreateCounter<long>(
        "kafka.streams.skipped-records", "{record}", "Failed records and timers skipped by the failure policy");

    private static readonly Counter<long> Unmatched = ClientTelemetry.Meter.CreateCounter<long>(
        "kafka.streams.unmatched-records", "{record}", "Records dropped by a table join because the table had no row for their key");

    public static void Committed(string group, TaskResults results)
    {
        if (results.Late > 0) Late.Add(results.Late, Tag(group));
        if (results.DeadLetters > 0) DeadLetters.Add(results.DeadLetters, Tag(group));
        if (results.Skipped > 0) Skipped.Add(results.Skipped, Tag(group));
        if (results.Unmatched > 0) Unmatched.Add(results.Unmatched, Tag(group));
    }

    public static void Restarted(string group) => Restarts.Add(1, Tag(group));

    private static KeyValuePair<string, object?> Tag(string group) => new("messaging.consumer.group.name", group);
}
