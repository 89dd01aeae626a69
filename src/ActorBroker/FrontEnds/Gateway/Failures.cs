using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Gateway;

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

    /// <returns>Null if the exception is a fault of the gateway.</returns>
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
