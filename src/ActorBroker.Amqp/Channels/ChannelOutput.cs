using ActorBroker.Amqp.Connections;
using ActorBroker.Amqp.Wire;
using ActorBroker.Protocol.Kafka;
using Akka.Event;

namespace ActorBroker.Amqp.Channels;

/// <summary>What a channel has produced while it handled one message of its mailbox.</summary>
/// <param name="Frames">The frames for the client, or null. The connection disposes them.</param>
/// <param name="BacklogChange">The change of <see cref="Connections.ConnectionMachine.BacklogBytes"/>.</param>
internal sealed record Output(ushort Channel, WireWriter? Frames, Receipt Receipt, long BacklogChange) : IDeadLetterSuppression;

/// <summary>The connection returns this message when the socket has taken the frames.</summary>
/// <param name="AnswerBytes">The bytes of all frames but deliveries.</param>
/// <param name="Deliveries">The number of deliveries from queues.</param>
internal sealed record Receipt(int AnswerBytes, int Deliveries) : IDeadLetterSuppression;

/// <summary>Collects the frames of a channel, and knows how many of them the client has not read.</summary>
internal sealed class ChannelOutput(ushort channel, int frameMax)
{
    private WireWriter? _frames;
    private int _deliveryBytes;
    private int _deliveries;
    private long _backlogChange;

    public long UnsentAnswerBytes { get; private set; }

    public void Send(Method method) => UnsentAnswerBytes += Write(method, [], []);

    public void Send(Method method, ReadOnlySpan<byte> properties, ReadOnlySpan<byte> body) =>
        UnsentAnswerBytes += Write(method, properties, body);

    public void Deliver(Method method, ReadOnlySpan<byte> properties, ReadOnlySpan<byte> body, bool isFromQueue)
    {
        _deliveryBytes += Write(method, properties, body);
        if (isFromQueue) _deliveries++;
    }

    public void AddBacklog(long bytes) => _backlogChange += bytes;

    /// <returns>Null if the connection needs no message.</returns>
    public Output? Take()
    {
        if (_frames is null && Math.Abs(_backlogChange) < ConnectionLimits.UnreportedBytes) return null;
        var receipt = new Receipt((_frames?.Length ?? 0) - _deliveryBytes, _deliveries);
        var output = new Output(channel, _frames, receipt, _backlogChange);
        _frames = null;
        _deliveryBytes = 0;
        _deliveries = 0;
        _backlogChange = 0;
        return output;
    }

    public void Sent(Receipt receipt) => UnsentAnswerBytes -= receipt.AnswerBytes;

    private int Write(Method method, ReadOnlySpan<byte> properties, ReadOnlySpan<byte> body)
    {
        var start = (_frames ??= new()).Length;
        _frames.Method(channel, method);
        if (!properties.IsEmpty) _frames.Content(channel, properties, body, frameMax);
        return _frames.Length - start;
    }
}
