using ActorBroker.Core.Security;
using ActorBroker.Protocol.Connections;
using ActorBroker.Sockets;

namespace ActorBroker.InProcess;

/// <summary>The connection of a client in the broker's process.</summary>
/// <param name="user">The user that the client acts for, without a login, or null if the client is anonymous.</param>
/// <param name="throttled">Reports quota pauses to the network connection that this socket acts for, if any.</param>
internal sealed class InProcessSocket(DuplexStream stream, KafkaPrincipal? user, Action<TimeSpan>? throttled) : ClientSocket
{
    public override ValueTask<KafkaPrincipal?> OpenAsync() => new(user);

    public override ValueTask<int> ReceiveAsync(Memory<byte> buffer) => stream.ReceiveAsync(buffer);

    public override ValueTask SendAllAsync(ReadOnlyMemory<byte> bytes) => stream.SendAsync(bytes);

    public override void AnnounceMetadata() => stream.AnnounceMetadata();

    public override void CountThrottled(TimeSpan pause) => throttled?.Invoke(pause);

    public override void Dispose() => stream.Dispose();
}
