using ActorBroker.Protocol.Sasl;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Client.Connections;

/// <summary>The configs of all connections, which hocon/client.conf explains.</summary>
/// <param name="Settings">The values.</param>
internal sealed record ClientOptions(ClientSettings Settings)
{
    private const int AkkaPort = 9192;

    /// <summary>With the default of each other config.</summary>
    public ClientOptions(IReadOnlyList<HostAndPort> bootstrapServers) : this(new ClientSettings()) => BootstrapServers = bootstrapServers;

    public IReadOnlyList<HostAndPort> BootstrapServers { get; init; } = ServersOf(Settings, HostAndPort.DefaultPort);
    public string ClientId { get; init; } = Settings.Text("client.id");

    /// <summary>Returns the user for a login; null: brokers need none.</summary>
    public Func<CancellationToken, Task<SaslUser>>? Login { get; init; } = ClientLogin.From(Settings);

    public TimeSpan ConnectTimeout { get; init; } = Settings.Milliseconds("socket.connection.setup.timeout.ms", min: 1);

    /// <summary>Time limit of one request.</summary>
    public TimeSpan RequestTimeout { get; init; } = Settings.Milliseconds("request.timeout.ms", min: 1);

    /// <summary>Time limit of an operation with all its retries.</summary>
    public TimeSpan RetryTimeout { get; init; } = Settings.Milliseconds("default.api.timeout.ms");
    public TimeSpan RetryBackoff { get; init; } = Settings.Milliseconds("retry.backoff.ms", min: 1);
    public TimeSpan MaxRetryBackoff { get; init; } = Settings.Milliseconds("retry.backoff.max.ms", min: 1);

    /// <summary>Age at which metadata are requested again.</summary>
    public TimeSpan MaxMetadataAge { get; init; } = Settings.Milliseconds("metadata.max.age.ms");
    public TimeProvider Time { get; init; } = TimeProvider.System;
    public ILoggerFactory Logging { get; init; } = NullLoggerFactory.Instance;

    /// <summary>A command fails at once if no broker answers at first, because the address is probably wrong. Other programs wait for a
    /// broker.</summary>
    public bool IsCommand { get; init; }

    /// <summary>How connections are opened.</summary>
    public Connect Connect { get; init; } = TlsTransport.ConnectorOf(Settings);

    /// <summary>The options of a .NET program, which connects over Akka.Remote unless an address starts with <c>kafka://</c>.</summary>
    public static ClientOptions OfProgram(ClientSettings settings) =>
        settings.Text("bootstrap.servers").Contains("kafka://", StringComparison.Ordinal)
            ? new(settings)
            : new(settings) { BootstrapServers = ServersOf(settings, AkkaPort), Connect = AkkaConnector.ConnectorOf(settings) };

    private static IReadOnlyList<HostAndPort> ServersOf(ClientSettings settings, int defaultPort) =>
        HostAndPort.TryParseList(settings["bootstrap.servers"], out var addresses, defaultPort)
            ? addresses
            : throw settings.Problem("bootstrap.servers", "HOST:PORT, separated by commas");
}
