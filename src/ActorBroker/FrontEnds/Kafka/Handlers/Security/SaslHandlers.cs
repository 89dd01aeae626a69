using ActorBroker.Apis;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Kafka.Handlers.Security;

internal sealed class SaslHandshakeHandler : ApiHandler<SaslHandshakeRequest, SaslHandshakeResponse>
{
    protected override Rule Permissions => Rule.Anyone;

    protected override ValueTask<SaslHandshakeResponse> HandleAsync(SaslHandshakeRequest request, RequestContext context) =>
        new(context.Login?.Begin(request.Mechanism, sendsTokens: context.Version == 0) ?? new(ErrorCode.IllegalSaslState, []));
}

internal sealed class SaslAuthenticateHandler : ApiHandler<SaslAuthenticateRequest, SaslAuthenticateResponse>
{
    protected override Rule Permissions => Rule.Anyone;

    protected override ValueTask<SaslAuthenticateResponse> HandleAsync(SaslAuthenticateRequest request, RequestContext context) =>
        context.Login?.ContinueAsync(request.AuthBytes) ?? new(new SaslAuthenticateResponse(
            ErrorCode.IllegalSaslState, $"Listener '{context.Client.Listener}' does not use SASL authentication.", []));
}
