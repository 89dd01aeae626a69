using System.Collections.Immutable;
using ActorBroker.Core.Configs;
using ActorBroker.Protocol.Sasl;
using ActorBroker.Protocol.Tls;
using static ActorBroker.Core.Configs.BrokerConfigs;

namespace ActorBroker.Configuration;

/// <summary>How this broker connects to the listeners of other brokers, from which it fetches replicas.</summary>
/// <param name="Listener">The name of their listener. If a broker lacks that listener, its first listener is used.</param>
/// <param name="Tls">The TLS settings, or null if the connection is not encrypted.</param>
/// <param name="ChecksName">True if the other broker's certificate must have the name of its address.</param>
/// <param name="User">The user of the login, or null if there is no login.</param>
internal sealed record InterBrokerOptions(string Listener, TlsSettings? Tls, bool ChecksName, SaslUser? User)
{
    /// <param name="listeners">The listeners of this broker. The other brokers have listeners with the same names.</param>
    internal static InterBrokerOptions From(
        ImmutableArray<ListenerOptions> listeners, BrokerSettings settings, bool isClustered, Action<string, string> problem)
    {
        var name = InterBrokerListenerName.Of(settings);
        var protocol = SecurityInterBrokerProtocol.Of(settings);
        if (name is not null && protocol is not null)
            problem(SecurityInterBrokerProtocol, "set either this or inter.broker.listener.name, but not both.");
        var listener = ListenerOf(listeners, settings);
        if (listener is null && protocol is not null && !listeners.IsEmpty)
            problem(SecurityInterBrokerProtocol, "no listener uses this protocol.");
        if (listener is { IsAmqp: true } or { IsSchemaRegistry: true })
            problem(InterBrokerListenerName, "inter-broker traffic requires a Kafka listener.");
        if (listener is null) return new(name ?? "", null, false, null);
        var own = settings.OfListener(listener.Name);
        var user = listener.Sasl is { } sasl ? UserOf(own, sasl) : null;
        if (isClustered && listener.Sasl is not null && user is null)
            problem(SaslInterBrokerUsername,
                $"brokers must authenticate on listener {listener.Name}. Specify a user that is defined in sasl.users on every broker.");
        return new(listener.Name, listener.Tls?.Settings, SslEndpointIdentificationAlgorithm.Of(own).Length > 0, user);
    }

    internal static ListenerOptions? ListenerOf(IEnumerable<ListenerOptions> listeners, BrokerSettings settings) =>
        listeners.FirstOrDefault(l => SecurityInterBrokerProtocol.Of(settings) is { } protocol
            ? l.IsKafka && protocol.Contains("SSL", StringComparison.Ordinal) == l.Tls is not null
                && protocol.StartsWith("SASL", StringComparison.Ordinal) == l.Sasl is not null
            : InterBrokerListenerName.Of(settings) is not { } name || l.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    private static SaslUser? UserOf(BrokerSettings settings, SaslOptions sasl)
    {
        var mechanism = SaslMechanismInterBrokerProtocol.Of(settings)
            ?? sasl.Mechanisms.FirstOrDefault(m => m != OAuthBearerClient.Mechanism);
        if (mechanism is null) return null;
        if (SaslInterBrokerUsername.Of(settings) is { } name)
            return sasl.Passwords.TryGetValue(name, out var known) ? new(mechanism, name, known) : null;
        if ((settings[$"{mechanism.ToLowerInvariant()}.sasl.jaas.config"] ?? SaslJaasConfig.Of(settings)) is not { } text) return null;
        try
        {
            return JaasConfig.Parse(text) is { Username: { } user, Password: { } password } ? new(mechanism, user, password) : null;
        }
        catch (FormatException)
        {
            return null; // SaslOptions has reported the error.
        }
    }
}
