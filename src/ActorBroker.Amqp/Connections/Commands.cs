using ActorBroker.Amqp.Wire;
using ActorBroker.Protocol.Kafka;
using Akka.Event;
using static ActorBroker.Amqp.Wire.Method;

namespace ActorBroker.Amqp.Connections;

/// <summary>The commands for one channel from one read of the socket, as <see cref="ChannelInbox"/> has joined them. The channel's actor
/// decodes them, so the channels of a connection work in parallel.</summary>
internal sealed class Commands(WireWriter bytes) : IDisposable, IDeadLetterSuppression
{
    private const int OverheadBytes = 128;

    private int _position;

    /// <summary>The batch counts as this many bytes of the connection's backlog.</summary>
    public int Cost { get; } = bytes.Length + OverheadBytes;

    public bool IsEmpty => _position == bytes.Length;

    public Command Peek() => new(bytes.WrittenSpan[_position..]);

    public void Skip(in Command command) => _position += command.Length;

    public void Dispose() => bytes.Dispose();
}

/// <summary>An encoded method, with its content if the method is <c>basic.publish</c>.</summary>
internal readonly ref struct Command
{
    public Command(ReadOnlySpan<byte> bytes)
    {
        var wire = new WireReader(bytes);
        Method = wire.LongBytes();
        Id = new WireReader(Method).Int32();
        if (Id == BasicPublish.Number)
        {
            Properties = wire.LongBytes();
            BodySize = (ulong)wire.Int64();
            Body = wire.LongBytes();
        }

        Length = wire.Position;
    }

    public int Id { get; }

    public int Length { get; }

    public ReadOnlySpan<byte> Method { get; }

    public ReadOnlySpan<byte> Properties { get; }

    /// <summary>The announced size. If it is above the limit, <see cref="Body"/> is empty.</summary>
    public ulong BodySize { get; }

    public ReadOnlySpan<byte> Body { get; }
}
