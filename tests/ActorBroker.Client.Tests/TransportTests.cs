using System.Collections.Concurrent;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using System.Text;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Actors;
using ActorBroker.Protocol.Kafka;
using Akka.Actor;

namespace ActorBroker.Client.Tests;

/// <summary>Clients and a broker, over Akka.Remote and within the broker's process.</summary>
public sealed class TransportTests
{
    private static readonly CancellationToken None = CancellationToken.None;

    /// <summary>Akka.Remote does not close silent connections.</summary>
    private static readonly (string, string)[] PatientAkka =
    [
        ("akka-clients.remote.handshake-timeout", "1h"), ("akka-clients.remote.transport-failure-detector.acceptable-heartbeat-pause", "1h"),
    ];

    private readonly int _port = Ports.Free();

    private HostAndPort Address => new("127.0.0.1", _port);

    private ClientOptions OverAkka => new([Address]) { ConnectTimeout = TimeSpan.FromMinutes(1), Connect = AkkaConnector.ConnectorOf(new()) };

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Large_and_small_records_are_stored_and_read(bool inProcess)
    {
        await using var broker = await StartAsync();
        await using var client = new ActorBrokerClient(inProcess ? InProcessConnector.OptionsFor(broker.Gateway, new()) : OverAkka);
        var values = new[] { 10, 1_000_000, 0, 200_000 }.Select(size => new string('x', size)).ToArray();
        var producer = client.CreateProducer<string>();
        for (var i = 0; i < values.Length; i++) Assert.Equal(i, (await producer.SendAsync(new("t", null, values[i]))).Offset);
        await using var consumer = client.CreateConsumer<string>("g", o => o with { OffsetReset = OffsetReset.Earliest });
        consumer.Subscribe("t");
        var read = new List<string?>();
        await foreach (var record in consumer.ReadAsync())
        {
            read.Add(record.Value);
            if (read.Count == values.Length) break;
        }
        Assert.Equal(values, read);
    }

    [Theory]
    [InlineData("secret")]
    [InlineData("wrong")]
    public async Task A_program_logs_in_over_Akka(string password)
    {
        await using var broker = await EmbeddedBroker.StartAsync(new()
        {
            Configs =
            {
                ["listeners"] = $"PLAINTEXT://127.0.0.1:0,AKKA://{Address}",
                ["listener.security.protocol.map"] = "AKKA:SASL_AKKA",
                ["sasl.users.alice"] = "secret",
            },
        });
        await using var client = new KafkaClient(ClientOptions.OfProgram(new()
        {
            ["bootstrap.servers"] = $"{Address}",
            ["security.protocol"] = "SASL_PLAINTEXT",
            ["sasl.username"] = "alice",
            ["sasl.password"] = password,
        }));
        var metadata = client.RefreshAsync(null, None);
        if (password == "secret") Assert.Single((await metadata).Brokers);
        else Assert.Equal(ErrorCode.SaslAuthenticationFailed, (await Assert.ThrowsAsync<KafkaException>(() => metadata)).Code);
    }

