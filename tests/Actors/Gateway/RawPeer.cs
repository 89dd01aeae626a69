using System.Net;
using System.Net.Sockets;
using System.Text;
using ActorBroker.Messages;
using ActorBroker.Messages.Wire;
using static ActorBroker.Gateway.Remoting.AkkaFrames;

namespace ActorBroker.Tests.Actors.Gateway;

/// <summary>Writes the frames of Akka.Remote as a stranger does.</summary>
internal static class RawPeer
{
    public const string Gateway = "akka.tcp://actorbroker@mapped:1234/user/gateway", Sender = "akka.tcp://raw@h:1/user/a#12";

    public static byte[] Hello => Handshake("raw", "h", 1, "tcp", 77);

    /// <summary>Well-formed messages that Akka would deserialize, obey or buffer.</summary>
    public static Dictionary<string, byte[]> Hostile => new()
    {
        ["Kill for the guardian"] = Tell(MiscSerializer, "K", [], to: "akka.tcp://actorbroker@mapped:1234/user"),
        ["Kill for the gateway"] = Tell(MiscSerializer, "K", []),
        ["a failure that names a type"] = Tell(MiscSerializer, "STF", Field(1, Field(1, "secret System.Data.DataSet"u8))),
        ["a nested configuration"] = Tell(MiscSerializer, "ID", Field(1, PayloadOf(MiscSerializer, "CF", "secret=${b}"u8))),
        ["an identity with a nested configuration"] =
            Tell(MiscSerializer, "AID", Field(1, PayloadOf(MiscSerializer, "CF", "secret=${b}"u8))),
        ["JSON"] = Tell(1, "", "{\"$type\":\"secret\"}"u8),
        ["a serializer with a negative id"] = Tell(-5, "", "secret"u8),
        ["a selection in a selection"] = Tell(SelectionSerializer, "", Field(1, PayloadOf(SelectionSerializer, "", "secret"u8))),
        ["a remote deployment"] = Tell(3, "", "secret"u8, to: "akka.tcp://actorbroker@mapped:1234/remote"),
        ["a notice of the allow-list"] = Tell(GatewaySerializer.Id, "!closed", "secret"u8),
        ["the actor of another connection"] =
            Tell(GatewaySerializer.Id, "init1", "secret"u8, "akka.tcp://actorbroker@gateway:1/user/peer-2"),
        ["a system message"] =
            Framed(Field(1, Field(2, [.. Field(1, Field(1, Utf8(Gateway))), .. Field(2, PayloadOf(22, "", "secret"u8))]))),
        ["an acknowledgement"] = Acknowledgement(5),
    };

    public static byte[] Tell(Request request) =>
        Tell(GatewaySerializer.Id, MessageCodec.ManifestOf(request), MessageCodec.WriteRequest(request, Frames.DefaultBytes));

    public static byte[] Tell(int serializer, string manifest, ReadOnlySpan<byte> content, string to = Gateway) =>
        Message(Utf8(to), new(content, serializer, Utf8(manifest)), Utf8(Sender));

    public static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(text);

    /// <summary>Changes, inserts or removes bytes, or puts a part of other bytes in their place.</summary>
    public static byte[] Damaged(byte[] bytes, byte[] other, Random random)
    {
        var at = random.Next(bytes.Length + 1);
        var from = random.Next(other.Length + 1);
        var after = bytes[Math.Min(at + 1, bytes.Length)..];
        byte[] damaged = random.Next(5) switch
        {
            0 => [.. bytes[..at], (byte)random.Next(256), .. bytes[at..]],
            1 => [.. bytes[..at], .. after],
            2 => [.. bytes[..at], .. other[from..]],
            _ => [.. bytes[..at], (byte)random.Next(random.Next(2) == 0 ? 256 : 48), .. after],
        };
        return random.Next(3) == 0 ? Damaged(damaged, other, random) : damaged;
    }

    public static async Task<NetworkStream> ConnectAsync(int port, params byte[][] frames)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, port);
        var connection = new NetworkStream(socket, ownsSocket: true);
        await connection.WriteAsync(frames.SelectMany(frame => frame).ToArray());
        return connection;
    }

    /// <summary>Reads until a frame contains the text.</summary>
    /// <returns><c>false</c>: the broker has closed the connection before.</returns>
    public static async Task<bool> ReceivesAsync(NetworkStream connection, string text)
    {
        using var timeout = new CancellationTokenSource(StockPeer.MaxWait);
        var size = new byte[SizeBytes];
        try
        {
            while (true)
            {
                await connection.ReadExactlyAsync(size, timeout.Token);
                var frame = new byte[BitConverter.ToInt32(size)];
                await connection.ReadExactlyAsync(frame, timeout.Token);
                if (frame.AsSpan().IndexOf(Utf8(text)) >= 0) return true;
            }
        }
        catch (IOException)
        {
            return false;
        }
    }

    private static byte[] PayloadOf(int serializer, string manifest, ReadOnlySpan<byte> content) =>
        [.. Field(1, content), .. Number(2, (ulong)serializer), .. Field(3, Utf8(manifest))];
}
