using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Replicas;
using ActorBroker.Protocol;

namespace ActorBroker.Replicas;

/// <summary>A broker's quotas for throttled replicas (KIP-73) and for logs that move (KIP-113), from its dynamic configs.</summary>
internal sealed class ReplicationQuotas(BrokerId broker, BrokerSettings settings)
{
    /// <summary>Limits the bytes that followers fetch from this broker (<c>leader.replication.throttled.rate</c>).</summary>
    public RateQuota Leader { get; } = new();

    /// <summary>Limits the bytes that this broker fetches (<c>follower.replication.throttled.rate</c>).</summary>
    public RateQuota Follower { get; } = new();

    /// <summary>Limits the bytes that move between this broker's data directories
    /// (<c>replica.alter.log.dirs.io.max.bytes.per.second</c>).</summary>
    public RateQuota Moves { get; } = new();

    public void Update(MetadataImage image)
    {
        Moves.PerSecond = BrokerConfigs.ReplicaAlterLogDirsIoMaxBytesPerSecond.Of(image, broker, settings);
        Leader.PerSecond = BrokerConfigs.LeaderReplicationThrottledRate.Of(image, broker, settings);
        Follower.PerSecond = BrokerConfigs.FollowerReplicationThrottledRate.Of(image, broker, settings);
    }
}

/// <summary>The quotas that apply to a replica while it is not in sync.</summary>
[Flags]
internal enum ReplicaThrottle
{
    None = 0,
    Leader = 1,
    Follower = 2,
}
