using System.Collections.Immutable;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Security.Acls;

/// <summary>The table of the rights that each API needs. They are those of Kafka's documentation.</summary>
internal static class ApiRights
{
    public static readonly ImmutableArray<IApiRule> All =
        [.. TopicRules.All.Concat(GroupRules.All).Concat(ShareRules.All).Concat(TransactionRules.All).Concat(ClusterRules.All).OrderBy(static rule => rule.Key)];

    private static readonly IApiRule?[] ByKey = Index();

    /// <exception cref="InvalidOperationException">The table lacks the API. Without a rule, no request is served.</exception>
    public static ApiRule<TRequest, TResponse> Of<TRequest, TResponse>()
        where TRequest : class, IRequest<TRequest, TResponse>
        where TResponse : class, IWireValue<TResponse>
        => ByKey[(int)TRequest.Key] as ApiRule<TRequest, TResponse>
            ?? throw new InvalidOperationException($"The table of rights lacks {TRequest.Key}.");

    private static IApiRule?[] Index()
    {
        var byKey = new IApiRule?[(int)ApiVersionTable.All[^1].Key + 1];
        foreach (var rule in All) byKey[(int)rule.Key] = rule;
        return byKey;
    }
}
