using System.Buffers.Text;
using System.Text;
using Akka.Actor;

namespace ActorBroker.Gateway.Remoting;

/// <summary>The names that one connection has in the gateway's actor system. No peer chooses them, so a peer can't impersonate another
/// peer, and two peers with the same address don't collide.</summary>
/// <remarks>An actor of the peer has the path <c>akka.tcp://peer@slot-SLOT:1/ACTOR/BASE64</c>, where BASE64 is the path that the peer has
/// sent. A later connection may have the same slot, but never the same ACTOR, so it gets no message for an earlier connection.</remarks>
internal sealed class PeerPaths
{
    public const string SystemName = "actorbroker", OwnHost = "gateway", PeerSystem = "peer";
    public const int Port = 1;

    private readonly byte[] _prefix;

    /// <param name="slot">No other open connection has this number.</param>
    /// <param name="id">No other connection of the listener ever has this number.</param>
    public PeerPaths(int slot, long id)
    {
        PeerHost = $"slot-{slot}";
        ActorName = $"peer-{id}";
        _prefix = Encoding.UTF8.GetBytes($"akka.tcp://{PeerSystem}@{PeerHost}:{Port}/{ActorName}/");
        Actor = Encoding.UTF8.GetBytes($"akka.tcp://{SystemName}@{OwnHost}:{Port}/user/{ActorName}");
    }

    public string PeerHost { get; }

    /// <summary>The name of the connection's <see cref="PeerActor"/>.</summary>
    public string ActorName { get; }

    /// <summary>The path of the connection's <see cref="PeerActor"/>.</summary>
    public byte[] Actor { get; }

    /// <summary>Returns whether an actor of the peer lives on after its first answer, unlike the sender of an Ask.</summary>
    public static bool IsLasting(IActorRef actor) => actor.Path.Address.System == PeerSystem
        && Base64Url.DecodeFromChars(actor.Path.Name) is var path && AddressLength(path) is > 0 and var length
        && !path.AsSpan(length).StartsWith("/temp/"u8);

    /// <summary>Returns the length of <c>PROTOCOL://SYSTEM@HOST:PORT</c> at the start of a path, or -1.</summary>
    public static int AddressLength(ReadOnlySpan<byte> path) =>
        path.IndexOf("://"u8) + 3 is > 3 and var start && path[start..].IndexOf((byte)'/') is > 0 and var rest ? start + rest : -1;

    /// <param name="path">A path that the peer has sent. An empty path stays empty.</param>
    public byte[] ToInner(ReadOnlySpan<byte> path)
    {
        if (path.IsEmpty) return [];
        var inner = new byte[_prefix.Length + Base64Url.GetEncodedLength(path.Length)];
        _prefix.CopyTo(inner, 0);
        Base64Url.EncodeToUtf8(path, inner.AsSpan(_prefix.Length));
        return inner;
    }

    /// <returns>The path that the peer has sent, or null if the path belongs to another connection.</returns>
    public byte[]? ToOuter(ReadOnlySpan<byte> inner) =>
        inner.StartsWith(_prefix) ? Base64Url.DecodeFromUtf8(inner[_prefix.Length..]) : null;
}
