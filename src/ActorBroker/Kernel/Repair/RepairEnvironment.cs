using ActorBroker.Core.Configs;
using ActorBroker.Journal.Files;
using ActorBroker.Logs;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Replicas;
using ActorBroker.Replicas.Fetching;
using ActorBroker.Threads;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Repair;

/// <summary>What the scrubbers and the repairer of a broker use.</summary>
/// <param name="Listener">The name of the listener at which other brokers serve fetches.</param>
internal sealed record RepairEnvironment(
    BrokerId Broker, BrokerSettings Settings, DataDirectories Directories, ILogFileSystem Files, DiskQueues Disks, LocalReplicas Replicas,
    MetadataCache Metadata, IFetchSources Connections, string Listener, RepairMetrics Counts, TimeProvider Time, ILogger Log)
{
    public TimeSpan Now => Time.MonotonicNow();

    public long NowMs => Time.GetUtcNow().ToUnixTimeMilliseconds();
}
