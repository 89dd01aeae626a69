using System.Buffers.Binary;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Gateway.Remoting;

/// <summary>Answers a Kafka client that has connected to the port for Akka.Remote, so that it can name the mistake to its user.</summary>
internal static class StrayKafkaClient
{
    private const int MinRequestBytes = 10, MaxRequestBytes = 1024;

    /// <param name="size">The first four bytes of the connection. Kafka writes sizes in big-endian order, Akka in little-endian.</param>
    /// <exception cref="WireException">The bytes are not a request of Kafka's protocol either.</exception>
    public static async Task AnswerAsync(Stream input, Stream output, byte[] size, CancellationToken cancellation)
    {
        var length = BinaryPrimitives.ReadInt32BigEndian(size);
        if (length is < MinRequestBytes or > MaxRequestBytes) return;
        var request = new byte[length];
        await input.ReadExactlyAsync(request, cancellation).ConfigureAwait(false);
        await output.WriteAsync(ResponseTo(request), cancellation).ConfigureAwait(false);
    }

    private static byte[] ResponseTo(byte[] request)
    {
        var reader = new WireReader(request.AsSpan());
        var header = RequestHeader.Read(ref reader);
        if (header.Key != ApiKey.ApiVersions || !ApiVersionTable.Serves(header.Key, header.Version)) return [];
        using var wire = new WireWriter();
        var frame = wire.BeginFrame();
        wire.Int32(header.CorrelationId);
        new ApiVersionsResponse { ErrorCode = ErrorCode.MismatchedEndpointType }.Write(wire, header.Version);
        wire.EndFrame(frame);
        return wire.WrittenSpan.ToArray();
    }
}
