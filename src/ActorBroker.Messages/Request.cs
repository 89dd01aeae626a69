namespace ActorBroker.Messages;

/// <summary>A message to or from the gateway, which is at <c>akka.tcp://actorbroker@HOST:9192/user/gateway</c>.</summary>
public interface IGatewayMessage;

/// <summary>A message to the gateway. Its sender gets one <see cref="Answer"/>, or a <c>Status.Failure</c> with a
/// <see cref="GatewayException"/>, which <c>Ask</c> throws.</summary>
/// <remarks>Akka.Remote drops messages while it has no connection. So give each <c>Ask</c> a timeout, and then send the same request
/// again.</remarks>
public abstract record Request : IGatewayMessage
{
    private protected Request()
    {
    }

    /// <summary>Gives a copy made by <c>with</c> a new id. Otherwise the gateway would treat the changed request as a repetition.</summary>
    protected Request(Request original)
    {
        ArgumentNullException.ThrowIfNull(original);
        Id = Guid.NewGuid();
    }

    /// <summary>A random id for each new request, which the answer repeats.</summary>
    public Guid Id { get; init; } = Guid.NewGuid();
}

/// <summary>The gateway has carried out a request.</summary>
/// <param name="RequestId">The <see cref="Request.Id"/>.</param>
public abstract record Answer(Guid RequestId) : IGatewayMessage;
