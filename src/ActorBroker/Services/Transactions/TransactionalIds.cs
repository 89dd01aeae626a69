using ActorBroker.Protocol;

namespace ActorBroker.Transactions;

/// <summary>Keeps the transactional ids of the broker's own producers apart from those of clients.</summary>
internal static class TransactionalIds
{
    private const string BrokerPrefix = "__broker-";

    /// <summary>Returns the id for the records that the broker copies out of a partition.</summary>
    public static string ForBroker(TopicId topic, int partition) => FormattableString.Invariant($"{BrokerPrefix}{topic}-{partition}");

    /// <summary>False for the empty id, which Kafka rejects too, and for the broker's ids.</summary>
    public static bool IsForClients(string id) => id.Length > 0 && !IsForBroker(id);

    public static bool IsForBroker(string? id) => id is not null && id.StartsWith(BrokerPrefix, StringComparison.Ordinal);
}
