using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.MetadataSync;

internal static partial class Log
{
    [LoggerMessage(8001, LogLevel.Debug, "Metadata version {Version} with {Topics} topics is published")]
    public static partial void Published(ILogger log, long version, int topics);

    [LoggerMessage(8002, LogLevel.Information, "Changes after metadata version {Version} were lost; this broker requests them again")]
    public static partial void HasGap(ILogger log, long version);

    [LoggerMessage(8003, LogLevel.Warning,
        "Broker {Broker} was paused or cut off for more than {Limit}: it serves no partition until the controller answers")]
    public static partial void LeaseEnded(ILogger log, BrokerId broker, TimeSpan limit);

    [LoggerMessage(8004, LogLevel.Information, "Broker {Broker} may serve its partitions, at metadata version {Version}")]
    public static partial void LeaseBegins(ILogger log, BrokerId broker, long version);

    [LoggerMessage(8005, LogLevel.Information,
        "This broker has become leader of {Leaders} partitions and follower of {Followers}; one of them is {Partition}")]
    public static partial void RolesTaken(ILogger log, int leaders, int followers, TopicPartition? partition);

    [LoggerMessage(8006, LogLevel.Information, "{Left} of {Count} partitions are still being opened or changed")]
    public static partial void Progress(ILogger log, int left, int count);

    [LoggerMessage(8007, LogLevel.Warning,
        "{Count} replicas on this broker do not answer; one is {Partition}. Those that should lead have no leader until they "
        + "answer. The disk hangs, or the log takes long to open")]
    public static partial void Stuck(ILogger log, int count, TopicPartition partition);

    [LoggerMessage(8008, LogLevel.Information, "{Count} replicas on this broker answer again; one is {Partition}")]
    public static partial void NoLongerStuck(ILogger log, int count, TopicPartition partition);

    [LoggerMessage(8090, LogLevel.Warning,
        "Clock skew: the clock of broker {Broker} is {Seconds} s {Direction} the cluster's. Check time synchronization (NTP)")]
    public static partial void ClockSkew(ILogger log, BrokerId broker, long seconds, string direction);
}
