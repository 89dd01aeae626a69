using ActorBroker.Apis;
using ActorBroker.Core.Quotas;
using ActorBroker.Kafka.Handlers.Appending;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Security;
using ActorBroker.Security.Acls;
using ActorBroker.Security.Quotas;
using ActorBroker.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Kafka;

/// <summary>The handlers of all APIs by their keys.</summary>
internal sealed class ApiHandlers
{
    private readonly IApiHandler?[] _byKey;

    /// <exception cref="ArgumentException">There are two handlers for one API.</exception>
    public ApiHandlers(IProduceHandler produce, IEnumerable<IApiHandler> handlers)
    {
        Produce = produce;
        _byKey = new IApiHandler?[(int)ApiVersionTable.All[^1].Key + 1];
        foreach (var handler in handlers)
        {
            if (_byKey[(int)handler.Key] is not null)
                throw new ArgumentException($"Duplicate handler for {handler.Key}.", nameof(handlers));
            _byKey[(int)handler.Key] = handler;
        }
    }

    public IProduceHandler Produce { get; }

    /// <summary>The authorizer, or null if clients may do everything.</summary>
    public Authorizer? Authorizer { get; init; }

    /// <summary>The log of what administrators change.</summary>
    public ILogger Audit { get; init; } = NullLogger.Instance;

    /// <inheritdoc cref="ClientContext.Rejections"/>
    public DenialLogLimiter? Rejections { get; init; }

    /// <summary>The quotas, or null if clients have none.</summary>
    public ClientQuotas? Quotas { get; init; }

    public MemoryBudget Memory { get; init; } = MemoryBudget.Unlimited();

    public ConnectionRegistry Connections { get; init; } = new();

    /// <summary>Counts the requests of all connections.</summary>
    public RequestCounts Requests { get; } = new();

    /// <summary>The APIs with their permissions, in the order of their keys.</summary>
    public IEnumerable<IApiPermissions> All => _byKey.OfType<IApiPermissions>().Prepend(Produce);

    public IApiHandler? Find(ApiKey key) => (uint)key < (uint)_byKey.Length ? _byKey[(int)key] : null;
}
