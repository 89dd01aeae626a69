using System.Net;
using System.Net.Sockets;
using ActorBroker.Protocol.Actors;
using static ActorBroker.ActorTests.Remote.AkkaFrames;

namespace ActorBroker.ActorTests.Remote;

/// <summary>Strangers send frames to a broker's listener that needs a login.</summary>
public sealed class AkkaListenerTests
{
    private static readonly int Cases = Environment.GetEnvironmentVariable("ACTORBROKER_LONG_TESTS") == "1" ? 20_000 : 200;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);

    private readonly int _port = Ports.Free();

    [Fact]
    public async Task Hostile_and_damaged_frames_end_only_their_own_connection()
    {
        await using var broker = await StartAsync();
        foreach (var (kind, i) in Hostile("").Keys.Select((kind, i) => (kind, i)))
        {
            var name = $"hostile{i}";
            using var stranger = await ConnectAsync(Name(name), Handshake(name), Hostile(name)[kind]);
            Assert.False(await OpensAsync(stranger), kind);
        }
        var random = new Random(1);
        for (var i = 0; i < Cases; i++)
        {
            var name = $"damaged{i}";
            byte[][] frames = [Name(name), Handshake(name), Message(name, Open), Heartbeat];
            var at = random.Next(frames.Length);
            frames[at] = Damaged(frames[at], random.GetItems([.. Hostile(name).Values], 1)[0], random);
            using var stranger = await ConnectAsync(frames);
            stranger.Socket.Shutdown(SocketShutdown.Send);
            await OpensAsync(stranger);
        }
        using var client = await ConnectAsync(Name("client"), Handshake("client"), Message("client", Open));
        Assert.True(await OpensAsync(client));
        Assert.False(broker.Stopped.IsCompleted);
    }

    [Fact]
    public async Task A_client_can_not_flood_the_mailboxes_before_its_login()
    {
        await using var broker = await StartAsync();
        using var stranger = await ConnectAsync(Name("flood"), Handshake("flood"));
        var heartbeats = Framed(Enumerable.Repeat(Heartbeat, 10_000));
        await Assert.ThrowsAsync<IOException>(async () =>
        {
            for (var i = 0; i < 1000; i++) await stranger.WriteAsync(heartbeats);
        });
    }

    /// <summary>Otherwise the broker would pass its health checks without serving .NET programs.</summary>
    [Fact]
    public async Task The_broker_stops_if_the_actor_system_of_the_listener_fails()
    {
        await using var broker = await StartAsync(transport: "No.Such.Transport");
        await broker.Stopped.WaitAsync(Patience);
    }

    /// <summary>Reads until the broker has opened a session, or has closed the connection.</summary>
    private static async Task<bool> OpensAsync(NetworkStream connection)
    {
        using var patience = new CancellationTokenSource(Patience);
        var size = new byte[sizeof(int)];
        try
        {
            while (true)
            {
                await connection.ReadExactlyAsync(size, patience.Token);
                var frame = new byte[BitConverter.ToInt32(size)];
                await connection.ReadExactlyAsync(frame, patience.Token);
                if (frame.AsSpan().IndexOf(Payload(SessionSerializer.Id, "O", []).AsSpan(2)) >= 0) return true;
            }
        }
        catch (IOException)
        {
            return false;
        }
    }

    private static byte[] Framed(IEnumerable<byte[]> frames) =>
        [.. frames.SelectMany(frame => BitConverter.GetBytes(frame.Length).Concat(frame))];

    private async Task<NetworkStream> ConnectAsync(params byte[][] frames)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, _port);
        var connection = new NetworkStream(socket, ownsSocket: true);
        await connection.WriteAsync(Framed(frames));
        return connection;
    }

    private Task<EmbeddedBroker> StartAsync(string? transport = null)
    {
        var options = new EmbeddedBrokerOptions
        {
            Configs =
            {
                ["listeners"] = $"SASL_PLAINTEXT://127.0.0.1:0,SASL_AKKA://127.0.0.1:{_port}",
                ["authentication.timeout.ms"] = "3600000",
                ["akka-clients.remote.transport-failure-detector.acceptable-heartbeat-pause"] = "1h",
            },
        };
        if (transport is not null) options.Configs["akka-clients.remote.client-tcp.transport-class"] = transport;
        return EmbeddedBroker.StartAsync(options);
    }
}
