using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using ActorBroker.Client.Shares;
using ActorBroker.Protocol;

namespace ActorBroker.Client.Consuming;

/// <summary>The metrics of consumers, with OpenTelemetry's names for messaging, or Kafka's where there are none.</summary>
internal static class ConsumerMetrics
{
    private static readonly ConcurrentDictionary<RecordConsumer, string?> Consumers = new();
    private static readonly ConcurrentDictionary<ShareFlow, string> ShareFlows = new();

    private static readonly Counter<long> ConsumedMessages = ClientTelemetry.Meter.CreateCounter<long>(
        "messaging.client.consumed.messages", "{message}", "Records delivered to the application");

    private static readonly Histogram<double> ProcessDuration = ClientTelemetry.Meter.CreateHistogram<double>(
        "messaging.process.duration", "s", "Time the application spends processing a record");

    private static readonly Counter<long> DeadLetters = ClientTelemetry.Meter.CreateCounter<long>(
        "kafka.consumer.dead-letters", "{message}", "Records that the failure policy has copied to the dead-letter topic");

    private static readonly Counter<long> DeadLetterFailures = ClientTelemetry.Meter.CreateCounter<long>(
        "kafka.consumer.dead-letter.failures", "{attempt}", "Failed dead-letter writes. Each one is retried");

    private static readonly Counter<long> Failures = ClientTelemetry.Meter.CreateCounter<long>(
        "kafka.consumer.failures", "{attempt}",
        "Failed attempts to deserialize or process a record. The failure.action tag is retry, dead-letter, skip or stop");

    private static readonly Counter<long> StuckMembers = ClientTelemetry.Meter.CreateCounter<long>(
        "kafka.consumer.stuck", "{member}",
        "Members that left their group because the application made no progress within max.poll.interval.ms");

    static ConsumerMetrics()
    {
        ClientTelemetry.Meter.CreateObservableGauge(
            "kafka.consumer.records-lag", Lags, "{record}", "Records in the partition that the consumer has not yet read");
        ClientTelemetry.Meter.CreateObservableGauge(
            "kafka.consumer.blocked-partitions", BlockedPartitions, "{partition}",
            "1 if the assigned partition is blocked by a failing key or record; otherwise 0");
    }

    public static void Add(RecordConsumer consumer, string? group) => Consumers[consumer] = group;

    public static void Remove(RecordConsumer consumer) => Consumers.TryRemove(consumer, out _);

    public static void Add(ShareFlow flow) => ShareFlows[flow] = flow.Group;

    public static void Remove(ShareFlow flow) => ShareFlows.TryRemove(flow, out _);

    public static void Consumed(TopicPartition partition, string? group, int records)
    {
        if (records > 0 && ConsumedMessages.Enabled) ConsumedMessages.Add(records, Tags(partition, group));
    }

    /// <param name="startedAt">A timestamp of <see cref="Stopwatch"/>.</param>
    public static void Processed(TopicPartition partition, string? group, long startedAt)
    {
        if (ProcessDuration.Enabled) ProcessDuration.Record(Stopwatch.GetElapsedTime(startedAt).TotalSeconds, Tags(partition, group));
    }

    public static void DeadLetter(TopicPartition partition, string? group) => DeadLetters.Add(1, Tags(partition, group));

    public static void DeadLetterFailed(TopicPartition partition, string? group) => DeadLetterFailures.Add(1, Tags(partition, group));

    public static void Failed(TopicPartition partition, string? group, FailureAction action)
    {
        var tags = Tags(partition, group);
        tags.Add("failure.action", action switch
        {
            FailureAction.Retry => "retry",
            FailureAction.DeadLetter => "dead-letter",
            FailureAction.Skip => "skip",
            _ => "stop",
        });
        Failures.Add(1, tags);
    }

    public static void Stuck(string group) =>
        StuckMembers.Add(1, new KeyValuePair<string, object?>("messaging.consumer.group.name", group));

    private static IEnumerable<Measurement<long>> Lags()
    {
        foreach (var (consumer, group) in Consumers)
            foreach (var (partition, lag) in consumer.Lags())
                yield return new(lag, Tags(partition, group));
    }

    private static IEnumerable<Measurement<long>> BlockedPartitions()
    {
        foreach (var (consumer, group) in Consumers)
            foreach (var (partition, isBlocked) in consumer.Partitions.BlockedStates())
                yield return new(isBlocked ? 1 : 0, Tags(partition, group));
        foreach (var (flow, group) in ShareFlows)
            foreach (var (partition, isBlocked) in flow.BlockedStates())
                yield return new(isBlocked ? 1 : 0, Tags(partition, group));
    }

    private static TagList Tags(TopicPartition partition, string? group) => new()
    {
        { "messaging.system", "kafka" },
        { "messaging.destination.name", partition.Topic },
        { "messaging.destination.partition.id", partition.Partition.ToString(System.Globalization.CultureInfo.InvariantCulture) },
        { "messaging.consumer.group.name", group },
    };
}
