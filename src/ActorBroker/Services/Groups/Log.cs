using ActorBroker.Core.Groups;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Groups;

internal static partial class Log
{
    [LoggerMessage(3001, LogLevel.Information, "Group {Group} is {State} in generation {Generation}")]
    public static partial void StateChanged(ILogger log, string group, GroupState state, int generation);

    [LoggerMessage(3005, LogLevel.Information,
        "A client assigns the partitions of group {Group}, because the broker can't use the subscription of client {ClientId}")]
    public static partial void UnusableSubscription(ILogger log, string group, string clientId);
}
