using ActorBroker.Apis;
using ActorBroker.Protocol.Kafka;
using ActorBroker.SchemaRegistry.Rules;

namespace ActorBroker.SchemaRegistry.Api;

/// <summary>Serves the REST API on Kafka connections.</summary>
internal sealed class SchemaRegistryHandler(RegistryApi api) : ApiHandler<SchemaRegistryRequest, SchemaRegistryResponse>
{
    private const int MaxTargetLength = 16 << 10;

    /// <summary>Each endpoint checks its own permissions.</summary>
    protected override Rule Permissions => Rule.Anyone;

    protected override async ValueTask<SchemaRegistryResponse> HandleAsync(SchemaRegistryRequest request, RequestContext context)
    {
        var response = request.Body.Length > RegistryRequest.MaxBodyBytes || request.Target.Length > MaxTargetLength
            ? RegistryResponse.Of(new(RegistryError.TooLarge, "The request is too large."))
            : await api.HandleAsync(request.Method, request.Target, () => Task.FromResult<ReadOnlyMemory<byte>>(request.Body), new(context))
                .ConfigureAwait(false);
        return new((short)response.Status, response.Body);
    }
}
