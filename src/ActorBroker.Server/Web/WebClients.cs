using ActorBroker.Apis;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.InProcess;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Sasl;

namespace ActorBroker.Server.Web;

/// <summary>Clients of the server, in the broker's process.</summary>
internal static class WebClients
{
    /// <summary>Creates a client with all permissions, whose reads are not counted as the traffic of consumers.</summary>
    public static KafkaClient ConnectMonitor(EmbeddedBroker broker) =>
        new(LocalClients.OptionsOf(broker.Host.Options, broker.Gateway) with { ClientId = MonitorClientId.Of(broker.Host.Id) });

    /// <param name="user">The user whose permissions the client has. With null it has all permissions, so <see cref="WebAccess"/> must
    /// check each request.</param>
    public static KafkaClient Connect(EmbeddedBroker broker, WebUser? user)
    {
        var options = broker.Host.Options;
        if (user is null) return new(LocalClients.OptionsOf(options, broker.Gateway));
        var login = LoginOf(broker, user); // The client logs in to other brokers with the user's own password.
        var settings = LocalClients.SettingsOf(options, login, isBroker: false);
        return new(InProcessConnector.OptionsFor(
            broker.Gateway, settings, login is null ? Refuse : TlsTransport.ConnectorOf(settings), user.Name, user.Address));
    }

    /// <returns>Null if other brokers have no login by password.</returns>
    private static SaslUser? LoginOf(EmbeddedBroker broker, WebUser user)
    {
        var options = broker.Host.Options;
        var mechanisms = options.Listeners.FirstOrDefault(listener => listener.Name == options.InterBroker.Listener)?.Sasl?.Mechanisms
            .Where(mechanism => mechanism != OAuthBearerClient.Mechanism).ToList() ?? [];
        // The user may have a password for only one of the mechanisms.
        var credentials = broker.Host.Metadata.Current.Credentials;
        var mechanism = mechanisms.Find(m => credentials.ContainsKey((user.Name, ScramHash.Parse(m)))) ?? mechanisms.FirstOrDefault();
        return mechanism is null ? null : new(mechanism, user.Name, user.Password);
    }

    /// <summary>Refuses a connection without a login, on which another broker would give the user the permissions of any client, or of this
    /// broker.</summary>
    private static Task<Protocol.Connections.DuplexStream> Refuse(HostAndPort address, CancellationToken cancellation) =>
        throw new KafkaException(
        ErrorCode.SecurityDisabled,
        $"Cannot query the broker at {address} on behalf of an HTTP user, because the inter-broker listener does not use password "
        + "authentication (SASL). Add the user to super.users.");
}
