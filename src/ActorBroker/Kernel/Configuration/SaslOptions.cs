using System.Collections.Immutable;
using ActorBroker.Core.Configs;
using ActorBroker.Protocol.Sasl;

namespace ActorBroker.Configuration;

/// <summary>How the clients of a listener authenticate by SASL.</summary>
/// <param name="Mechanisms">Kafka's names, such as <c>SCRAM-SHA-256</c>.</param>
/// <param name="Passwords">The users of the configuration file. The controller's metadata may have further users.</param>
/// <param name="MaxReceiveBytes">The largest request before the client has authenticated.</param>
/// <param name="MaxSession">The time after which a client must authenticate again, or null for never.</param>
internal sealed record SaslOptions(
    ImmutableArray<string> Mechanisms, ImmutableDictionary<string, string> Passwords, int MaxReceiveBytes, TimeSpan? MaxSession,
    TimeSpan FailureDelay)
{
    /// <summary>How tokens are checked, or null if OAUTHBEARER is not allowed.</summary>
    public TokenOptions? Tokens { get; init; }

    private const string JaasKey = "sasl.jaas.config";

    /// <summary>Returns the time until a client must authenticate again, or null for never.</summary>
    /// <param name="untilExpiry">The time until the client's token expires, or null if it never does.</param>
    public TimeSpan? LifetimeOf(TimeSpan? untilExpiry) => untilExpiry is { } rest && !(MaxSession < rest) ? rest : MaxSession;

    /// <param name="settings">The settings of the listener.</param>
    internal static SaslOptions From(BrokerSettings settings, Action<string, string> problem)
    {
        var mechanisms = BrokerConfigs.SaslEnabledMechanisms.Of(settings).ToImmutableArray();
        var passwords = settings.Given.Where(given => given.Key.StartsWith(BrokerConfigs.UserPrefix, StringComparison.Ordinal))
            .ToImmutableDictionary(given => given.Key[BrokerConfigs.UserPrefix.Length..], given => given.Value, StringComparer.Ordinal);
        // The line for a mechanism of this listener replaces the common line, so the users of the common line can't log in here.
        foreach (var key in mechanisms.Select(m => $"{m.ToLowerInvariant()}.{JaasKey}")
            .Where(own => settings[own] is not null).DefaultIfEmpty(JaasKey))
        {
            if (settings[key] is not { } text) continue;
            try
            {
                passwords = passwords.SetItems(JaasConfig.Parse(text).Users);
            }
            catch (FormatException e)
            {
                problem(key, $"{e.Message}.");
            }
        }
        return new SaslOptions(
            mechanisms, passwords,
            MaxReceiveBytes: BrokerConfigs.SaslServerMaxReceiveSize.Of(settings),
            MaxSession: BrokerConfigs.ConnectionsMaxReauth.Of(settings) is var session && session > TimeSpan.Zero ? session : null,
            FailureDelay: BrokerConfigs.ConnectionFailedAuthenticationDelay.Of(settings))
        {
            Tokens = mechanisms.Contains(OAuthBearerClient.Mechanism) ? TokenOptions.From(settings, problem) : null,
        };
    }
}

/// <summary>How tokens of OAUTHBEARER are checked.</summary>
/// <param name="Keys">The file or URL with the public keys of the identity provider.</param>
/// <param name="Audiences">A token must name one of these audiences. If the list is empty, a token must name no audience.</param>
/// <param name="Issuer">The issuer that a token must name, or null for any issuer.</param>
/// <param name="NameClaim">The claim with the name of the user.</param>
internal sealed record TokenOptions(
    Uri Keys, TimeSpan Refresh, ImmutableArray<string> Audiences, string? Issuer, string NameClaim, TimeSpan ClockSkew)
{
    private const string KeysKey = "sasl.oauthbearer.jwks.endpoint.url";

    internal static TokenOptions? From(BrokerSettings settings, Action<string, string> problem)
    {
        if (!Uri.TryCreate(settings[KeysKey], UriKind.Absolute, out var keys) || keys.Scheme is not ("file" or "http" or "https"))
        {
            problem(KeysKey, $"{OAuthBearerClient.Mechanism} requires the identity provider's JWKS URL, or file:///PATH.");
            return null;
        }
        return new TokenOptions(
            keys,
            Refresh: BrokerConfigs.SaslOAuthBearerJwksEndpointRefresh.Of(settings),
            Audiences: [.. BrokerConfigs.SaslOAuthBearerExpectedAudience.Of(settings)],
            Issuer: BrokerConfigs.SaslOAuthBearerExpectedIssuer.Of(settings),
            NameClaim: BrokerConfigs.SaslOAuthBearerSubClaimName.Of(settings),
            ClockSkew: BrokerConfigs.SaslOAuthBearerClockSkew.Of(settings));
    }
}
