namespace ActorBroker.Protocol.Partitioning;

/// <summary>
/// Java's <c>String.hashCode</c>, which selects a group's partition of <c>__consumer_offsets</c> and a transactional id's
/// partition of <c>__transaction_state</c>.
/// </summary>
internal static class JavaStringHash
{
    /// <summary>Hashes the UTF-16 units of the text, modulo 2^32.</summary>
    public static int Of(string text)
    {
        var hash = 0;
        foreach (var unit in text) hash = unchecked((31 * hash) + unit);
        return hash;
    }

    /// <summary>The partition of a group or transactional id.</summary>
    public static int PartitionOf(string text, int partitions)
    {
        // Kafka's Utils.abs returns the absolute value, and 0 for int.MinValue. For record keys Kafka clears the sign bit instead.
        var hash = Of(text);
        return hash == int.MinValue ? 0 : Math.Abs(hash) % partitions;
    }
}
