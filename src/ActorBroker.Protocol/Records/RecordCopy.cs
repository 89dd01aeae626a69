namespace ActorBroker.Protocol.Records;

/// <summary>One record with its own memory, made by <see cref="RecordView.Copy"/>. It never changes.</summary>
internal sealed class RecordCopy
{
    /// <summary>A record needs at most this many bytes in a batch beside its key, its value and its headers.</summary>
    public const int OverheadBytes = 32;

    private readonly byte[] _bytes;
    private readonly RecordLayout _layout;
    private readonly long _timestampMs;

    internal RecordCopy(byte[] bytes, in RecordLayout layout, Offset offset, long timestampMs)
    {
        _bytes = bytes;
        _layout = layout;
        Offset = offset;
        _timestampMs = timestampMs;
    }

    /// <summary>The offset that the record had in its batch.</summary>
    public Offset Offset { get; }

    /// <summary>The record enlarges a batch without compression by at most this many bytes.</summary>
    public int MaxBytes => _bytes.Length + OverheadBytes;

    public RecordView View => new(_bytes, _layout, Offset, _timestampMs);

    /// <summary>Returns the same record with another offset. Both share their memory.</summary>
    public RecordCopy At(Offset offset) => offset == Offset ? this : new(_bytes, _layout, offset, _timestampMs);

    /// <summary>Makes a record of its parts.</summary>
    public static RecordCopy Of(Offset offset, long timestampMs, OptionalBytes key, OptionalBytes value, ReadOnlySpan<RecordHeader> headers)
    {
        using var builder = new RecordBatchBuilder(new() { BaseOffset = offset });
        builder.Append(timestampMs, key, value, headers);
        using var batch = RecordBatchReader.Open(builder.BuildInPlace().Span, maxDecompressedBytes: 0);
        var records = batch.GetEnumerator();
        records.MoveNext();
        return records.Current.Copy();
    }
}
