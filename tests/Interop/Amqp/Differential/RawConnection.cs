using System.Net.Sockets;
using System.Text;

namespace ActorBroker.Tests.Interop.Amqp.Differential;

/// <summary>A connection as the user guest, without heartbeats. Its calls block.</summary>
internal sealed class RawConnection : IDisposable
{
    private static readonly string[] _capabilities = ["publisher_confirms", "basic.nack", "consumer_cancel_notify"];
    private readonly TcpClient _socket;
    private readonly BufferedStream _input;

    public RawConnection(Uri broker)
    {
        _socket = new(broker.Host, broker.Port) { NoDelay = true, ReceiveTimeout = (int)ChildProcess.MaxWait.TotalMilliseconds };
        _input = new(_socket.GetStream());
        _socket.Client.Send("AMQP\0\0\u0009\u0001"u8);
        Receive();
        var client = new Table { ["capabilities"] = _capabilities.ToDictionary(name => name, object? (_) => true) };
        var response = "\0guest\0guest"u8.ToArray();
        Send(new(default, Method.ConnectionStartOk, new { client, mechanism = "PLAIN", response, locale = "en_US" }));
        Receive();
        Send(new(default, Method.ConnectionTuneOk, new { channels = (short)100, frameBytes = 131_072, heartbeat = (short)0 }));
        Send(new(default, Method.ConnectionOpen, new { host = "/", capabilities = "", insist = false }));
        Receive();
    }

    public void Send(Step step) => _socket.Client.Send(Frames.Of(step));

    public (ushort Channel, FieldReader Fields) Receive(byte type = Frames.MethodType)
    {
        var header = Read(7);
        Assert.Equal(type, header.Number(1));
        var frame = ((ushort)header.Number(2), Read(header.Number(4)));
        Assert.Equal(0xCE, _input.ReadByte());
        return frame;
    }

    /// <summary>Receives the properties and the body that follow a method, as text.</summary>
    public string ReceiveContent()
    {
        var header = Receive(Frames.HeaderType).Fields;
        var body = new List<byte>();
        Assert.Equal(60 << 16, header.Number(4));
        for (var size = header.Number(8); body.Count < size;) body.AddRange(Receive(Frames.BodyType).Fields.Rest());
        return $"body={Encoding.UTF8.GetString([.. body])} {header.Properties()}";
    }

    public void Dispose() => _socket.Dispose();

    private FieldReader Read(long count)
    {
        var bytes = new byte[count];
        _input.ReadExactly(bytes);
        return new(bytes);
    }
}
