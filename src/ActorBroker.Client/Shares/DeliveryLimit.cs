using System.Globalization;
using ActorBroker.Protocol.Kafka;
using Akka.Event;

namespace ActorBroker.Client.Shares;

/// <summary>Keeps the broker from dropping the records of share workers. Workers retry a record without releasing it, but each restart or
/// lost connection still counts as a delivery, and the broker drops a record at its group's delivery limit.</summary>
internal static class DeliveryLimit
{
    private const string LimitConfig = "share.delivery.count.limit";
    private const string DeadLetterConfig = "errors.deadletterqueue.topic.name";

    /// <summary>The highest limit that the broker accepts.</summary>
    private static readonly string Highest = (short.MaxValue - 1).ToString(CultureInfo.InvariantCulture);

    /// <summary>Raises the group's limit, unless the group has a dead-letter topic or a limit of its own.</summary>
    /// <returns>What the operator should know about the limit, or null if there is nothing to log.</returns>
    /// <exception cref="Exception">A retriable error, for example because no broker responds.</exception>
    public static async Task<Notice?> RaiseAsync(AdminClient admin, string group, CancellationToken cancellation)
    {
        try
        {
            var configs = await admin.DescribeConfigsAsync(ConfigResourceType.Group, group, cancellation).ConfigureAwait(false);
            var limit = configs.GetValueOrDefault(LimitConfig);
            if (configs.GetValueOrDefault(DeadLetterConfig)?.Value is { Length: > 0 })
                return limit?.Value == Highest ? StillRaised(group) : null;
            if (limit?.Value == Highest) return null;
            if (limit?.Source == ConfigSource.GroupConfig) return MayDrop(group, $"it has {LimitConfig}={limit.Value}");
            await admin.AlterConfigsAsync(ConfigResourceType.Group, group, new() { [LimitConfig] = Highest }, cancellation)
                .ConfigureAwait(false);
            return Raised(group);
        }
        catch (KafkaException e) when (!e.IsRetriable)
        {
            return MayDrop(group, $"its {LimitConfig} could not be checked or raised ({e.Message})");
        }
    }

    private static Notice Raised(string group) => new(
        LogLevel.InfoLevel,
        $"Raised {LimitConfig} of share group '{group}' to {Highest}, so that the broker does not drop records that are being retried. "
        + $"If you give the group a dead-letter topic later, reset the limit with {ResetCommand(group)}");

    /// <summary>The workers don't reset the limit themselves, because an operator may have chosen the same value.</summary>
    private static Notice StillRaised(string group) => new(
        LogLevel.WarningLevel,
        $"Share group '{group}' has a dead-letter topic, but its {LimitConfig} is {Highest}, so the broker dead-letters a record only "
        + "after that many deliveries. Workers raise the limit when a group has no dead-letter topic. Reset it with "
        + $"{ResetCommand(group)}");

    private static string ResetCommand(string group) => $"`actorbroker groups alter {group} --delete-config {LimitConfig}`";

    private static Notice MayDrop(string group, string reason) => new(
        LogLevel.WarningLevel,
        $"The broker may drop records for share group '{group}' regardless of the failure policy, because {reason}. Each restart or lost "
        + $"connection counts as a delivery of the records in progress. Set the group's {DeadLetterConfig}, or {LimitConfig}={Highest}");

    /// <summary>A message for the log.</summary>
    public sealed record Notice(LogLevel Level, string Text);
}
