using ActorBroker.Gateway.Remoting;
using ActorBroker.Messages;
using ActorBroker.Messages.Wire;
using Akka.Actor;

namespace ActorBroker.Gateway;

/// <summary>An actor of a peer. Any thread may send to it.</summary>
/// <param name="FrameBytes">The largest frame that the peer receives.</param>
internal readonly record struct PeerRef(IPeerLink Link, IActorRef Actor, int FrameBytes)
{
    private const int MaxReasonLength = 2000;

    /// <summary>The largest message that the peer receives.</summary>
    public int MaxMessageBytes => FrameBytes - Frames.EnvelopeBytes;

    /// <summary>Shortens a text that may quote the peer, so that it fits into any frame.</summary>
    public static string Reason(string text) => text.Length <= MaxReasonLength ? text : text[..MaxReasonLength];

    /// <exception cref="GatewayException">The message is too large for the peer.</exception>
    public void Send(IGatewayMessage message)
    {
        var bytes = MessageCodec.WriteEvent(message);
        if (bytes.Length > MaxMessageBytes) throw TooLarge("The response", bytes.Length);
        Tell(new Encoded(MessageCodec.ManifestOf(message), bytes));
    }

    /// <summary>Sends one of Akka's own messages. The allow-list makes the gateway its sender.</summary>
    public void Tell(object message)
    {
        if (Link.IsClosed || Actor.Path.Address.System != PeerPaths.PeerSystem) return; // A request without a sender gets no answer.
        Link.CountSent();
        Actor.Tell(message, ActorRefs.NoSender);
    }

    public void Refuse(Guid request, GatewayException why) =>
        Tell(new Status.Failure(new GatewayException(request, why.Error, Reason(why.Message), why.IsRetriable)));

    /// <returns>Why no message for the peer can contain the record, or null if the record fits.</returns>
    public GatewayException? CheckRoomFor(StoredRecord record, long sizeBytes) => sizeBytes + EventFormats.HeadBytes > MaxMessageBytes
        ? TooLarge($"The record in {record.Topic}-{record.Partition} at offset {record.Offset}", sizeBytes + EventFormats.HeadBytes)
        : null;

    private GatewayException TooLarge(string what, long bytes) => Failures.Of(
        GatewayError.MessageTooLarge,
        $"{what} requires a frame of {bytes + Frames.EnvelopeBytes} bytes, but the receiver's akka.remote.dot-netty.tcp.maximum-frame-size "
        + $"is {FrameBytes}. It can be increased to 4 MiB.");
}
