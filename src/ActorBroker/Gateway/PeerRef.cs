using ActorBroker.Client;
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
        if (bytes.Length > MaxMessageBytes) throw TooLarge("The answer", bytes.Length);
        Tell(new Encoded(MessageCodec.ManifestOf(message), bytes));
    }

    /// <summary>Sends one of Akka's own messages. The allow-list makes the gateway its sender.</summary>
    public void Tell(object message)
    {
        if (!Link.IsClosed && Actor.Path.Address.HasGlobalScope) Actor.Tell(message, ActorRefs.NoSender);
    }

    /// <exception cref="GatewayException">No message for the peer can contain the record.</exception>
    public void RequireRoomFor(StoredRecord record, long sizeBytes)
    {
        if (sizeBytes + EventFormats.HeadBytes > MaxMessageBytes)
            throw TooLarge($"The record of {record.Topic}-{record.Partition} at offset {record.Offset}", sizeBytes + EventFormats.HeadBytes);
    }

    private GatewayException TooLarge(string what, long bytes) => Failures.Of(
        GatewayError.MessageTooLarge,
        $"{what} needs a frame of {bytes + Frames.EnvelopeBytes} bytes, and the receiver's akka.remote.dot-netty.tcp.maximum-frame-size "
        + $"allows {FrameBytes}. It can be raised to 4 MiB.");
}

/// <summary>The exceptions of the gateway, before they have the id of a request.</summary>
internal static class Failures
{
    public static GatewayException Of(GatewayError error, string message, bool isRetriable = false) =>
        new(Guid.Empty, error, message, isRetriable);

    /// <exception cref="GatewayException">The condition does not hold.</exception>
    public static void Require(bool condition, string otherwise)
    {
        if (!condition) throw Of(GatewayError.InvalidRequest, otherwise);
    }

    /// <returns>Null: the exception is a fault of the gateway.</returns>
    public static GatewayException? From(Exception cause) => cause switch
    {
        GatewayException known => known,
        KafkaException e => Of((GatewayError)e.Code, e.Message, e.IsRetriable),
        CorruptRecordException => Of(GatewayError.CorruptMessage, cause.Message),
        TimeoutException => Of(GatewayError.RequestTimedOut, cause.Message, isRetriable: true),
        IOException or OperationCanceledException or ObjectDisposedException =>
            Of(GatewayError.NetworkException, cause.Message, isRetriable: true),
        _ => null,
    };
}
