using System.Text;
using System.Text.RegularExpressions;
using ActorBroker.Messages;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Gateway.Remoting.AkkaFrames;

namespace ActorBroker.Gateway.Remoting;

/// <summary>The result of checking a peer's frame. Both frames are null if that frame only shows that the peer is alive.</summary>
/// <param name="ToAkka">A frame for the gateway's actor system.</param>
/// <param name="Cost">The <see cref="Encoded.Cost"/> of the message in <paramref name="ToAkka"/>.</param>
/// <param name="Ends">True if the peer ends the connection.</param>
internal readonly record struct Admission(byte[]? ToAkka = null, int Cost = 0, byte[]? ToPeer = null, bool Ends = false);

/// <summary>Filters traffic from one peer. Akka.Remote receives only frames that this type has written.</summary>
/// <remarks>
/// <para>Akka deserializes a message before <c>untrusted-mode</c> applies, and its own serializers load the types, parse the configurations
/// and unpack the nested messages that the peer chooses. So each message becomes an <see cref="Encoded"/> for the connection's actor: a
/// request keeps its bytes, and any other message loses them.</para>
/// <para>The peer sees one actor, <c>/user/gateway</c>, at whatever address it has dialled. No such actor exists in the system, so this
/// type answers Identify and Watch for it.</para>
/// </remarks>
/// <param name="uid">The peer treats each connection as a new process, so it resends no system messages and keeps no quarantine.</param>
internal sealed partial class AkkaAllowList(PeerPaths paths, ulong uid)
{
    /// <summary>These limits leave room for the rest of an envelope within <see cref="Messages.Wire.Frames.EnvelopeBytes"/>.</summary>
    private const int MaxPathBytes = 1500, MaxAddressBytes = 400;

    private const int MaxManifestBytes = 32, MaxIdentifyBytes = 1024, MaxSelectedNames = 8;
    private const string GatewayPath = "/user/gateway", WatcherPath = "/system/remote-watcher";

    /// <summary>The protocol is tcp or ssl.tcp, or null before the handshake.</summary>
    private volatile string? _protocol;

    /// <summary>The path of the gateway at the address that the peer has dialled. It is empty before the first message.</summary>
    private volatile byte[] _gateway = [];

    /// <summary>The name of the peer's actor system. It is null before the handshake.</summary>
    public string? PeerSystem { get; private set; }

    /// <summary>Returns a frame with a notice for the connection's actor.</summary>
    public Admission Notice(ReadOnlySpan<byte> manifest, ReadOnlySpan<byte> sender = default, ReadOnlySpan<byte> content = default) => new(
        Message(paths.Actor, new(content, GatewaySerializer.Id, manifest), paths.ToInner(sender)), Encoded.CostOf(content.Length));

    /// <param name="frame">A frame of the peer, without its size.</param>
    /// <exception cref="WireException">The frame is not of Akka.Remote. The message has no text that the peer has chosen.</exception>
    public Admission Admit(ReadOnlySpan<byte> frame)
    {
        var fields = new ProtobufFields(frame);
        var admission = fields.Has(1) ? AdmitContainer(fields.Message(1)) : AdmitCommand(fields.Message(2));
        fields.End();
        return admission;
    }

    /// <param name="frame">A frame of the gateway's actor system, without its size.</param>
    /// <returns>The frame for the peer, or null if the peer gets no frame.</returns>
    public byte[]? Readdress(ReadOnlySpan<byte> frame)
    {
        var fields = new ProtobufFields(frame);
        if (!fields.Has(1))
            return fields.Message(2).Number(1) == Associate
                ? Handshake(PeerPaths.SystemName, PeerPaths.OwnHost, PeerPaths.Port, _protocol!, uid)
                : Framed(frame);
        var container = fields.Message(1);
        _ = container.Bytes(1); // An acknowledgement is for an earlier connection with this slot.
        if (!container.Has(2)) return null;
        var envelope = new Envelope(container.Message(2));
        return paths.ToOuter(envelope.Recipient) is { } recipient ? Message(recipient, envelope.Payload, _gateway) : null;
    }

    private Admission AdmitCommand(ProtobufFields command)
    {
        var type = command.Number(1);
        if (type == Associate) return AdmitHandshake(command.Message(2));
        Require(_protocol is not null, "received a command before the handshake");
        return new(Ends: type != Heartbeat);
    }

