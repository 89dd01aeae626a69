using System.Net.Sockets;
using System.Text;
using ActorBroker.Amqp.Wire;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Simulation.Simulator.Brokers;
using ActorBroker.Tests.Simulation.Simulator.Network;
using ActorBroker.Tests.Simulation.Simulator.World;
using static ActorBroker.Amqp.Wire.Method;

namespace ActorBroker.Tests.Simulation.Simulator.Clients;

/// <summary>An AMQP connection with one channel. Each body is a short text.</summary>
/// <remarks>A link has heartbeats but no other timeout, as real clients have. So a run fails if a live broker never answers.</remarks>
internal sealed class AmqpLink(SimulatedNode node, SimulatedSocket socket)
{
    private const ushort HeartbeatSeconds = 10;
    private const ushort ConnectionForced = 320, InternalError = 541, NotFound = 404;

    private readonly byte[] _buffer = new byte[Frame.MinBytes];
    private int _length;

    /// <summary>Runs a session at random brokers until it ends without a failure.</summary>
    public static async Task RetryAsync(ClusterClient client, Func<AmqpLink, Task> session)
    {
        for (var node = client.Node; ; await client.PauseAsync(0.5))
        {
            var host = ClusterRun.Hosts[node.Random.Next(ClusterRun.Hosts.Length)];
            try
            {
                using var limit = new CancellationTokenSource(ClusterClient.Timeout, node.Time);
                using var socket = new SimulatedSocket(node, await node.ConnectAsync(host, SimulatedListeners.AmqpPort, limit.Token));
                var link = new AmqpLink(node, socket) { Host = host };
                await link.OpenAsync();
                await session(link);
                return;
            }
            catch (Exception e) when (e is IOException or SocketException or TimeoutException or OperationCanceledException)
            {
                client.Say($"AMQP connection to {host} ends: {e.Message}");
            }
        }
    }

    public required string Host { get; init; }

    public ValueTask SendAsync(Method method, ushort channel = 1) =>
        socket.SendAllAsync(WireWriter.ToBytes(wire => wire.Method(channel, method)));

    /// <summary>Sends a method and waits for its answer. Deliveries before the answer stay unacknowledged.</summary>
    public async Task<Method> AskAsync(Method method, ushort channel = 1)
    {
        await SendAsync(method, channel);
        while (true)
            if (await ReceiveAsync() is not BasicDeliver and var answer) return answer;
    }

    public ValueTask PublishAsync(string exchange, string body, FieldTable headers, byte priority = 0) =>
        socket.SendAllAsync(WireWriter.ToBytes(wire =>
        {
            const byte HasHeadersAndPriority = 0x28;
            byte[] properties = [HasHeadersAndPriority, 0, .. WireWriter.ToBytes(w => w.Table(headers)), priority];
            wire.Method(1, new BasicPublish(exchange, "key", Mandatory: true));
            wire.Content(1, properties, Encoding.UTF8.GetBytes(body), Frame.MinBytes);
        }));

    /// <exception cref="InvalidDataException">The broker has sent an error that no fault explains.</exception>
    public async Task<Method> ReceiveAsync() => Read(await NextAsync(FrameType.Method)) switch
    {
        ConnectionClose { Code: ConnectionForced or InternalError } close => throw new IOException(close.Text),
        ChannelClose { Code: NotFound } close => throw new IOException(close.Text),
        (ConnectionClose or ChannelClose) and var close => throw new InvalidDataException($"{Host} sends {close}"),
        var method => method,
    };

    public async Task<string> BodyAsync() => Encoding.UTF8.GetString(await NextAsync(FrameType.Body));

    private async Task OpenAsync()
    {
        await socket.SendAllAsync(Frame.Greeting.ToArray());
        await ReceiveAsync();
        var properties = FieldTable.Of(("capabilities", FieldTable.Of(("consumer_cancel_notify", true))));
        await AskAsync(new ConnectionStartOk(properties, "PLAIN", "\0guest\0guest"u8.ToArray(), "en_US"), channel: 0);
        await SendAsync(new ConnectionTuneOk(1, Frame.MinBytes, HeartbeatSeconds), channel: 0);
        await AskAsync(new ConnectionOpen("/"), channel: 0);
        await AskAsync(new ChannelOpen());
    }

    private async Task<byte[]> NextAsync(FrameType wanted)
    {
        while (true)
        {
            if (TakeFrame() is var (type, payload))
            {
                if (type == wanted) return payload;
                if (type == FrameType.Heartbeat) await socket.SendAllAsync(WireWriter.ToBytes(wire => wire.Framed(type, 0, [])));
                continue;
            }
            var count = await socket.ReceiveAsync(_buffer.AsMemory(_length)).AsTask()
                .WaitAsync(TimeSpan.FromSeconds(2 * HeartbeatSeconds), node.Time);
            _length += count > 0 ? count : throw new IOException("The broker closed the connection.");
        }
    }

    private (FrameType Type, byte[] Payload)? TakeFrame()
    {
        if (!Frame.TryRead(_buffer.AsSpan(0, _length), Frame.MinBytes, out var frame)) return null;
        var payload = frame.Payload.ToArray();
        _buffer.AsSpan(frame.Length.._length).CopyTo(_buffer);
        _length -= frame.Length;
        return (frame.Type, payload);
    }
}
