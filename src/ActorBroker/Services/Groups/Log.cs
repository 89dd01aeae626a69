using ActorBroker.Core.Groups;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Groups;

internal static partial class Log
{
    [LoggerMessage(3001, LogLevel.Information, "Group {Group} is {State} in generation {Generation}")]
    public static partial void StateChanged(ILogger log, string group, GroupState state, int generation);

    [LoggerMessage(3005, LogLevel.Information,
        "Using client-side assignment for group {Group} because the broker can't use the subscription from client {ClientId}")]
    public static partial void UnusableSubscription(ILogger log, string group, string clientId);
}
