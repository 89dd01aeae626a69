namespace ActorBroker.Protocol.Records;

/// <summary>Nullable bytes for record keys and values. A null array converts to null, and an empty span to an empty value.</summary>
public readonly ref struct OptionalBytes
{
    private OptionalBytes(ReadOnlySpan<byte> bytes)
    {
        Span = bytes;
        HasValue = true;
    }

    public static OptionalBytes Null => default;

    public bool HasValue { get; }

    /// <summary>The bytes, or an empty span if the value is null.</summary>
    public ReadOnlySpan<byte> Span { get; }

    public static implicit operator OptionalBytes(byte[]? bytes) => FromArray(bytes);

    public static implicit operator OptionalBytes(ReadOnlySpan<byte> bytes) => FromSpan(bytes);

    public static OptionalBytes FromArray(byte[]? bytes) => bytes is null ? default : new(bytes);

    public static OptionalBytes FromSpan(ReadOnlySpan<byte> bytes) => new(bytes);
}
