namespace ActorBroker.Protocol.Records.Compression;

/// <summary>Receives decompressed records in pieces. A <see cref="PooledBuffer"/> keeps them, and a check of the records forgets
/// them.</summary>
internal interface IRecordSink
{
    /// <summary>The largest number of bytes that the sink accepts in all.</summary>
    int MaxBytes { get; }

    /// <summary>The number of bytes that the sink has received.</summary>
    int Length { get; }

    /// <summary>Returns room for the next bytes: at least <paramref name="sizeHint"/>, and at least one.</summary>
    /// <exception cref="RecordFormatException">So many bytes would exceed <see cref="MaxBytes"/>.</exception>
    Span<byte> GetSpan(int sizeHint = 0);

    /// <summary>Receives the first bytes of the room that <see cref="GetSpan"/> has returned.</summary>
    /// <exception cref="RecordFormatException">The sink checks the records, and they are malformed.</exception>
    void Advance(int count);

    /// <summary>Receives bytes that are in another place already.</summary>
    /// <exception cref="RecordFormatException">The bytes exceed <see cref="MaxBytes"/>, or the records are malformed.</exception>
    void Write(ReadOnlySpan<byte> bytes);
}

internal static class RecordSinks
{
    public static RecordFormatException TooLarge(this IRecordSink sink) =>
        new(ErrorCode.MessageTooLarge, $"The uncompressed records exceed {sink.MaxBytes} bytes");
}
