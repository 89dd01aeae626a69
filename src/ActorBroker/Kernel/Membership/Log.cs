using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Membership;

internal static partial class Log
{
    [LoggerMessage(4011, LogLevel.Information, "Broker {Broker} is bootstrapping the Akka cluster")]
    public static partial void FoundsCluster(ILogger log, BrokerId broker);
}
