namespace ActorBroker.Protocol.Kafka;

/// <summary>
/// Reads a Produce request directly from the frame, without an allocation:
/// <code>
/// var produce = new ProduceRequestReader(wire, version);
/// while (produce.NextTopic())
///     while (produce.NextPartition()) ... produce.Records ...
/// </code>
/// </summary>
/// <remarks>
/// Each call reads only the next fields. A caller that must detect a malformed request before it handles the first partition
/// calls <see cref="CountPartitions"/>, which reads to the end.
/// </remarks>
internal ref struct ProduceRequestReader
{
    private readonly short _version;
    private readonly bool _flexible;
    private WireReader _wire;
    private int _topicsLeft;
    private int _partitionsLeft;
    private bool _inTopic;
    private bool _ended;
    private bool _asOwner;

    /// <param name="wire">The reader stands at the start of the request's body.</param>
    /// <exception cref="WireException">The bytes are not a Produce request of this version. All methods may throw it.</exception>
    public ProduceRequestReader(WireReader wire, short version)
    {
        _wire = wire;
        _version = version;
        _flexible = version >= 9;
        TransactionalId = _wire.NullableString(_flexible);
        Acks = _wire.Int16();
        TimeoutMs = _wire.Int32();
        _topicsLeft = TopicCount = _wire.ArrayLength(_flexible);
    }

    public string? TransactionalId { get; }

    public short Acks { get; }

    public int TimeoutMs { get; }

    public int TopicCount { get; }

    /// <summary>The topic's name up to v12; empty from v13 on.</summary>
    public ReadOnlySpan<byte> TopicNameUtf8 { get; private set; }

    /// <summary>The position of <see cref="TopicNameUtf8"/> in the frame.</summary>
    public ByteRange TopicName { get; private set; }

    /// <summary>The topic's id from v13 on.</summary>
    public TopicId TopicId { get; private set; }

    /// <summary>The number of partitions of the topic in the request.</summary>
    public int PartitionCount { get; private set; }

    public int PartitionIndex { get; private set; }

    /// <summary>The position of the partition's record batches in the frame, or null if the client sent none.</summary>
    public ByteRange? Records { get; private set; }

    /// <summary>The number of all remaining partitions. Reads to the end without changing the position.</summary>
    /// <param name="asOwner">The value of <see cref="ProduceRequest.AsOwner"/>, which is at the end of the request.</param>
    public readonly int CountPartitions(out bool asOwner)
    {
        var walk = this;
        var count = 0;
        do
        {
            while (walk.NextPartition()) count++;
        }
        while (walk.NextTopic());
        asOwner = walk._asOwner;
        return count;
    }

    /// <summary>Moves to the next topic, and skips remaining partitions.</summary>
    public bool NextTopic()
    {
        while (NextPartition())
        {
        }

        EndTopic();
        if (_topicsLeft == 0)
        {
            if (_flexible && !_ended) _asOwner = ProduceRequest.ReadAsOwner(ref _wire);
            _ended = true;
            return false;
        }

        _topicsLeft--;
        _inTopic = true;
        if (_version <= 12)
        {
            TopicNameUtf8 = _wire.Utf8String(_flexible);
            TopicName = new ByteRange(_wire.Position - TopicNameUtf8.Length, TopicNameUtf8.Length);
        }
        else
        {
            TopicId = _wire.TopicId();
        }

        _partitionsLeft = PartitionCount = _wire.ArrayLength(_flexible);
        return true;
    }

    /// <summary>Moves to the topic's next partition.</summary>
    public bool NextPartition()
    {
        if (_partitionsLeft == 0) return false;
        _partitionsLeft--;
        PartitionIndex = _wire.Int32();
        Records = _wire.Range(_flexible);
        if (_flexible) _wire.SkipTags();
        return true;
    }

    private void EndTopic()
    {
        if (_inTopic && _flexible) _wire.SkipTags();
        _inTopic = false;
    }
}
