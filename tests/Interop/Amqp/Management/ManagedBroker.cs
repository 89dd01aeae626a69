using RabbitMQ.Client;

namespace ActorBroker.Tests.Interop.Amqp.Management;

/// <summary>A broker with an AMQP listener and HTTP, which all tests of a class share.</summary>
public sealed class ManagedBroker : IAsyncLifetime
{
    private readonly TempFolder _folder = new();
    private ChildProcess _process = null!;

    public string Bootstrap { get; } = $"127.0.0.1:{Ports.Free()}";

    public Uri Amqp { get; } = new($"amqp://127.0.0.1:{Ports.Free()}/");

    public Uri Http { get; } = new($"http://127.0.0.1:{Ports.Free()}/");

    public Task<IConnection> ConnectAsync(string host) =>
        new ConnectionFactory { Uri = Amqp, VirtualHost = host, AutomaticRecoveryEnabled = false }.CreateConnectionAsync("worker");

    public async Task InitializeAsync()
    {
        _process = ChildProcess.Start(
            Repository.Broker,
            ["serve", "--data", _folder["data"], "--listen", Bootstrap, "--amqp", Amqp.Authority, "--http", Http.Authority]);
        await UntilAsync(() => _process.Errors.Contains(Http.Authority, StringComparison.Ordinal), () => _process.Errors);
    }

    public async Task DisposeAsync()
    {
        await _process.DisposeAsync();
        _folder.Dispose();
    }
}
