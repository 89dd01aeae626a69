using ActorBroker.Hosting;
using ActorBroker.Kafka;

namespace ActorBroker.Logs.Handlers;

/// <summary>Creates the handlers of the APIs about data directories.</summary>
internal static class LogApis
{
    public static IApiHandler[] All(BrokerParts parts) =>
    [
        new AlterReplicaLogDirsHandler(parts.Directories, parts.Metadata),
        new DescribeLogDirsHandler(parts.Directories, parts.Waiting, parts.Metadata),
        new VerifyLogHandler(parts.Directories, parts.Replicas, parts.Disks, parts.Environment.ClientTime),
    ];
}
