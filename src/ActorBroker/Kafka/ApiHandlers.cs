using ActorBroker.Appending.Handlers;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Security;
using ActorBroker.Security.Acls;
using ActorBroker.Security.Quotas;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Kafka;

/// <summary>The handlers of all APIs by their keys.</summary>
internal sealed class ApiHandlers
{
    private readonly IApiHandler?[] _byKey;

    /// <exception cref="ArgumentException">Two handlers for one API.</exception>
    public ApiHandlers(IProduceHandler produce, IEnumerable<IApiHandler> handlers)
    {
        Produce = produce;
        _byKey = new IApiHandler?[(int)ApiVersionTable.All[^1].Key + 1];
        foreach (var handler in handlers)
        {
            if (_byKey[(int)handler.Key] is not null)
                throw new ArgumentException($"Two handlers for {handler.Key}.", nameof(handlers));
            _byKey[(int)handler.Key] = handler;
        }
    }

    public IProduceHandler Produce { get; }

    /// <summary>Null: clients may do everything.</summary>
    public Authorizer? Authorizer { get; init; }

    /// <summary>For what administrators change.</summary>
    public ILogger Audit { get; init; } = NullLogger.Instance;

    /// <inheritdoc cref="RequestContext.Refusals"/>
    public RefusalLines? Refusals { get; init; }

    /// <summary>Null: clients have no quotas.</summary>
    public ClientQuotas? Quotas { get; init; }

    /// <summary>Counts the requests of all connections.</summary>
    public RequestCounts Requests { get; } = new();

    /// <summary>APIs that the broker advertises without a handler, for a test.</summary>
    public IEnumerable<ApiKey> Missing()
    {
        foreach (var api in ApiVersionTable.All.ToArray())
            if (api.Key != ApiKey.Produce && Find(api.Key) is null) yield return api.Key;
    }

    public IApiHandler? Find(ApiKey key) => (uint)key < (uint)_byKey.Length ? _byKey[(int)key] : null;
}

/// <summary>
/// Answers the requests of one API, for all connections.
/// </summary>
internal interface IApiHandler
{
    ApiKey Key { get; }

    /// <summary>Called when all earlier requests of the connection are answered. When the task ends, the connection sends
    /// <see cref="RequestContext.Output"/>. An exception is logged and closes the connection.</summary>
    ValueTask HandleAsync(RequestContext context);
}

/// <summary>Decodes the request, checks the client's rights by <see cref="ApiRights"/>, and encodes the response: for all APIs except Produce and
/// Fetch.</summary>
internal abstract class ApiHandler<TRequest, TResponse> : IApiHandler
    where TRequest : class, IRequest<TRequest, TResponse>
    where TResponse : class, IWireValue<TResponse>
{
    public ApiKey Key => TRequest.Key;

    public async ValueTask HandleAsync(RequestContext context)
    {
        var request = context.Read<TRequest>();
        if (context.Access is not { } access)
        {
            context.Respond(await HandleAsync(request, context).ConfigureAwait(false));
            return;
        }
        var allowed = ApiRights.Of<TRequest, TResponse>().Check(request, access);
        context.Respond(allowed.Complete(allowed.Answer ?? await HandleAsync(allowed.Request, context).ConfigureAwait(false)));
    }

    /// <param name="request">Its byte strings lie in the connection's buffer, which is reused when the task has ended.</param>
    protected abstract ValueTask<TResponse> HandleAsync(TRequest request, RequestContext context);
}
