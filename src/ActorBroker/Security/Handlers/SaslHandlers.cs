using ActorBroker.Kafka;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Security.Handlers;

/// <summary>SaslHandshake: key 17, versions 0-1.</summary>
internal sealed class SaslHandshakeHandler : ApiHandler<SaslHandshakeRequest, SaslHandshakeResponse>
{
    protected override ValueTask<SaslHandshakeResponse> HandleAsync(SaslHandshakeRequest request, RequestContext context) =>
        new(context.Login?.Begin(request.Mechanism, sendsTokens: context.Version == 0) ?? new(ErrorCode.IllegalSaslState, []));
}

/// <summary>SaslAuthenticate: key 36, versions 0-2.</summary>
internal sealed class SaslAuthenticateHandler : ApiHandler<SaslAuthenticateRequest, SaslAuthenticateResponse>
{
    protected override ValueTask<SaslAuthenticateResponse> HandleAsync(SaslAuthenticateRequest request, RequestContext context) =>
        context.Login?.ContinueAsync(request.AuthBytes) ?? new(new SaslAuthenticateResponse(
            ErrorCode.IllegalSaslState, $"The listener {context.Client.Listener} has no authentication by SASL.", []));
}
