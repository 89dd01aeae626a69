using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Configuration;
using ActorBroker.Core.Configs;
using ActorBroker.Protocol.Sasl;
using Akka.Actor;

namespace ActorBroker.InProcess;

/// <summary>Creates the options of clients in the broker's process. They connect to this broker through its gateway, and to others over
/// TCP.</summary>
internal static class LocalClients
{
    /// <summary>Returns the options of a client with all permissions. It connects to other brokers as this broker does.</summary>
    public static ClientOptions OptionsOf(BrokerOptions options, IActorRef gateway)
    {
        var settings = SettingsOf(options, options.InterBroker.User, isBroker: true);
        return InProcessConnector.OptionsFor(gateway, settings, TlsTransport.ConnectorOf(settings), SuperUserOf(options));
    }

    /// <summary>Like <see cref="OptionsOf"/>, but this broker allows everything even if <c>super.users</c> is empty. The client must
    /// never send a request that a user has supplied.</summary>
    public static ClientOptions OwnOptionsOf(BrokerOptions options, IActorRef gateway)
    {
        var settings = SettingsOf(options, options.InterBroker.User, isBroker: true);
        var connector = new InProcessConnector(gateway, TlsTransport.ConnectorOf(settings)) { IsBroker = true };
        return new(settings) { BootstrapServers = [InProcessConnector.Address], Connect = connector.ConnectAsync };
    }

    /// <param name="login">The login at other brokers, or null for no login.</param>
    /// <param name="isBroker">True if the client uses the certificate of this broker.</param>
    public static ClientSettings SettingsOf(BrokerOptions options, SaslUser? login, bool isBroker)
    {
        var own = options.Settings.OfListener(options.InterBroker.Listener);
        var settings = new ClientSettings().With(ClientKeys.Defaults.Keys
            .Where(key =>
                key.StartsWith("ssl.", StringComparison.Ordinal) && (isBroker || !key.StartsWith("ssl.key", StringComparison.Ordinal)))
            .Select(key => KeyValuePair.Create(key, own[key])));
        settings["security.protocol"] = (login, options.InterBroker.Tls) switch
        {
            (null, null) => "PLAINTEXT",
            (null, _) => "SSL",
            (_, null) => "SASL_PLAINTEXT",
            _ => "SASL_SSL",
        };
        if (login is not null)
        {
            settings["sasl.mechanism"] = login.Mechanism;
            settings["sasl.username"] = login.Name;
            settings["sasl.password"] = login.Password;
        }

        return settings;
    }

    private static string? SuperUserOf(BrokerOptions options) =>
        AclConfigs.PolicyOf(options.Settings)?.SuperUsers.Order(StringComparer.Ordinal).FirstOrDefault() is { } principal
            ? principal[(principal.IndexOf(':', StringComparison.Ordinal) + 1)..]
            : null;
}
