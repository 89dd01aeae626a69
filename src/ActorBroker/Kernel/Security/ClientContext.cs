using ActorBroker.Core.Security;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Security.Acls;
using ActorBroker.Security.Quotas;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Security;

/// <summary>The identity, permissions and quotas of a client of any protocol. Not thread-safe.</summary>
internal class ClientContext(ClientConnection client)
{
    private ClientPermissions? _permissions;

    public ClientConnection Client { get; protected set; } = client;

    /// <summary>The client's identity. Authentication sets it before any request that needs permissions.</summary>
    public KafkaPrincipal Principal
    {
        get;
        set
        {
            field = value;
            _permissions = null;
        }
    } = KafkaPrincipal.Anonymous;

    /// <summary>The name by which the client gets its share of a limit. Anonymous clients differ only by their hosts.</summary>
    public string Tenant => Principal == KafkaPrincipal.Anonymous ? Client.Host : Principal.Name;

    /// <summary>The authorizer, or null if clients may do everything.</summary>
    public Authorizer? Authorizer { get; init; }

    /// <summary>The client's permissions, or null without an <see cref="Authorizer"/>.</summary>
    public ClientPermissions? Permissions => _permissions ??= Authorizer?.PermissionsOf(this);

    /// <inheritdoc cref="Permissions"/>
    public Access? Access => Permissions is { } permissions ? Authorizer!.AccessOf(permissions) : null;

    public ILogger Audit { get; init; } = NullLogger.Instance;

    /// <summary>Limits the lines of <see cref="Audit"/>, for all connections together. Null means no limit.</summary>
    public DenialLogLimiter? Rejections { get; init; }

    /// <summary>The connection's quotas, or null if clients have none.</summary>
    public ConnectionQuotas? Quotas { get; init; }
}

/// <summary>The client of a connection.</summary>
/// <param name="Id">The connection's number, unique on its listener.</param>
/// <param name="Address">The client's address and port, for logs.</param>
/// <param name="Host">The address as Kafka shows a member's host: <c>/127.0.0.1</c>.</param>
/// <param name="Listener">The name of the listener, for example <c>PLAINTEXT</c>.</param>
/// <param name="LocalAddress">The address of this machine to which the client connected, without the port.</param>
internal sealed record ClientConnection(long Id, string Address, string Host, string Listener, string LocalAddress);
