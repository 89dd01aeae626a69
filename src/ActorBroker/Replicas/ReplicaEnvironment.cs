using ActorBroker.Hosting;
using ActorBroker.Journal;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Replicas;

/// <summary>What all replicas of a broker use.</summary>
internal sealed record ReplicaEnvironment(
    BrokerId Broker, LocalReplicas Replicas, IDataDirectories Logs, DiskQueues Disks, TimeProvider Time, ILogger Log)
{
    /// <summary><see cref="Fetching.ReplicaFetchers"/>.</summary>
    public IActorRef Fetchers { get; init; } = ActorRefs.Nobody;

    /// <summary><see cref="AlterPartitionManager"/>.</summary>
    public IActorRef AlterPartition { get; init; } = ActorRefs.Nobody;

    /// <summary><see cref="Transactions.TransactionCoordinators"/>, which also finds those of other brokers.</summary>
    public IActorRef Transactions { get; init; } = ActorRefs.Nobody;

    /// <summary><see cref="OfflineReplicas"/>.</summary>
    public IActorRef Offline { get; init; } = ActorRefs.Nobody;

    /// <summary>Null: nothing is throttled.</summary>
    public ReplicationQuotas? Quotas { get; init; }

    /// <summary>Whether a broker is registered and not fenced. Others can't be in sync.</summary>
    public Func<BrokerId, bool> IsActive { get; init; } = static _ => true;

    /// <summary>Whether a broker has stopped sending fetches.</summary>
    public Func<BrokerId, bool> IsSilent { get; } = Replicas.Followers.IsSilent;

    /// <summary>Racks of the active brokers, if consumers read from the nearest replica (<c>replica.selector.class</c>); null:
    /// they read from the leader.</summary>
    public Func<BrokerId, string?>? RackOf { get; init; }

    /// <summary>Limits the files that fetches keep open.</summary>
    public FileHandles Handles { get; init; } = FileHandles.OfProcess;

    public RepeatedEvent ShortOfHandles { get; } = new(Time);

    /// <summary><c>replica.lag.time.max.ms</c>.</summary>
    public TimeSpan MaxLag { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Time since some start, the same for all replicas.</summary>
    public TimeSpan Now => Time.GetElapsedTime(0);

    public long NowMs => Time.GetUtcNow().ToUnixTimeMilliseconds();
}

/// <summary>The data directories, as replicas use them. Calls may block, and run on <c>log-dispatcher</c>.</summary>
internal interface IDataDirectories
{
    /// <summary>Opens the log of a partition, or creates it in the data directory with the fewest partitions.</summary>
    /// <exception cref="LogStorageException">The disk has failed.</exception>
    PartitionLog Open(TopicPartition partition, TopicId topic, LogConfig config);

    /// <summary>The data directory of the partition; empty: it has none yet, or there is only one. Does not block.</summary>
    string DirectoryOf(TopicPartition partition) => "";

    /// <summary>Knows whether the data directory of the partition is full; null: the partition has none yet. Does not block.</summary>
    DiskReserve? ReserveOf(TopicPartition partition) => null;

    /// <summary>Returns whether the whole data directory of the partition has failed. No log in it can be used until the broker
    /// restarts.</summary>
    /// <param name="cause">A failure that may come from the directory.</param>
    bool IsOffline(TopicPartition partition, Exception cause) => false;

    /// <summary>Deletes the partition's folder, if there is one. Its log must be closed.</summary>
    void Delete(TopicPartition partition, TopicId topic);
}

/// <summary>A nearly complete copy of a log in another data directory.</summary>
internal interface ILogMove
{
    PartitionLog Log { get; }

    /// <summary>Closes the log, copies the rest, and makes the copy the partition's folder. The caller must own the log, and open it again
    /// if it is closed. May block.</summary>
    /// <returns>False: the copy lags behind again, or was given up. The log is still open.</returns>
    /// <exception cref="LogStorageException">The partition may have either folder.</exception>
    bool Switch();
}
