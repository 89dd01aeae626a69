using RabbitMQ.Client;

namespace ActorBroker.Tests.Interop.Amqp;

/// <summary>A broker with an AMQP listener and default settings, which all tests of a class share.</summary>
/// <remarks><c>ACTORBROKER_AMQP_URI</c> names a running broker instead. With a RabbitMQ, that checks the tests themselves.</remarks>
public sealed class AmqpBroker : IAsyncLifetime
{
    private static readonly string? _other = Environment.GetEnvironmentVariable("ACTORBROKER_AMQP_URI");
    private readonly TempFolder _folder = new();
    private BrokerProcess? _process;

    public Uri Uri { get; } = new(_other ?? $"amqp://guest:guest@127.0.0.1:{Ports.Free()}/");

    internal BrokerProcess Process => _process ?? throw new SkipException("This test needs a broker of its own.");

    /// <summary>A name that no other test or run uses.</summary>
    public static string NewName(string start) => $"{start}-{Random.Shared.Next():x8}";

    public Task<IConnection> ConnectAsync() => new ConnectionFactory { Uri = Uri }.CreateConnectionAsync();

    /// <summary>Waits until a framework has declared the queue and has put a message into it.</summary>
    internal async Task<Received> TakeAsync(string queue)
    {
        await using var connection = await ConnectAsync();
        await UntilAsync(() => connection.HasQueueAsync(queue));
        await using var channel = await connection.CreateChannelAsync();
        return await (await channel.ConsumeAsync(queue)).NextAsync();
    }

    public async Task InitializeAsync()
    {
        if (_other is not null) return;
        var kafka = $"127.0.0.1:{Ports.Free()}";
        _process = await BrokerProcess.StartAsync(_folder["data"], kafka, "", [$"listeners=PLAINTEXT://{kafka},AMQP://{Uri.Authority}"]);
    }

    public async Task DisposeAsync()
    {
        if (_process is not null) await _process.DisposeAsync();
        _folder.Dispose();
    }
}
