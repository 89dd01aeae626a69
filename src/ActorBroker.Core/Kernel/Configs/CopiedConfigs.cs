using ActorBroker.Protocol.Kafka;
using static ActorBroker.Core.Configs.TopicConfigs;

namespace ActorBroker.Core.Configs;

/// <summary>Decides which of a topic's effective configs a copy of the topic sets.</summary>
internal static class CopiedConfigs
{
    /// <summary>These configs decide which records a topic accepts and keeps. They are set even if the source has the built-in default,
    /// because the target cluster may have another one.</summary>
    private static readonly string[] AlwaysSet =
    [
        CleanupPolicy, CompressionType, DeleteRetentionMs, MaxCompactionLagMs, MaxMessageBytes, MinCompactionLagMs, RetentionBytes,
        RetentionMs, UncleanLeaderElectionEnable, MessageTimestampType,
    ];

    /// <param name="config">A config of the source, as DescribeConfigs returns it.</param>
    public static bool Include(DescribeConfigsResponse.Config config) => Include(config.Name, config.ConfigSource);

    /// <param name="source">Where the effective value comes from.</param>
    public static bool Include(string key, ConfigSource source) =>
        !IsLocal(key) && (source is not ConfigSource.DefaultConfig || AlwaysSet.Contains(key));

    /// <summary>True for the configs that name a cluster's own brokers, and last only as long as a reassignment.</summary>
    public static bool IsLocal(string key) => key is ThrottledReplicas.OfLeaders or ThrottledReplicas.OfFollowers;
}
