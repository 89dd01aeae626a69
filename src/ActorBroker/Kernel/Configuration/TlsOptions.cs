using ActorBroker.Core.Configs;
using ActorBroker.Core.Security;
using ActorBroker.Protocol.Tls;

namespace ActorBroker.Configuration;

/// <summary>The TLS options of a listener.</summary>
/// <param name="AsksClient">True if clients may authenticate by a certificate.</param>
/// <param name="NeedsClient">True if clients must authenticate by a certificate.</param>
/// <param name="Names">Maps the subjects of their certificates to users.</param>
internal sealed record TlsOptions(TlsSettings Settings, bool AsksClient, bool NeedsClient, PrincipalMappingRules Names)
{
    private const string ClientKey = "ssl.client.auth";

    /// <param name="settings">The settings of the listener.</param>
    internal static TlsOptions? From(string listener, string protocol, BrokerSettings settings, Action<string, string> problem)
    {
        try
        {
            var tls = TlsSettings.From(key => settings[key]);
            if (tls.Own is null)
                throw new FormatException($"listener {listener} uses TLS and requires a certificate: set ssl.keystore.location");
            // With SASL, Kafka asks for certificates only by the listener's own key (KIP-684), and they never name the user.
            var hasSasl = protocol.StartsWith("SASL_", StringComparison.Ordinal);
            var hasOwnKey =
                settings.Given.Keys.Contains($"{BrokerConfigs.ListenerPrefix}{listener}.{ClientKey}", StringComparer.OrdinalIgnoreCase);
            var client = hasSasl && !hasOwnKey ? "none" : BrokerConfigs.SslClientAuth.Of(settings);
            return new TlsOptions(
                tls, AsksClient: client != "none", NeedsClient: client == "required",
                PrincipalMappingRules.Parse(hasSasl ? "DEFAULT" : BrokerConfigs.SslPrincipalMappingRules.Of(settings)));
        }
        catch (FormatException e)
        {
            problem("listeners", $"{e.Message}.");
            return null;
        }
    }
}
