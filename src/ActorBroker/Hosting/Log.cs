using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Hosting;

internal static partial class Log
{
    [LoggerMessage(5001, LogLevel.Warning, "Configuration: {Warning}")]
    public static partial void ConfigWarning(ILogger log, string warning);

    [LoggerMessage(5002, LogLevel.Information, "Broker {Broker} of cluster {Cluster} is ready on {Address} after {ElapsedMs} ms")]
    public static partial void Ready(ILogger log, Protocol.BrokerId broker, string cluster, string address, long elapsedMs);

    [LoggerMessage(5003, LogLevel.Information, "Broker {Broker} is shutting down")]
    public static partial void Stopping(ILogger log, Protocol.BrokerId broker);

    [LoggerMessage(5004, LogLevel.Information, "Broker {Broker} has stopped")]
    public static partial void Stopped(ILogger log, Protocol.BrokerId broker);

    [LoggerMessage(5005, LogLevel.Critical, "{Part} has failed; shutting down the broker")]
    public static partial void PartFailed(ILogger log, ActorPath part);

    [LoggerMessage(5006, LogLevel.Warning,
        "Timed out waiting for replicas to close their logs. The logs will be recovered on the next startup")]
    public static partial void ReplicasStayOpen(ILogger log);

    [LoggerMessage(5008, LogLevel.Warning, "Another process is registered as broker {Broker}. Waiting up to {Timeout} for it to exit")]
    public static partial void WaitsForOtherProcess(ILogger log, Protocol.BrokerId broker, TimeSpan timeout);

    [LoggerMessage(5009, LogLevel.Information, "Broker {Broker} still leads {Partitions} partition(s) that other brokers could take over")]
    public static partial void StillLeads(ILogger log, Protocol.BrokerId broker, int partitions);

    [LoggerMessage(5011, LogLevel.Warning, "Broker {Broker} is rejoining the cluster with a new actor system because {Reason}")]
    public static partial void Rejoins(ILogger log, Protocol.BrokerId broker, string reason);

    [LoggerMessage(5090, LogLevel.Critical, "Broker {Broker} can't rejoin the cluster; shutting down")]
    public static partial void RejoinFailed(ILogger log, Exception cause, Protocol.BrokerId broker);

    [LoggerMessage(5091, LogLevel.Error, "Broker {Broker} can't rejoin the cluster yet: {Reason}")]
    public static partial void RejoinWaits(ILogger log, Protocol.BrokerId broker, string reason);

    [LoggerMessage(5092, LogLevel.Warning,
        "Host name '{Host}' does not resolve to an address of this machine; retrying. If this persists, check DNS and the settings "
        + "listeners and akka.remote.dot-netty.tcp.hostname")]
    public static partial void WaitsForDns(ILogger log, string host);

    [LoggerMessage(5012, LogLevel.Error,
        "Broker {Broker} will not vote in the metadata quorum because its copy of the journal may be in a data directory that has failed")]
    public static partial void VoterNotStarted(ILogger log, Protocol.BrokerId broker);

    [LoggerMessage(5010, LogLevel.Warning, "Broker {Broker} is shutting down while still leading partitions: {Reason}")]
    public static partial void StopsAsLeader(ILogger log, Protocol.BrokerId broker, string reason);

    [LoggerMessage(5013, LogLevel.Warning,
        "No users are configured for listener {Listener}. Set sasl.users.NAME=PASSWORD to add the first user, or create users through "
        + "another listener")]
    public static partial void NoUsers(ILogger log, string listener);
}