    private Admission AdmitHandshake(ProtobufFields handshake)
    {
        var origin = handshake.Message(1);
        var system = origin.Text(1);
        _ = origin.Bytes(2); // The gateway never dials the peer's host and port, so they need not be reachable.
        _ = origin.Number(3);
        var protocol = origin.Text(4);
        Require(_protocol is null && protocol is "tcp" or "ssl.tcp" && SystemName().IsMatch(system), "duplicate or invalid handshake");
        PeerSystem = system;
        _protocol = protocol;
        return new(Handshake(PeerPaths.PeerSystem, paths.PeerHost, PeerPaths.Port, "tcp", uid));
    }

    private Admission AdmitContainer(ProtobufFields container)
    {
        Require(_protocol is not null, "received a message before the handshake");
        _ = container.Bytes(1); // Akka acknowledges after it has connected again, although the gateway sends no system messages.
        var admission = container.Has(2) ? AdmitEnvelope(new(container.Message(2))) : default;
        container.End();
        return admission;
    }

    private Admission AdmitEnvelope(in Envelope envelope)
    {
        // Watch needs nothing more, because the gateway ends only with its process. Other system messages must have no effect.
        if (envelope.Sequence != Envelope.NoSequence) return new(ToPeer: Acknowledgement(envelope.Sequence));
        var length = PeerPaths.AddressLength(envelope.Recipient);
        Require(length is > 0 and <= MaxAddressBytes, "invalid recipient address");
        Require(envelope.Sender.Length <= MaxPathBytes && envelope.Recipient.Length <= MaxPathBytes, "actor path is too long");
        if (_gateway.Length == 0) _gateway = [.. envelope.Recipient[..length], .. Encoding.UTF8.GetBytes(GatewayPath)];
        var path = Encoding.UTF8.GetString(envelope.Recipient[length..]).TrimEnd('/');
        if (envelope.Payload.Serializer != SelectionSerializer) return AdmitMessage(path, envelope.Payload, envelope.Sender);
        var selection = new ProtobufFields(envelope.Payload.Content);
        var payload = Payload.Read(selection.Message(1));
        for (var i = 0; i < MaxSelectedNames && selection.Has(2); i++)
        {
            var step = selection.Message(2);
            _ = step.Number(1); // Parents and patterns get a path that is not the gateway's.
            path = $"{path}/{step.Text(2)}";
        }
        return AdmitMessage(path, payload, envelope.Sender);
    }

    private Admission AdmitMessage(string path, in Payload payload, ReadOnlySpan<byte> sender)
    {
        if (payload.Is(MiscSerializer, "ID"u8) && payload.Content.Length <= MaxIdentifyBytes)
        {
            // The id is returned unchanged, so it may have any type.
            byte[] identity = [.. Field(1, new ProtobufFields(payload.Content).Bytes(1)), .. path == GatewayPath ? Field(2, _gateway) : []];
            return Reply(sender, new(identity, MiscSerializer, "AID"u8), _gateway);
        }
        if (path == WatcherPath && payload.Is(MiscSerializer, "RWHB"u8))
            return Reply(
                sender, new(Number(1, uid), MiscSerializer, "RWHR"u8),
                [.. _gateway[..^GatewayPath.Length], .. Encoding.UTF8.GetBytes(path)]);
        if (path != GatewayPath) return Notice(Encoded.Misdirected, sender);
        if (payload.Is(MiscSerializer, "AID"u8))
        {
            var identity = new ProtobufFields(payload.Content);
            var id = identity.Message(1).Bytes(1);
            if (id.Length == sizeof(long)) return Notice(identity.Bytes(2).IsEmpty ? Encoded.Gone : Encoded.Alive, content: id);
        }
        return payload is { Serializer: GatewaySerializer.Id, Manifest: [not (byte)'!', ..], Manifest.Length: <= MaxManifestBytes }
            ? Notice(payload.Manifest, sender, payload.Content)
            : Notice(Encoded.Foreign, sender);
    }

    private static Admission Reply(ReadOnlySpan<byte> to, in Payload payload, ReadOnlySpan<byte> from) =>
        new(ToPeer: to.IsEmpty ? null : Message(to, payload, from));

    private static void Require(bool condition, string otherwise)
    {
        if (!condition) throw new WireException(otherwise);
    }

    [GeneratedRegex(@"\A[A-Za-z0-9][A-Za-z0-9_-]{0,254}\z")]
    private static partial Regex SystemName();
}
