namespace ActorBroker.Messages;

/// <summary>A message to or from the gateway, which is at <c>akka.tcp://actorbroker@HOST:9192/user/gateway</c>.</summary>
public interface IGatewayMessage;

/// <summary>
/// A message to the gateway. Its sender receives one <see cref="Response"/>, or a <c>Status.Failure</c> with a
/// <see cref="GatewayException"/>, which <c>Ask</c> throws.
/// </summary>
/// <remarks>
/// Akka.Remote drops messages while disconnected, so give every <c>Ask</c> a timeout and resend the same request if it expires.
/// </remarks>
public abstract record Request : IGatewayMessage
{
    private protected Request()
    {
    }

    /// <summary>
    /// Assigns a new ID to a copy created by <c>with</c>. Otherwise, the gateway would treat the modified request as a duplicate.
    /// </summary>
    protected Request(Request original)
    {
        ArgumentNullException.ThrowIfNull(original);
        Id = Guid.NewGuid();
    }

    /// <summary>A random ID that is generated for each new request and echoed in the response.</summary>
    public Guid Id { get; init; } = Guid.NewGuid();
}

/// <summary>The gateway's response to a successful request.</summary>
/// <param name="RequestId">The <see cref="Request.Id"/>.</param>
public abstract record Response(Guid RequestId) : IGatewayMessage;
