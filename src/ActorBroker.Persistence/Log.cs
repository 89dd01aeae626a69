using Microsoft.Extensions.Logging;

namespace ActorBroker.Persistence;

internal static partial class Log
{
    [LoggerMessage(14001, LogLevel.Warning, "Changed the configs of topic '{Topic}' to match the plugin's settings: {Changes}")]
    public static partial void ConfigsChanged(ILogger log, string topic, string changes);

    [LoggerMessage(
        14002, LogLevel.Warning,
        "Topic '{Topic}' has {Replicas} replicas, but replication-factor is {Wanted}. Assuming that a reassignment is in progress, "
        + "because the user lacks Describe on the cluster")]
    public static partial void ExtraReplicas(ILogger log, string topic, string replicas, int wanted);

    [LoggerMessage(
        14003, LogLevel.Warning,
        "Did not change min.insync.replicas of topic '{Topic}' to {Value}, because {Reason}. Set it on the topic or in topic-configs")]
    public static partial void MinInSyncReplicasUnchanged(ILogger log, string topic, string value, string reason);
}
