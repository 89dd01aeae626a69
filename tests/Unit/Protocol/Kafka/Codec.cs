using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Unit.Protocol.Kafka;

/// <summary>A codec without a type parameter, so that one test can run for all codecs.</summary>
internal abstract record Codec(ApiKey Key, string Direction, short Min, short Max, Type Message)
{
    public string Name => $"{Key} {Direction}";

    public IEnumerable<short> Versions => Enumerable.Range(Min, Max - Min + 1).Select(version => (short)version);

    public bool IsFlexible(short version) => ApiVersionTable.IsFlexible(Key, version);

    public abstract object Read(ReadOnlyMemory<byte> body, short version, out int bytesRead);

    public abstract object Read(ReadOnlySpan<byte> body, short version);

    public abstract byte[] Write(object message, short version);

    public object Read(byte[] body, short version) => Read(body.AsMemory(), version, out _);

    public override string ToString() => Name;
}

internal sealed record Codec<T>(ApiKey Key, string Direction, short Min, short Max) : Codec(Key, Direction, Min, Max, typeof(T))
    where T : IWireValue<T>
{
    public override object Read(ReadOnlyMemory<byte> body, short version, out int bytesRead)
    {
        var wire = new WireReader(body);
        var message = T.Read(ref wire, version);
        bytesRead = wire.Position;
        return message;
    }

    public override object Read(ReadOnlySpan<byte> body, short version)
    {
        var wire = new WireReader(body);
        return T.Read(ref wire, version);
    }

    public override byte[] Write(object message, short version)
    {
        using var wire = new WireWriter(16);
        ((T)message).Write(wire, version);
        return wire.WrittenSpan.ToArray();
    }

    public override string ToString() => Name;
}

internal static class Codecs
{
    /// <summary>The request and the response of each declared API.</summary>
    public static readonly Codec[] All =
    [
        .. typeof(IRequest<,>).Assembly.GetTypes().SelectMany(type => type.GetInterfaces())
            .Where(face => face.IsGenericType && face.GetGenericTypeDefinition() == typeof(IRequest<,>))
            .SelectMany(face => (Codec[])typeof(Codecs).GetMethod(nameof(Of))!.MakeGenericMethod(face.GetGenericArguments())
                .Invoke(null, [])!)
            .OrderBy(codec => codec.Key),
    ];

    public static TheoryData<ApiKey> Keys => [.. All.Select(codec => codec.Key).Distinct()];

    public static Codec[] Of<TRequest, TResponse>()
        where TRequest : IRequest<TRequest, TResponse>
        where TResponse : IWireValue<TResponse>
    {
        Assert.True(ApiVersionTable.TryGet(TRequest.Key, out var range));
        // These two codecs also have a version that ApiVersions does not list.
        var last = (short)(range.Max + (TRequest.Key is ApiKey.Fetch or ApiKey.ListOffsets ? 1 : 0));
        return
        [
            new Codec<TRequest>(TRequest.Key, "request", range.Min, last),
            new Codec<TResponse>(TRequest.Key, "response", range.Min, last),
        ];
    }
}
