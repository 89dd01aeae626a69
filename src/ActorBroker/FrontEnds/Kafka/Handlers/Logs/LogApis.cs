using ActorBroker.Apis;
using ActorBroker.Modules;
using ActorBroker.Scheduling;

namespace ActorBroker.Kafka.Handlers.Logs;

/// <summary>Creates the handlers of the APIs about data directories.</summary>
internal static class LogApis
{
    public static IApiHandler[] All(BrokerParts parts, WaitingRecords waiting) =>
    [
        new AlterReplicaLogDirsHandler(parts.Directories, parts.Metadata),
        new DescribeLogDirsHandler(parts.Directories, waiting, parts.Metadata),
        new VerifyLogHandler(parts.Directories, parts.Replicas, parts.Disks, parts.Environment.ClientTime),
    ];
}
