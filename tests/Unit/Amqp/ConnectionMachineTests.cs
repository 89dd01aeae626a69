using ActorBroker.Amqp.Connections;
using ActorBroker.Amqp.Wire;
using ActorBroker.Core.Quotas;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Amqp.Wire.Method;

namespace ActorBroker.Tests.Unit.Amqp;

public class ConnectionMachineTests
{
    [Fact]
    [Trait("Category", "Property")]
    public void Messages_arrive_whole_however_the_bytes_are_split() => AnyAmqp.ForAll(200, random =>
    {
        var connection = new Connection();
        var bodies = Enumerable.Range(0, 8).Select(_ => random.Bytes(random.Pick(0, 1, 4088, 10_000, 10_001))).ToList();
        var bytes = WireWriter.ToBytes(wire => bodies.ForEach(body => Publish(wire, 1, body)));
        foreach (var part in bytes.Chunk(random.Pick(7, 1000, 5000, 100_000))) connection.Receive(part);
        Assert.Equal(bodies.Select(body => body.Length > 10_000 ? "" : Convert.ToHexString(body)), connection.Bodies);
        connection.Machine.ChannelEnded(1, null);
        Assert.Equal((Phase.Running, 0), (connection.Machine.Phase, connection.Machine.BacklogBytes));
    });

    [Fact]
    [Trait("Category", "Property")]
    public void No_input_causes_an_exception_or_a_second_close() => AnyAmqp.ForAll(1000, random =>
    {
        var connection = new Connection();
        for (var step = 0; step < 10; step++)
        {
            var bytes = WireWriter.ToBytes(wire =>
            {
                if (random.Next(2) == 0) Publish(wire, 1, random.Bytes(5));
                else wire.Method(random.Pick<ushort>(0, 1, 1, 1, 2, 3), random.AnyMethod());
            });
            if (random.Next(4) == 0) bytes[random.Next(bytes.Length)] = (byte)random.Next();
            connection.Receive(bytes);
        }

        Assert.Equal(connection.Machine.Error is null ? 0 : 1, connection.Sent.Count(method => method is ConnectionClose));
    });

    [Fact]
    public void Incomplete_messages_of_all_channels_share_one_limit()
    {
        var connection = new Connection(Requests(3 * 4000));
        connection.Receive(WireWriter.ToBytes(wire => Publish(wire, 1, new byte[(2 * 4088) + 1]))[..^9]);
        Assert.Null(connection.Machine.Error);
        connection.Receive(WireWriter.ToBytes(wire => Publish(wire, 2, new byte[9000])));
        Assert.Equal(ReplyCode.ResourceError, connection.Machine.Error?.Code);
    }

    [Fact]
    [Trait("Category", "Property")]
    public void Connections_that_compete_for_memory_complete_all_their_messages() => AnyAmqp.ForAll(100, random =>
    {
        var budget = Requests(random.Pick(1000, 6000, 20_000));
        var bytes = WireWriter.ToBytes(wire => Array.ForEach([10_000, 1, 9000], size => Publish(wire, 1, new byte[size])));
        var all = Enumerable.Range(0, 5).Select(_ => (Client: new Connection(budget), Parts: new Queue<byte[]>(bytes.Chunk(3000))))
            .ToList();
        for (var step = 0; step < 2000; step++)
        {
            var (client, parts) = all[random.Next(all.Count)];
            client.Receive(client.Machine.WantsInput && parts.TryDequeue(out var part) ? part : []);
            client.Machine.AddBacklog(1, -client.Machine.BacklogBytes);
            client.Machine.UpdateMemory();
            Assert.InRange(budget[MemoryUse.Requests].UsedBytes, 0, Math.Max(2000, budget[MemoryUse.Requests].MaxBytes / 2));
        }

        Assert.All(all, each => Assert.Equal(3, each.Client.Bodies.Count));
        Assert.Equal(0, budget[MemoryUse.Requests].UsedBytes);
    });

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_channel_that_both_sides_close_at_once_can_be_opened_again(bool clientIsFirst, bool clientAnswers)
    {
        var connection = new Connection();
        if (clientIsFirst) connection.Receive(1, new ChannelClose());
        connection.Machine.ChannelEnded(1, ReplyCode.NotFound.Because("no queue"));
        if (!clientIsFirst) connection.Receive(1, new ChannelClose());
        if (clientAnswers) connection.Receive(1, new ChannelCloseOk());
        connection.Receive(1, new ChannelOpen());
        Assert.True(connection.Sent is [ChannelClose { Code: 404 }, ChannelCloseOk, ChannelOpenOk]);
    }

    private static MemoryBudget Requests(long bytes) => new(use => use == MemoryUse.Requests ? bytes : long.MaxValue);

    private static void Publish(WireWriter wire, ushort channel, byte[] body)
    {
        wire.Method(channel, new BasicPublish("", "q"));
        wire.Content(channel, [0, 0], body, Frame.MinBytes);
    }

    /// <summary>An open connection with the channels 1 and 2.</summary>
    private sealed class Connection : IConnectionEffects
    {
        private byte[] _unused = [.. Frame.Greeting];
        private bool _isAdmitted;

        public Connection(MemoryBudget? budget = null)
        {
            var memory = new ClientMemory(budget ?? MemoryBudget.Unlimited(), "/127.0.0.1", ConnectionLimits.ConnectionBytes);
            Assert.True(memory.TryAssign("alice"));
            Machine = new(new(MessageBytes: 10_000, Hosts: []), memory, this);
            Receive(0, new ConnectionStartOk(default, "PLAIN", [], ""));
            Receive(0, new ConnectionTuneOk(0, 0, 0));
            Receive(0, new ConnectionOpen("/"));
            Receive(1, new ChannelOpen());
            Receive(2, new ChannelOpen());
            Sent.Clear();
        }

        public ConnectionMachine Machine { get; }

        public List<Method> Sent { get; } = [];

        public List<string> Bodies { get; } = [];

        public void Receive(ushort channel, Method method) => Receive(WireWriter.ToBytes(wire => wire.Method(channel, method)));

        public void Receive(byte[] bytes)
        {
            _unused = [.. _unused, .. bytes];
            if (_isAdmitted) Machine.Incoming.Admitted();
            _isAdmitted = false;
            _unused = _unused[Machine.Receive(_unused)..];
            Machine.UpdateMemory();
        }

        public void Send(ushort channel, Method method) => Sent.Add(method);

        public void RefuseProtocol() => Assert.Fail("The greeting was right.");

        public void LogIn(ConnectionStartOk login) => Machine.LoggedIn();

        public void UpdateSecret(byte[] secret) => Machine.SecretUpdated();

        public void CheckAccess(string host) => Assert.Equal("/", host);

        public void MemoryAdmitted() => _isAdmitted = true;

        public void Start(ushort channel) => Assert.Equal(Phase.Running, Machine.Phase);

        public void Pass(ushort channel, Commands commands)
        {
            for (; !commands.IsEmpty; commands.Skip(commands.Peek())) Bodies.Add(Convert.ToHexString(commands.Peek().Body));
        }
    }
}
