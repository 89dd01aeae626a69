using ActorBroker.Amqp.Wire;
using ActorBroker.Protocol;

namespace ActorBroker.Amqp.Management;

internal static class AdminErrors
{
    /// <summary>Returns the Kafka error with which an admin API reports an AMQP error.</summary>
    public static ErrorCode KafkaCode(this AmqpException error) => error.Code switch
    {
        ReplyCode.AccessRefused => ErrorCode.TopicAuthorizationFailed,
        ReplyCode.NotFound => ErrorCode.ResourceNotFound,
        ReplyCode.InternalError => ErrorCode.RequestTimedOut,
        _ => ErrorCode.InvalidRequest,
    };
}
