namespace ActorBroker.Protocol.Kafka;

/// <summary>A topic in Produce and Fetch has its name up to v12, or its id from v13 on (KIP-516), and then its partitions.</summary>
internal static class TopicCodec
{
    public static (string Name, TopicId Id, T[] Partitions) Read<T>(ref WireReader wire, short version, bool flexible)
        where T : IWireValue<T>
    {
        var (name, id) = version <= 12 ? (wire.String(flexible), TopicId.None) : ("", wire.TopicId());
        var partitions = wire.Array<T>(flexible, version);
        if (flexible) wire.SkipTags();
        return (name, id, partitions);
    }

    public static void Write<T>(WireWriter wire, short version, bool flexible, string name, TopicId id, T[] partitions)
        where T : IWireValue<T>
    {
        if (version <= 12) wire.String(name, flexible);
        else wire.TopicId(id);
        wire.Array(partitions, flexible, version);
        if (flexible) wire.NoTags();
    }
}
