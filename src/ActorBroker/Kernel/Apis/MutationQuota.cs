using ActorBroker.Core.Controller;
using ActorBroker.Protocol;

namespace ActorBroker.Apis;

/// <summary>The quota for partitions that clients create and delete (KIP-599).</summary>
internal static class MutationQuota
{
    private static readonly ApiResult Exceeded = new(
        ErrorCode.ThrottlingQuotaExceeded, "The controller_mutation_rate quota was exceeded. Retry after the throttle time.");

    /// <param name="strictFrom">The first version of the API in which the client understands the refusal. Older clients are only
    /// throttled.</param>
    public static ApiResult CountMutations(this RequestContext context, int partitions, short strictFrom)
    {
        if (context.Quotas is not { } quotas) return ApiResult.Ok;
        var isCounted = quotas.TryMutate(partitions, context.Version >= strictFrom, out var wait);
        context.ThrottleFor(wait);
        return isCounted ? ApiResult.Ok : Exceeded;
    }
}
