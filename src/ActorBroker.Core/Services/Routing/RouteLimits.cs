using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Routing;

/// <summary>Limits the queues, exchanges and bindings of one user, and the size of their declarations.</summary>
internal static class RouteLimits
{
    /// <param name="count">The number of such objects that the user would have.</param>
    /// <param name="length">The characters in the arguments of the declaration.</param>
    public static ApiResult Check(string what, int count, BrokerKey<int> limit, int length, BrokerSettings settings) =>
        limit.Of(settings) is var most && count > most
            ? new(ErrorCode.PolicyViolation, $"A user can have at most {most} {what}. Delete some, or raise {limit.Name}.")
        : BrokerConfigs.MaxDeclarationLength.Of(settings) is var longest && length > longest
            ? new(
                ErrorCode.PolicyViolation,
                $"The arguments are {length} characters long, which exceeds {BrokerConfigs.MaxDeclarationLength.Name} ({longest}).")
        : ApiResult.Ok;
}
