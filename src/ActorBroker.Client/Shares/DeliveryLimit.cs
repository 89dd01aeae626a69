using System.Globalization;
using ActorBroker.Protocol.Kafka;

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
    /// <returns>A warning if the broker may still drop records, otherwise null.</returns>
    /// <exception cref="Exception">A retriable error, for example because no broker responds.</exception>
    public static async Task<string?> RaiseAsync(AdminClient admin, string group, CancellationToken cancellation)
    {
        try
        {
            var configs = await admin.DescribeConfigsAsync(ConfigResourceType.Group, group, cancellation).ConfigureAwait(false);
            if (configs.GetValueOrDefault(DeadLetterConfig)?.Value is { Length: > 0 }) return null;
            var limit = configs.GetValueOrDefault(LimitConfig);
            if (limit?.Value == Highest) return null;
            if (limit?.Source == ConfigSource.GroupConfig) return Warning(group, $"it has {LimitConfig}={limit.Value}");
            await admin.AlterConfigsAsync(ConfigResourceType.Group, group, new() { [LimitConfig] = Highest }, cancellation)
                .ConfigureAwait(false);
            return null;
        }
        catch (KafkaException e) when (!e.IsRetriable)
        {
            return Warning(group, $"its {LimitConfig} could not be checked or raised ({e.Message})");
        }
    }

    private static string Warning(string group, string reason) =>
        $"The broker may drop records of share group '{group}' regardless of the failure policy, because {reason}. Each restart or lost "
        + $"connection counts as a delivery of the records in progress. Set the group's {DeadLetterConfig}, or {LimitConfig}={Highest}";
}
