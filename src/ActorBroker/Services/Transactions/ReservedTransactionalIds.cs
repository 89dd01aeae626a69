using ActorBroker.Protocol;

namespace ActorBroker.Transactions;

/// <summary>The transactional ids of the broker's own producers. No client can take one over or end its transaction.</summary>
internal static class ReservedTransactionalIds
{
    private const string Prefix = "__broker-";

    /// <summary>Returns the id for the records that the broker copies out of a partition.</summary>
    public static string Of(TopicId topic, int partition) => FormattableString.Invariant($"{Prefix}{topic}-{partition}");

    public static bool Contains(string? id) => id is not null && id.StartsWith(Prefix, StringComparison.Ordinal);
}
