using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.MetadataSync;

internal static partial class Log
{
    [LoggerMessage(8001, LogLevel.Debug, "Published metadata version {Version} with {Topics} topic(s)")]
    public static partial void Published(ILogger log, long version, int topics);

    [LoggerMessage(8002, LogLevel.Information, "Missed the changes after metadata version {Version}; requesting them again")]
    public static partial void HasGap(ILogger log, long version);

    [LoggerMessage(8003, LogLevel.Warning,
        "Broker {Broker} was paused or disconnected for more than {Limit}; it will not serve partitions until the controller responds")]
    public static partial void LeaseEnded(ILogger log, BrokerId broker, TimeSpan limit);

    [LoggerMessage(8004, LogLevel.Information, "Broker {Broker} can now serve its partitions (metadata version {Version})")]
    public static partial void LeaseBegins(ILogger log, BrokerId broker, long version);

    [LoggerMessage(8005, LogLevel.Information,
        "This broker became leader for {Leaders} partition(s) and follower for {Followers}, including {Partition}")]
    public static partial void RolesTaken(ILogger log, int leaders, int followers, TopicPartition? partition);

    [LoggerMessage(8006, LogLevel.Information, "{Left} of {Count} partitions are still being opened or updated")]
    public static partial void Progress(ILogger log, int left, int count);

    [LoggerMessage(8007, LogLevel.Warning,
        "{Count} replica(s) on this broker are not responding, including {Partition}. Partitions that they should lead are unavailable "
        + "until they respond. The disk may be hung, or a log may be slow to open")]
    public static partial void Stuck(ILogger log, int count, TopicPartition partition);

    [LoggerMessage(8008, LogLevel.Information, "{Count} replica(s) on this broker are responding again, including {Partition}")]
    public static partial void NoLongerStuck(ILogger log, int count, TopicPartition partition);

    [LoggerMessage(8090, LogLevel.Warning,
        "Clock skew: the clock on broker {Broker} is {Seconds} s {Direction} the rest of the cluster. Check time synchronization (NTP)")]
    public static partial void ClockSkew(ILogger log, BrokerId broker, long seconds, string direction);
}
