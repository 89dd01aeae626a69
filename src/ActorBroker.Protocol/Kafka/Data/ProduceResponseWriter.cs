namespace ActorBroker.Protocol.Kafka;

/// <summary>
/// Writes a Produce response without an allocation for each topic. The calls are <c>Begin (Topic Partition* EndTopic)* End</c>,
/// as often as the given counts say.
/// </summary>
internal readonly ref struct ProduceResponseWriter(WireWriter wire, short version)
{
    private readonly bool _flexible = version >= 9;

    public void Begin(int topics) => wire.ArrayLength(topics, _flexible);

    /// <param name="name">Versions up to 12 have the name, and later versions the id.</param>
    public void Topic(string name, TopicId id, int partitions)
    {
        if (version <= 12) wire.String(name, _flexible);
        else wire.TopicId(id);
        wire.ArrayLength(partitions, _flexible);
    }

    /// <inheritdoc cref="Topic(string, TopicId, int)"/>
    public void Topic(ReadOnlySpan<byte> nameUtf8, TopicId id, int partitions)
    {
        if (version <= 12) wire.Utf8String(nameUtf8, _flexible);
        else wire.TopicId(id);
        wire.ArrayLength(partitions, _flexible);
    }

    public void Partition(in ProduceResponse.Partition partition) => partition.Write(wire, version);

    public void EndTopic()
    {
        if (_flexible) wire.NoTags();
    }

    public void End(int throttleTimeMs, ReadOnlySpan<NodeEndpoint> nodeEndpoints = default)
    {
        wire.Int32(throttleTimeMs);
        if (_flexible) NodeEndpoint.WriteTags(wire, version >= 10 ? nodeEndpoints : [], version);
    }
}
