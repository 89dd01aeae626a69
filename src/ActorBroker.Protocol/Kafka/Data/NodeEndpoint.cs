namespace ActorBroker.Protocol.Kafka;

/// <summary>The present leader of a partition, for a client that used another broker: a tagged field of Produce and Fetch
/// (KIP-951).</summary>
[KafkaStructure(Flexible = "0+")]
internal readonly partial record struct LeaderIdAndEpoch(BrokerId LeaderId, Epoch LeaderEpoch);

/// <summary>The address of a broker in a <see cref="LeaderIdAndEpoch"/> of the same response (KIP-951).</summary>
[KafkaStructure(Flexible = "0+")]
internal readonly partial record struct NodeEndpoint(BrokerId NodeId, string Host, int Port, string? Rack)
{
    /// <summary>Writes the tagged fields at the end of a Produce or Fetch response: the endpoints have number 0.</summary>
    internal static void WriteTags(WireWriter wire, ReadOnlySpan<NodeEndpoint> endpoints, short version)
    {
        wire.TagCount(endpoints.IsEmpty ? 0 : 1);
        if (endpoints.IsEmpty) return;
        var tag = wire.BeginTag(0);
        wire.ArrayLength(endpoints.Length, flexible: true);
        foreach (var endpoint in endpoints) endpoint.Write(wire, version);
        wire.EndTag(tag);
    }
}