    [Fact]
    public async Task A_client_goes_on_when_the_broker_has_restarted_at_the_same_address()
    {
        var folder = Directory.CreateTempSubdirectory();
        try
        {
            ActorBrokerClient client;
            await using (await StartAsync(folder.FullName))
            {
                client = new ActorBrokerClient(OverAkka);
                Assert.Equal(0, (await client.CreateProducer<string>().SendAsync(new("t", null, "a"))).Offset);
            }
            var sending = client.CreateProducer<string>().SendAsync(new("t", null, "b")); // While there is no broker.
            await using (await StartAsync(folder.FullName)) Assert.Equal(1, (await sending).Offset);
            await client.DisposeAsync();
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    /// <summary>Both actor systems live on, so Akka.Remote resumes their association, which it does with an acknowledgement.</summary>
    [Fact]
    public async Task A_client_connects_again_after_its_connection_to_a_running_broker_broke()
    {
        await using var broker = await StartAsync();
        using var relay = new TcpListener(IPAddress.Loopback, 0);
        relay.Start();
        var address = new HostAndPort("127.0.0.1", ((IPEndPoint)relay.LocalEndpoint).Port);
        var sockets = new ConcurrentQueue<TcpClient>();
        _ = ForwardAsync();
        for (var round = 0; round < 3; round++)
        {
            await UntilAsync(AnswersAsync);
            while (sockets.TryDequeue(out var socket)) socket.Dispose();
        }

        // The acknowledgement is sent with the second request at the latest. An attempt may fail because of the last connection's end.
        async Task<bool> AnswersAsync()
        {
            var failure = await Record.ExceptionAsync(async () =>
            {
                await using var first = await BrokerConnection.ConnectAsync(address, OverAkka, None);
                await using var second = await BrokerConnection.ConnectAsync(address, OverAkka, None);
                await first.SendAsync(new MetadataRequest { Topics = [] }, None);
            });
            return failure is null;
        }

        async Task ForwardAsync()
        {
            while (true)
            {
                var (from, to) = (await relay.AcceptTcpClientAsync(), new TcpClient(Address.Host, Address.Port));
                sockets.Enqueue(from);
                sockets.Enqueue(to);
                _ = Task.WhenAny(from.GetStream().CopyToAsync(to.GetStream()), to.GetStream().CopyToAsync(from.GetStream()))
                    .ContinueWith(_ => Array.ForEach([from, to], socket => socket.Dispose()), TaskScheduler.Default);
            }
        }
    }

    [Fact]
    public async Task A_broker_on_all_interfaces_has_the_address_that_the_client_uses()
    {
        await using var broker = await StartAsync(listener: $"AKKA://0.0.0.0:{_port}");
        foreach (var host in new[] { "localhost", "127.0.0.1", "127.0.0.2" })
        {
            var address = new HostAndPort(host, _port);
            await using var connection = await BrokerConnection.ConnectAsync(address, OverAkka, None);
            var returned = Assert.Single((await connection.SendAsync(new MetadataRequest { Topics = [] }, None)).Brokers);
            Assert.Equal(address, new HostAndPort(returned.Host, returned.Port));
        }
    }

    [Fact]
    public async Task A_client_that_reaches_a_broker_by_two_addresses_can_use_both()
    {
        await using var broker = await StartAsync(listener: $"AKKA://0.0.0.0:{_port}");
        var connections = new List<BrokerConnection>();
        foreach (var host in new[] { "localhost", "127.0.0.1", "localhost", "127.0.0.1" })
        {
            connections.Add(await BrokerConnection.ConnectAsync(new(host, _port), OverAkka, None));
            foreach (var connection in connections) await connection.SendAsync(new MetadataRequest { Topics = [] }, None);
        }
        foreach (var connection in connections) await connection.DisposeAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_new_topic_is_announced(bool inProcess)
    {
        await using var broker = await StartAsync();
        await using var client = new KafkaClient(inProcess ? InProcessConnector.OptionsFor(broker.Gateway, new()) : OverAkka);
        var changes = 0;
        client.MetadataChanged += () => Interlocked.Increment(ref changes);
        var connection = await client.AnyAsync(None);
        await connection.SendAsync(new CreateTopicsRequest([new() { Name = "t" }]), None);
        await UntilAsync(() => Volatile.Read(ref changes) > 0);
    }

    [Fact]
    public async Task A_disposed_client_leaves_no_connection_and_the_next_client_makes_a_new_one()
    {
        await using var broker = await StartAsync();
        await (await BrokerConnection.ConnectAsync(Address, OverAkka, None)).DisposeAsync();
        await UntilAsync(() => !IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpConnections()
            .Any(connection => connection.RemoteEndPoint.Port == _port && connection.State == TcpState.Established));
        await using var next = await BrokerConnection.ConnectAsync(Address, OverAkka, None);
    }

    [Fact]
    public async Task Without_a_broker_connecting_fails_at_once_with_the_reason()
    {
        var refused = await Assert.ThrowsAsync<IOException>(() => BrokerConnection.ConnectAsync(Address, OverAkka, None));
        Assert.Contains("refused", refused.Message, StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public async Task A_client_in_the_process_of_a_stopped_broker_fails_at_once()
    {
        var broker = await StartAsync();
        var options = InProcessConnector.OptionsFor(broker.Gateway, new());
        await using (await BrokerConnection.ConnectAsync(InProcessConnector.Address, options, None)) await broker.DisposeAsync();
        var stopped = await Assert.ThrowsAsync<IOException>(() => BrokerConnection.ConnectAsync(InProcessConnector.Address, options, None));
        Assert.Contains("stopped", stopped.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_that_may_not_use_one_broker_asks_another()
    {
        await using var broker = await StartAsync();
        var (options, forbidden) = (InProcessConnector.OptionsFor(broker.Gateway, new()), new HostAndPort("forbidden", 1));
        await using var client = new KafkaClient(options with
        {
            BootstrapServers = [forbidden, InProcessConnector.Address],
            Connect = (address, cancellation) =>
                address == forbidden ? throw new KafkaException(ErrorCode.SecurityDisabled) : options.Connect(address, cancellation),
        });
        Assert.Single((await client.RefreshAsync(null, None)).Brokers);
    }

    /// <summary>A broker that is cut off from the others closes the connection that asks for metadata, and keeps the producer's.</summary>
    [Fact]
    public async Task A_client_asks_the_brokers_in_turn_while_they_close_its_connections()
    {
        await using var broker = await StartAsync();
        var options = InProcessConnector.OptionsFor(broker.Gateway, new());
        HostAndPort a = new("a", 1), b = new("b", 1);
        await using var client = new KafkaClient(options with
        {
            BootstrapServers = [a, b],
            Connect = (_, cancellation) => options.Connect(InProcessConnector.Address, cancellation),
        });
        await client.ConnectionAsync(a, Purpose.Produce, None);
        foreach (var expected in new[] { a, b, a, b })
        {
            var connection = await client.AnyAsync(None);
            Assert.Equal(expected, connection.Address);
            connection.Abort("the broker has closed it");
        }
    }

    [Fact]
    public async Task A_connection_in_the_process_that_is_cancelled_is_closed()
    {
        using var system = ActorSystem.Create("silent");
        var gateway = Inbox.Create(system);
        using var cancellation = new CancellationTokenSource();
        var connecting = InProcessConnector.OptionsFor(gateway.Receiver, new()).Connect(InProcessConnector.Address, cancellation.Token);
        var open = (Session.OpenInProcess)await gateway.ReceiveAsync(TimeSpan.FromSeconds(60));
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => connecting);
        Assert.Equal(0, await open.Stream.ReceiveAsync(new byte[1]).AsTask().WaitAsync(TimeSpan.FromMinutes(1)));
    }

    [Fact]
    public async Task At_the_port_for_Kafka_clients_the_error_names_the_right_listener()
    {
        await using var broker = await StartAsync();
        Assert.True(HostAndPort.TryParse(broker.BootstrapServers, out var address));
        var wrong = await Assert.ThrowsAsync<IOException>(() => BrokerConnection.ConnectAsync(address, OverAkka, None));
        Assert.Contains("AKKA", wrong.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("GET / HTTP/1.1\r\nHost: broker\r\n\r\n")]
    [InlineData("\u0004\0\0\0****")]
    public async Task Bytes_of_another_protocol_only_end_their_connection(string text)
    {
        await using var broker = await StartAsync();
        await using var connection = await BrokerConnection.ConnectAsync(Address, OverAkka, None);
        using var other = await TcpTransport.ConnectAsync(Address, None);
        await other.SendAsync(Encoding.Latin1.GetBytes(text));
        await EndAsync(other);
        await connection.SendAsync(new MetadataRequest { Topics = [] }, None);
    }

    [Theory]
    [InlineData("AKKA")]
    [InlineData("SASL_AKKA")]
    public async Task A_connection_without_a_login_is_closed_and_one_with_a_login_stays_open(string protocol)
    {
        await using var broker = await StartAsync(configs:
        [
            .. PatientAkka, ("listener.security.protocol.map", $"AKKA:{protocol}"), ("sasl.users.alice", "secret"), ("authentication.timeout.ms", "3000"),
        ]);
        await using var connection = await BrokerConnection.ConnectAsync(Address, ClientOptions.OfProgram(new()
        {
            ["bootstrap.servers"] = $"{Address}",
            ["security.protocol"] = protocol == "AKKA" ? "PLAINTEXT" : "SASL_PLAINTEXT",
            ["sasl.username"] = "alice",
            ["sasl.password"] = "secret",
        }), None);
        using var silent = await TcpTransport.ConnectAsync(Address, None);
        await EndAsync(silent);
        await connection.SendAsync(new MetadataRequest { Topics = [] }, None);
    }

    [Theory]
    [InlineData("max.connections")]
    [InlineData("max.connections.per.ip")]
    public async Task The_limits_of_connections_also_apply_to_those_without_a_session(string key)
    {
        await using var broker = await StartAsync(configs: [.. PatientAkka, (key, "1"), ("authentication.timeout.ms", "3600000")]);
        using (await TcpTransport.ConnectAsync(Address, None))
        {
            using var second = await TcpTransport.ConnectAsync(Address, None);
            await EndAsync(second);
        }
        await UntilAsync(async () => // The broker notices the end of the first connection.
        {
            try
            {
                await using var client = await BrokerConnection.ConnectAsync(Address, OverAkka, None);
                return true;
            }
            catch (IOException)
            {
                return false;
            }
        });
    }

    [Fact]
    public async Task Too_many_connections_are_refused()
    {
        await using var broker = await StartAsync(configs: ("max.connections", "1"));
        await using var first = await BrokerConnection.ConnectAsync(Address, OverAkka, None);
        var refused = await Assert.ThrowsAsync<IOException>(() => BrokerConnection.ConnectAsync(Address, OverAkka, None));
        Assert.Contains("max.connections", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Many_connections_share_one_and_a_client_that_does_not_read_delays_none()
    {
        await using var broker = await StartAsync();
        await using var client = new ActorBrokerClient(OverAkka);
        for (var i = 0; i < 20; i++) await client.CreateProducer<string>().SendAsync(new("t", null, new string('x', 500_000)));

        // Requests 10 MB several times, and reads nothing.
        using var silent = await OverAkka.Connect(Address, None);
        using var request = new WireWriter();
        for (var i = 0; i < 10; i++)
        {
            var frame = request.BeginFrame();
            RequestHeader.Write(request, ApiKey.Fetch, 11, i, "silent");
            new FetchRequest { Topics = [new("t", default, [new() { PartitionMaxBytes = int.MaxValue }])] }.Write(request, 11);
            request.EndFrame(frame);
        }
        await silent.SendAsync(request.WrittenMemory);

        var connections = await Task.WhenAll(
            Enumerable.Range(0, 200).Select(_ => BrokerConnection.ConnectAsync(Address, OverAkka, None)));
        await Task.WhenAll(connections.Select(c => c.SendAsync(new MetadataRequest(), None)));
        foreach (var connection in connections) await connection.DisposeAsync();
    }

    /// <summary>Waits until the broker closes the connection.</summary>
    private static async Task EndAsync(DuplexStream connection)
    {
        var buffer = new byte[100];
        try
        {
            while (await connection.ReceiveAsync(buffer).AsTask().WaitAsync(TimeSpan.FromSeconds(60)) > 0)
            {
            }
        }
        catch (IOException)
        {
            // Reset.
        }
    }

    private Task<EmbeddedBroker> StartAsync(
        string? folder = null, string? listener = null, params (string Key, string Value)[] configs)
    {
        var options = new EmbeddedBrokerOptions { DataDirectory = folder };
        options.Configs["listeners"] = $"PLAINTEXT://127.0.0.1:0,{listener ?? $"AKKA://{Address}"}";
        foreach (var (key, value) in configs) options.Configs[key] = value;
        return EmbeddedBroker.StartAsync(options);
    }
}
