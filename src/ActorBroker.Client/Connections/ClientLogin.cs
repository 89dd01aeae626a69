using ActorBroker.Protocol.Sasl;

namespace ActorBroker.Client.Connections;

/// <summary>Logs in at brokers by SASL.</summary>
internal static class ClientLogin
{
    private static readonly TimeSpan TokenTimeout = TimeSpan.FromSeconds(10);

    /// <inheritdoc cref="ClientOptions.Login"/>
    /// <exception cref="ClientConfigException">The user name or the password is missing.</exception>
    public static Func<CancellationToken, Task<SaslUser>>? From(ClientSettings settings)
    {
        if (!settings.OneOf("security.protocol", ("PLAINTEXT", false), ("SSL", false), ("SASL_PLAINTEXT", true), ("SASL_SSL", true)))
            return null;
        var mechanism = settings.OneOf(
            "sasl.mechanism", ("PLAIN", "PLAIN"), ("SCRAM-SHA-256", "SCRAM-SHA-256"), ("SCRAM-SHA-512", "SCRAM-SHA-512"),
            (OAuthBearerClient.Mechanism, OAuthBearerClient.Mechanism));
        var jaas = JaasOf(settings["sasl.jaas.config"]);
        if (mechanism == OAuthBearerClient.Mechanism)
        {
            var provider = settings.TokenProvider ?? TokenEndpoint.From(settings, jaas).GetAsync;
            return async cancellation => new(mechanism, "", await TokenAsync(provider, cancellation).ConfigureAwait(false));
        }
        if ((settings["sasl.username"] ?? jaas?.Username, settings["sasl.password"] ?? jaas?.Password) is not ({ } name, { } password))
            throw new ClientConfigException("SASL authentication requires either sasl.username and sasl.password, or sasl.jaas.config.");
        var user = Task.FromResult<SaslUser>(new(mechanism, name, password));
        return _ => user;
    }

    /// <returns>The time after which the login must be repeated, or null if it never expires.</returns>
    /// <exception cref="KafkaException">The broker refuses the login.</exception>
    public static async Task<TimeSpan?> LogInAsync(this BrokerConnection connection, SaslUser user, CancellationToken cancellation)
    {
        try
        {
            return await user.LogInAsync(
                request => connection.SendAsync(request, cancellation), request => connection.SendAsync(request, cancellation));
        }
        catch (SaslException e)
        {
            throw new KafkaException(e.Code, $"{connection.Address}: {e.Message}", e);
        }
    }

    /// <exception cref="TokenException">A later attempt may succeed.</exception>
    private static async Task<string> TokenAsync(Func<CancellationToken, Task<string>> provider, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(TokenTimeout);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            return await provider(either.Token).WaitAsync(either.Token).ConfigureAwait(false);
        }
        // The provider is the application's code, so any exception is possible.
        catch (Exception e) when (e is not KafkaException && !cancellation.IsCancellationRequested)
        {
            throw new TokenException(limit.IsCancellationRequested ? "no response" : e.Message, e);
        }
    }

    private static JaasConfig? JaasOf(string? text)
    {
        try
        {
            return text is null ? null : JaasConfig.Parse(text);
        }
        catch (FormatException e)
        {
            throw new ClientConfigException($"sasl.jaas.config: {e.Message}.");
        }
    }
}

/// <summary>The client has no token for a login.</summary>
internal sealed class TokenException(string why, Exception cause) : IOException($"Failed to obtain an authentication token: {why}", cause);
