namespace ActorBroker.Protocol.Records;

/// <summary>One record, valid until its <see cref="RecordBatchReader"/> is disposed.</summary>
internal readonly ref struct RecordView
{
    private readonly ReadOnlySpan<byte> _records;
    private readonly RecordLayout _layout;

    internal RecordView(ReadOnlySpan<byte> records, scoped in RecordLayout layout, scoped in RecordBatchHeader batch)
    {
        _records = records;
        _layout = layout;
        Offset = batch.BaseOffset + layout.OffsetDelta;
        TimestampMs = batch.Attributes.TimestampType == TimestampType.LogAppendTime
            ? batch.MaxTimestampMs
            : unchecked(batch.BaseTimestampMs + layout.TimestampDeltaMs);
    }

    internal RecordView(ReadOnlySpan<byte> records, scoped in RecordLayout layout, Offset offset, long timestampMs)
    {
        _records = records;
        _layout = layout;
        Offset = offset;
        TimestampMs = timestampMs;
    }

    public Offset Offset { get; }

    /// <summary>The time in milliseconds since 1970. It is the batch's time if the topic has the broker's timestamps.</summary>
    public long TimestampMs { get; }

    /// <summary><see cref="TimestampMs"/>, limited to the years 1 to 9999, because a producer can send any number.</summary>
    public DateTimeOffset Timestamp => TimeOf(TimestampMs);

    /// <inheritdoc cref="Timestamp"/>
    public static DateTimeOffset TimeOf(long timestampMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(timestampMs, -62_135_596_800_000, 253_402_300_799_999));

    public int OffsetDelta => _layout.OffsetDelta;

    public bool HasKey => _layout.KeyLength >= 0;

    /// <summary>The span is empty if the record has no key.</summary>
    public ReadOnlySpan<byte> Key => HasKey ? _records.Slice(_layout.KeyAt, _layout.KeyLength) : default;

    /// <summary>A record without a value is a tombstone.</summary>
    public bool HasValue => _layout.ValueLength >= 0;

    /// <summary>The span is empty if the record has no value.</summary>
    public ReadOnlySpan<byte> Value => HasValue ? _records.Slice(_layout.ValueAt, _layout.ValueLength) : default;

    public int HeaderCount => _layout.HeaderCount;

    /// <summary>The bytes of key, value and headers.</summary>
    public int Length => Key.Length + Value.Length + HeaderBytes.Length;

    internal long TimestampDeltaMs => _layout.TimestampDeltaMs;

    internal ReadOnlySpan<byte> HeaderBytes => _records[_layout.HeadersAt.._layout.End];

    /// <summary>The headers, in order; a key may occur more than once.</summary>
    public RecordHeaders Headers => new(HeaderBytes, _layout.HeaderCount);

    /// <summary>Copies the record, so that it outlives its batch.</summary>
    public RecordCopy Copy()
    {
        var start = _layout.KeyAt;
        var moved =
            _layout with { KeyAt = 0, ValueAt = _layout.ValueAt - start, HeadersAt = _layout.HeadersAt - start, End = _layout.End - start };
        return new(_records[start.._layout.End].ToArray(), moved, Offset, TimestampMs);
    }
}
