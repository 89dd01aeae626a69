using System.Text;
using ActorBroker.Protocol.Actors;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.ActorTests.Remote;

/// <summary>Writes the frames of Akka.Remote as a stranger does: field by field.</summary>
internal static class AkkaFrames
{
    public const string Gateway = "akka.tcp://actorbroker@127.0.0.1:9192/user/gateway";

    /// <summary>The ids of Akka's serializers.</summary>
    public const int Json = 1, Selection = 6, Misc = 16, SystemMessage = 22;

    public static readonly byte[] Heartbeat = Field(2, Number(1, 3));

    /// <summary>The field with which Akka acknowledges that it has got no system message.</summary>
    public static byte[] NothingReceived => Field(1, Fixed(1, ulong.MaxValue));

    public static byte[] Open => Payload(SessionSerializer.Id, "o", OpenContent());

    /// <summary>Frames for a client with this name that must end its connection, after a correct handshake.</summary>
    public static Dictionary<string, byte[]> Hostile(string system) => new()
    {
        ["Kill for the guardian"] = Message(system, Payload(Misc, "K", []), to: "akka.tcp://actorbroker@127.0.0.1:9192/user"),
        ["Kill for the gateway"] = Message(system, Payload(Misc, "K", [])),
        ["a failure that names a type"] =
            Message(system, Payload(Misc, "STF", Field(1, Field(1, "System.Data.DataSet, System.Data.Common")))),
        ["a nested configuration"] = Message(system, Payload(Misc, "ID", Field(1, Payload(Misc, "CF", "a=${b}\nb=${a}"u8.ToArray())))),
        ["JSON"] = Message(system, Payload(Json, "", "{}"u8.ToArray())),
        ["an actor selection"] = Message(system, Payload(Selection, "", Field(1, Open))),
        ["a system message"] = Message(system, Payload(SystemMessage, "", [])),
        ["a sequence number"] = Message(system, Open, sequence: 5),
        ["an acknowledgement"] = Field(1, Field(1, Fixed(1, 1))),
        ["a request for a system message"] = Field(1, Field(1, Fixed(1, ulong.MaxValue), Fixed(2, 1))),
        ["Kill behind an empty acknowledgement"] = Field(1, NothingReceived, Envelope(system, Payload(Misc, "K", []))),
        ["a message for clients"] = Message(system, Payload(SessionSerializer.Id, "O", new byte[11])),
        ["a damaged message"] = Message(system, Payload(SessionSerializer.Id, "o", [1])),
        ["a second serializer, which protobuf prefers"] = Message(system, [.. Open, .. Number(2, Misc)]),
        ["a second message, which protobuf merges"] = [.. Message(system, Open), .. Message(system, Payload(Misc, "K", []))],
        ["another recipient"] = Message(system, Open, to: "akka.tcp://actorbroker@127.0.0.1:9192/user/other"),
        ["a system actor"] = Message(system, Open, to: "akka.tcp://actorbroker@127.0.0.1:9192/system/gateway"),
        ["a recipient in another system"] = Message(system, Open, to: "akka.tcp://other@127.0.0.1:9192/user/gateway"),
        ["the name of another client"] = Message("victim", Open),
        ["the broker as the sender"] = Message("actorbroker", Open),
        ["a second handshake"] = Handshake(system),
        ["a quarantine"] = Field(2, Number(1, 5)),
        ["an empty frame"] = [],
    };

    public static byte[] Name(string system) => [0, (byte)StreamFrame.Client, 0, 0, 0, 0, .. Encoding.UTF8.GetBytes(system)];

    public static byte[] Handshake(string system, string host = "h") =>
        Field(2, Number(1, 1), Field(2, Field(1, Field(1, system), Field(2, host), Number(3, 1), Field(4, "tcp")), Fixed(2, 77)));

    public static byte[] Message(string system, byte[] payload, string to = Gateway, ulong sequence = ulong.MaxValue) =>
        Container(Envelope(system, payload, to, sequence));

    public static byte[] Container(params byte[][] fields) => Field(1, fields);

    public static byte[] Envelope(string system, byte[] payload, string to = Gateway, ulong sequence = ulong.MaxValue) => Field(
        2, Field(1, Field(1, to)), Field(2, payload), Field(4, Field(1, $"akka.tcp://{system}@h:1/user/a#12")), Fixed(5, sequence));

    public static byte[] Payload(int serializer, string manifest, byte[] content) =>
        [.. Field(1, content), .. Number(2, serializer), .. Field(3, manifest)];

    /// <summary>Changes, inserts or removes bytes, or puts a part of another frame in their place.</summary>
    public static byte[] Damaged(byte[] frame, byte[] other, Random random)
    {
        var (at, from) = (random.Next(frame.Length + 1), random.Next(other.Length + 1));
        var after = frame[Math.Min(at + 1, frame.Length)..];
        byte[] damaged = random.Next(5) switch
        {
            0 => [.. frame[..at], (byte)random.Next(256), .. frame[at..]],
            1 => [.. frame[..at], .. after],
            2 => [.. frame[..at], .. other[from..]],
            _ => [.. frame[..at], (byte)random.Next(random.Next(2) == 0 ? 256 : 48), .. after],
        };
        return random.Next(3) == 0 ? Damaged(damaged, other, random) : damaged;
    }

    private static byte[] OpenContent()
    {
        using var wire = new WireWriter();
        wire.Int32(1);
        wire.Int16(Session.Version);
        wire.Int16(Session.Version);
        wire.String("here", flexible: true);
        wire.Int32(1000);
        wire.NoTags();
        return wire.WrittenSpan.ToArray();
    }

    private static byte[] Field(int number, string text) => Field(number, Encoding.UTF8.GetBytes(text));

    private static byte[] Field(int number, params byte[][] parts) =>
        [(byte)((number << 3) | 2), .. Varint(parts.Sum(part => part.Length)), .. parts.SelectMany(part => part)];

    private static byte[] Number(int number, int value) => [(byte)(number << 3), .. Varint(value)];

    private static byte[] Fixed(int number, ulong value) => [(byte)((number << 3) | 1), .. BitConverter.GetBytes(value)];

    private static byte[] Varint(int value) => value < 0x80 ? [(byte)value] : [(byte)(value | 0x80), .. Varint(value >> 7)];
}
