using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Sasl;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Client.Connections;

/// <summary>The configs of all connections, which hocon/client.conf explains.</summary>
/// <param name="Settings">The settings from which the properties are read.</param>
internal sealed record ClientOptions(ClientSettings Settings)
{
    /// <summary>Creates options with the default of every other config.</summary>
    public ClientOptions(IReadOnlyList<HostAndPort> bootstrapServers) : this(new ClientSettings()) => BootstrapServers = bootstrapServers;

    public IReadOnlyList<HostAndPort> BootstrapServers { get; init; } = ServersOf(Settings);
    public string ClientId { get; init; } = Settings.Text("client.id");

    /// <summary>The client id for coordinators, which the description of a group shows, or null for <see cref="ClientId"/>. Records are
    /// always sent and fetched as <see cref="ClientId"/>, so its quotas apply.</summary>
    public string? MemberClientId { get; init; }

    /// <summary>Returns the user for a login. The property is null if the brokers need no login.</summary>
    public Func<CancellationToken, Task<SaslUser>>? Login { get; init; } = ClientLogin.From(Settings);

    /// <summary>The user that the client acts for after it has logged in as a broker, or null if it acts for itself.</summary>
    public ActForUserRequest? ActsFor { get; init; }

    public TimeSpan ConnectTimeout { get; init; } = Settings.Milliseconds("socket.connection.setup.timeout.ms", min: 1);

    /// <summary>The time limit of one request.</summary>
    public TimeSpan RequestTimeout { get; init; } = Settings.Milliseconds("request.timeout.ms", min: 1);

    /// <summary>The time limit of an operation with all its retries.</summary>
    public TimeSpan RetryTimeout { get; init; } = Settings.Milliseconds("default.api.timeout.ms");
    public TimeSpan RetryBackoff { get; init; } = Settings.Milliseconds("retry.backoff.ms", min: 1);
    public TimeSpan MaxRetryBackoff { get; init; } = Settings.Milliseconds("retry.backoff.max.ms", min: 1);

    /// <summary>The age at which the client requests metadata again.</summary>
    public TimeSpan MaxMetadataAge { get; init; } = Settings.Milliseconds("metadata.max.age.ms");
    public TimeProvider Time { get; init; } = TimeProvider.System;
    public ILoggerFactory Logging { get; init; } = NullLoggerFactory.Instance;

    /// <summary>A command fails at once if no broker answers at first, because the address is probably wrong. Other programs wait for a
    /// broker.</summary>
    public bool IsCommand { get; init; }

    /// <summary>Opens the connections.</summary>
    public Connect Connect { get; init; } = TlsTransport.ConnectorOf(Settings);

    private static IReadOnlyList<HostAndPort> ServersOf(ClientSettings settings)
    {
        const string Key = "bootstrap.servers";
        if (settings[Key]?.Split(',').Any(IsOfAkka) == true)
            throw settings.Problem(Key, $"Kafka listener addresses, such as localhost:9092. {BrokerConnection.AboutGateway}");
        return HostAndPort.TryParseList(settings[Key], out var addresses)
            ? addresses
            : throw settings.Problem(Key, "a comma-separated list of HOST:PORT");

        static bool IsOfAkka(string address) =>
            address.Split("://") is [var scheme, _] && scheme.Contains("akka", StringComparison.OrdinalIgnoreCase);
    }
}
