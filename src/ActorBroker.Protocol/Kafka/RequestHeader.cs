using System.Text;

namespace ActorBroker.Protocol.Kafka;

/// <summary>
/// The header of a request: v1, or v2 before a flexible body. v2 adds tagged fields, but the client id still has a 16-bit length.
/// </summary>
/// <remarks>
/// The client id is not copied from the frame, because most requests of a connection have the same one.
/// </remarks>
internal readonly ref struct RequestHeader
{
    private readonly bool _hasClientId;

    private RequestHeader(ApiKey key, short version, int correlationId, ReadOnlySpan<byte> clientId, bool hasClientId)
    {
        Key = key;
        Version = version;
        CorrelationId = correlationId;
        ClientIdUtf8 = clientId;
        _hasClientId = hasClientId;
    }

    /// <summary>The key may be that of an unsupported API.</summary>
    public ApiKey Key { get; }

    public short Version { get; }

    public int CorrelationId { get; }

    /// <summary>The span is empty if the client id is null.</summary>
    public ReadOnlySpan<byte> ClientIdUtf8 { get; }

    /// <summary>The client id; each call allocates a string.</summary>
    public string? ClientId => _hasClientId ? Encoding.UTF8.GetString(ClientIdUtf8) : null;

    /// <summary>Reads the header of any request, also of an unsupported API or version, so that the broker can log it.</summary>
    /// <exception cref="WireException">The bytes are not a header.</exception>
    public static RequestHeader Read(ref WireReader wire)
    {
        var key = (ApiKey)wire.Int16();
        var version = wire.Int16();
        var correlationId = wire.Int32();
        var clientId = wire.NullableUtf8String(flexible: false, out var isNull);
        if (ApiVersionTable.IsFlexible(key, version)) wire.SkipTags();
        return new RequestHeader(key, version, correlationId, clientId, !isNull);
    }

    public static void Write(WireWriter wire, ApiKey key, short version, int correlationId, string? clientId)
    {
        wire.Int16((short)key);
        wire.Int16(version);
        wire.Int32(correlationId);
        wire.NullableString(clientId, flexible: false);
        if (ApiVersionTable.IsFlexible(key, version)) wire.NoTags();
    }
}
