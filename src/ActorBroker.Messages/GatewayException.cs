using System.Runtime.Serialization;

namespace ActorBroker.Messages;

/// <summary>The gateway could not carry out a request. It arrives as the cause of a <c>Status.Failure</c>.</summary>
[Serializable]
public sealed class GatewayException : Exception
{
    public GatewayException(Guid requestId, GatewayError error, string message, bool isRetriable = false) : base(message)
    {
        RequestId = requestId;
        Error = error;
        IsRetriable = isRetriable;
    }

    // Akka.Remote transfers the fields of an exception by these two members, which .NET has marked as obsolete.
#pragma warning disable SYSLIB0051, CS0672
    private GatewayException(SerializationInfo info, StreamingContext context) : base(info, context)
    {
        RequestId = Guid.Parse(info.GetString(nameof(RequestId))!);
        Error = (GatewayError)info.GetInt32(nameof(Error));
        IsRetriable = info.GetInt32(nameof(IsRetriable)) != 0;
    }

    public override void GetObjectData(SerializationInfo info, StreamingContext context)
    {
        base.GetObjectData(info, context);
        // Other types than strings and numbers would need Akka's serializer for JSON.
        info.AddValue(nameof(RequestId), RequestId.ToString());
        info.AddValue(nameof(Error), (int)Error);
        info.AddValue(nameof(IsRetriable), IsRetriable ? 1 : 0);
    }
#pragma warning restore SYSLIB0051, CS0672

    /// <summary>The <see cref="Request.Id"/>. It is empty if the gateway could not read the message.</summary>
    public Guid RequestId { get; }

    public GatewayError Error { get; }

    /// <summary>Whether the same request may succeed later.</summary>
    public bool IsRetriable { get; }
}

/// <summary>The reason a request failed. Values below 1000 are Kafka error codes, including some that are not listed here.</summary>
public enum GatewayError
{
    UnknownServerError = -1,
    OffsetOutOfRange = 1,
    CorruptMessage = 2,
    UnknownTopicOrPartition = 3,
    LeaderNotAvailable = 5,
    RequestTimedOut = 7,

    /// <summary>A request, response or record is too large for an Akka.Remote frame or exceeds a topic limit.</summary>
    MessageTooLarge = 10,
    NetworkException = 13,
    InvalidTopic = 17,
    NotEnoughReplicas = 19,
    TopicAuthorizationFailed = 29,
    GroupAuthorizationFailed = 30,
    ClusterAuthorizationFailed = 31,
    UnsupportedSaslMechanism = 33,

    /// <summary>The version of the request or of a broker is not supported.</summary>
    UnsupportedVersion = 35,
    TopicAlreadyExists = 36,
    InvalidRequest = 42,
    OutOfOrderSequenceNumber = 45,
    SaslAuthenticationFailed = 58,
    InvalidRecord = 87,

    /// <summary>The connection is not authenticated, or its session has expired. Send <see cref="Login"/> and retry the request.</summary>
    LoginRequired = 1000,

    /// <summary>The subscription has ended, or belongs to another connection.</summary>
    UnknownSubscription = 1001,

    /// <summary>The subscriber has exceeded its <see cref="SubscribeRequest.ConfirmTimeout"/>.</summary>
    SubscriberSilent = 1002,

    /// <summary>The connection or the broker has too many subscriptions and fetches. Retry later.</summary>
    TooManyRequests = 1003,
}
