using System.Collections.Immutable;
using System.Globalization;
using ActorBroker.Amqp;
using ActorBroker.Apis;
using ActorBroker.Client.Connections;
using ActorBroker.Core.Metadata;
using ActorBroker.Diagnostics;
using ActorBroker.Hosting;
using ActorBroker.Kafka;
using ActorBroker.Modules;
using ActorBroker.Queues;
using ActorBroker.Security;
using ActorBroker.Sockets;
using ActorBroker.Tests.Simulation.Simulator.Network;
using ActorBroker.Tests.Simulation.Simulator.World;
using Akka.Actor;

namespace ActorBroker.Tests.Simulation.Simulator.Brokers;

/// <summary>The broker's listeners on the simulated network. The broker's own code handles the connections.</summary>
internal sealed class SimulatedListeners(
    SimulatedNode node, BrokerParts parts, ApiHandlers handlers, LocalQueues queues, bool hasAmqp) : IKafkaListeners
{
    public const int Port = 9092, AmqpPort = 5672;

    private const string Name = "PLAINTEXT", AmqpName = "AMQP";
    private const long IdleBufferBytes = 1 << 20;

    private readonly KernelEnvironment _environment = parts.Environment;
    private readonly SocketBufferPool _buffers = new(IdleBufferBytes);
    private readonly Dictionary<long, (KafkaConnection Connection, Task Served)> _connections = [];
    private readonly RepeatedEvent _malformed = new(parts.Environment.Time);
    private IDisposable? _port, _amqpPort;
    private AmqpServer? _amqp;
    private long _ids;

    public ImmutableArray<BrokerEndpoint> Endpoints => [new(Name, node.Name, Port)];

    public string LocalAddress => string.Create(CultureInfo.InvariantCulture, $"{node.Name}:{Port}");

    /// <summary>Null if the broker has no schema registry. Clients reach it through their Kafka connections.</summary>
    public ISchemaRegistry? Schemas { get; init; }

    public IActorRef Gateway => ActorRefs.Nobody;

    public IEnumerable<(string Listener, int Count)> Connections => [(Name, _connections.Count)];

    public void Open()
    {
        _port = node.Listen(Port, Accept);
        Schemas?.Open(new([new HostAndPort(node.Name, Port)]) { Time = node.Time, Connect = SimulatedStream.ConnectorOf(node) });
        if (!hasAmqp) return;
        _amqp = new(parts, handlers, queues, AmqpName);
        _amqp.Start();
        _amqpPort = node.Listen(
            AmqpPort, accepted => _ = _amqp.ServeAsync(new SimulatedSocket(node, accepted), ClientOf(accepted, AmqpName)));
    }

    public async ValueTask DisposeAsync()
    {
        if (Schemas is not null) await Schemas.DisposeAsync().ConfigureAwait(false);
        _port?.Dispose();
        _amqpPort?.Dispose();
        if (_amqp is not null) await _amqp.DisposeAsync().ConfigureAwait(false);
        var open = _connections.Values.ToArray();
        foreach (var (connection, _) in open) connection.Close(new OperationCanceledException("the broker stops"));
        foreach (var (_, served) in open) await served.ConfigureAwait(false);
    }

    private ClientConnection ClientOf(IConnection accepted, string listener) =>
        new(++_ids, accepted.Peer, "/" + accepted.Peer, listener, node.Name);

    private void Accept(IConnection accepted)
    {
        var client = ClientOf(accepted, Name);
        var connection = new KafkaConnection(
            new SimulatedSocket(node, accepted), client, parts.Options.Sockets, handlers, _buffers, _environment.Time,
            _environment.Logging.CreateLogger(nameof(KafkaConnection)), _malformed, _environment.Pool);
        var served = new TaskCompletionSource();
        _connections.Add(client.Id, (connection, served.Task));
        _ = ServeAsync(connection, served);
    }

    private async Task ServeAsync(KafkaConnection connection, TaskCompletionSource served)
    {
        await connection.RunAsync().ConfigureAwait(false);
        _connections.Remove(connection.Client.Id);
        served.SetResult();
    }
}
