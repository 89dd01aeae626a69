using System.Globalization;
using System.Text.RegularExpressions;
using ActorBroker.Protocol.Kafka;
using Akka.Actor;

namespace ActorBroker.Protocol.Actors;

/// <summary>Decides which frames of one connection Akka.Remote may see. The connection ends at the first frame that is refused.</summary>
/// <remarks>
/// Akka deserializes a message before <c>untrusted-mode</c> applies, and its own serializers load the types, parse the configurations and
/// unpack the nested messages that the peer chooses. So this type admits only one handshake, heartbeats, the end of the connection, and the
/// listed messages from a top-level actor of the peer to one of this system. Actor selections and system messages are not on the list.
/// The field numbers are those of Akka's WireFormats.proto and ContainerFormats.proto.
/// </remarks>
/// <param name="ownSystem">The name of the actor system that receives the frames. A broker has <see cref="Session.SystemName"/>.</param>
internal sealed partial class AkkaAllowList(string ownSystem)
{
    /// <summary>The listed messages have two paths and a host name or a sentence.</summary>
    private const int MaxFrameBytes = 4096;

    private const int Associate = 1, Disassociate = 2, Heartbeat = 3, ShuttingDown = 4;

    /// <summary>Only system messages have another sequence number. Akka would buffer them until the missing numbers arrive.</summary>
    private const ulong NoSequence = ulong.MaxValue;

    private static readonly (int Serializer, string Manifest)[] ToBroker = [(SessionSerializer.Id, SessionSerializer.OpenName)];

    private static readonly (int Serializer, string Manifest)[] ToClient =
        [(SessionSerializer.Id, SessionSerializer.OpenedName), (SessionSerializer.Id, SessionSerializer.RefusedName)];

    /// <summary>The name of the peer's actor system. It is null until a client has sent it.</summary>
    private string? _peerSystem = ownSystem == Session.SystemName ? null : Session.SystemName;

    /// <summary>The address in the peer's handshake, which all its senders must have. It is null before the handshake.</summary>
    private Address? _peer;

    private bool IsBroker => ownSystem == Session.SystemName;

    /// <summary>Admits the name that a client sends before its handshake (<see cref="StreamFrame.Client"/>).</summary>
    /// <exception cref="WireException">The name is refused.</exception>
    public void AdmitName(string system)
    {
        Require(_peerSystem is null && system != ownSystem && SystemName().IsMatch(system), "the name of the actor system is not allowed");
        _peerSystem = system;
    }

    /// <exception cref="WireException">The frame is refused. The message has no text that the peer has chosen.</exception>
    public void Admit(ReadOnlySpan<byte> frame)
    {
        Require(frame.Length <= MaxFrameBytes, "a message is too large");
        var fields = new ProtobufFields(frame);
        if (fields.Has(1)) AdmitContainer(fields.Message(1));
        else AdmitCommand(fields.Message(2));
        fields.End();
    }

    /// <summary>When Akka connects again to a system that it knows, it acknowledges that it has got no system message, in a frame of its
    /// own or before the next message.</summary>
    private void AdmitContainer(ProtobufFields container)
    {
        Require(_peer is not null, "a message precedes the handshake");
        var hasAcknowledgement = container.Has(1);
        if (hasAcknowledgement)
        {
            var acknowledgement = container.Message(1);
            Require(acknowledgement.Fixed64(1) == NoSequence, "system messages are not allowed");
            acknowledgement.End();
        }
        if (!hasAcknowledgement || container.Has(2)) AdmitEnvelope(container.Message(2));
        container.End();
    }

    private void AdmitCommand(ProtobufFields command)
    {
        var type = command.Number(1);
        if (type == Associate) AdmitHandshake(command.Message(2));
        else Require(type is Heartbeat or Disassociate or ShuttingDown, "a frame is no allowed command of Akka.Remote");
        command.End();
    }

    private void AdmitHandshake(ProtobufFields handshake)
    {
        var origin = handshake.Message(1);
        var (system, host, port, protocol) = (origin.Text(1), origin.Text(2), origin.Number(3), origin.Text(4));
        origin.End();
        _ = handshake.Fixed64(2); // The peer may choose any id for its process.
        handshake.End();
        Require(_peer is null && system == _peerSystem && protocol == "tcp", "the handshake is repeated, or names another actor system");
        _peer = Parse(string.Create(CultureInfo.InvariantCulture, $"akka.tcp://{system}@{host}:{port}/user/any")).Address;
    }

    private void AdmitEnvelope(ProtobufFields envelope)
    {
        var recipient = PathOf(envelope.Message(1));
        AdmitPayload(envelope.Message(2));
        var sender = PathOf(envelope.Message(4));
        Require(envelope.Fixed64(5) == NoSequence, "system messages are not allowed");
        envelope.End();
        Require(recipient.Address.System == ownSystem, "a recipient is in another actor system");
        Require(!IsBroker || recipient.Name == Session.GatewayName, "a recipient is not the gateway");
        Require(sender.Address == _peer, "a sender has another address than the handshake");
    }

    private void AdmitPayload(ProtobufFields payload)
    {
        var content = payload.Bytes(1);
        var (serializer, manifest) = (payload.Number(2), payload.Text(3));
        payload.End();
        if (!(IsBroker ? ToBroker : ToClient).Contains((serializer, manifest)))
            throw new WireException($"a message of the serializer {serializer} is not on the allow-list");
        _ = SessionSerializer.Read(content, manifest); // Akka would log a damaged message, and keep the connection.
    }

    private static ActorPath PathOf(ProtobufFields actor)
    {
        var path = actor.Text(1);
        actor.End();
        return Parse(path);
    }

    private static ActorPath Parse(string path) => TopLevelActor().IsMatch(path) && ActorPath.TryParse(path, out var parsed)
        ? parsed
        : throw new WireException("an address or a path is not allowed");

    private static void Require(bool condition, string otherwise)
    {
        if (!condition) throw new WireException(otherwise);
    }

    [GeneratedRegex(@"\A[A-Za-z0-9][A-Za-z0-9-]{0,99}\z")]
    private static partial Regex SystemName();

    [GeneratedRegex("""
        \A akka\.tcp:// [A-Za-z0-9-]{1,100} @ ([A-Za-z0-9._-]{1,255} | \[[A-Za-z0-9:.%]{2,70}\]) : [0-9]{1,5}
        /user/ [A-Za-z0-9$_-]{1,100} (\#[0-9]{1,10})? \z
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex TopLevelActor();
}
