using System.Net.Sockets;
using ActorBroker.Core.Security;
using ActorBroker.Journal.Segments;

namespace ActorBroker.Sockets;

/// <summary>A connection that sends and receives bytes: over TCP, within the process, or in a simulator. It has one reader and one writer
/// at a time. Any thread may call <see cref="Dispose"/>, which ends both their waits.</summary>
internal abstract class ClientSocket : IDisposable
{
    /// <summary>True if <see cref="OpenAsync"/> waits for the client.</summary>
    public virtual bool HasHandshake => false;

    /// <summary>What operators see of the connection, or null if it is not listed. Callers count the bytes that they receive and send,
    /// because a wrapper around the socket would add a continuation to each receive.</summary>
    public ConnectionStatus? Status { get; set; }

    /// <summary>Prepares the connection for its first bytes. It is called once, before any other method.</summary>
    /// <returns>The user that the client's certificate names, or null without a certificate.</returns>
    /// <exception cref="Security.LoginException">The client does not complete its handshake in time.</exception>
    public virtual ValueTask<KafkaPrincipal?> OpenAsync() => default;

    /// <param name="buffer">The target of the bytes. If it is empty, the method waits until bytes have arrived and returns 0.</param>
    /// <returns>The number of received bytes, or 0 if the client has closed the connection.</returns>
    /// <exception cref="SocketException">The connection is broken or disposed. <see cref="ObjectDisposedException"/> and
    /// <see cref="Protocol.Connections.StreamEndedException"/> mean the same.</exception>
    public abstract ValueTask<int> ReceiveAsync(Memory<byte> buffer);

    /// <summary>Returns when the bytes are no longer needed.</summary>
    /// <inheritdoc cref="ReceiveAsync" path="/exception"/>
    public abstract ValueTask SendAllAsync(ReadOnlyMemory<byte> bytes);

    /// <summary>Returns whether <see cref="SendAsync"/> is possible for this range, and faster than a copy to a buffer.</summary>
    public virtual bool SendsFrom(LogRange range) => false;

    /// <summary>Sends a range directly from its file, if <see cref="SendsFrom"/> allows it.</summary>
    /// <exception cref="SocketException">The connection is closed.</exception>
    /// <exception cref="EndOfStreamException">The file is shorter than the range.</exception>
    public virtual ValueTask SendAsync(LogRange range) =>
        throw new NotSupportedException("This connection can't send data directly from files.");

    /// <summary>Asks the client to request metadata, if it has a protocol for that.</summary>
    public virtual void AnnounceMetadata()
    {
    }

    /// <inheritdoc cref="ConnectionStatus.CountThrottled"/>
    public virtual void CountThrottled(TimeSpan pause) => Status?.CountThrottled(pause);

    public abstract void Dispose();
}

/// <summary>A connection over TCP. Owns its socket.</summary>
internal sealed class TcpClientSocket(Socket socket) : ClientSocket
{
    private FileSending? _files;

    public override ValueTask<int> ReceiveAsync(Memory<byte> buffer) => socket.ReceiveAsync(buffer, SocketFlags.None);

    public override ValueTask SendAllAsync(ReadOnlyMemory<byte> bytes) => socket.SendAllAsync(bytes);

    public override bool SendsFrom(LogRange range) => FileSending.Suits(range);

    public override ValueTask SendAsync(LogRange range) => (_files ??= new FileSending(socket)).SendAsync(range);

    public override void Dispose() => socket.Dispose();
}

internal static class SocketSending
{
    /// <summary>Returns when the kernel has taken all bytes.</summary>
    public static ValueTask SendAllAsync(this Socket socket, ReadOnlyMemory<byte> bytes)
    {
        var sending = socket.SendAsync(bytes, SocketFlags.None);
        if (!sending.IsCompletedSuccessfully) return FinishAsync(socket, bytes, sending);
        var sent = sending.Result;
        return sent == bytes.Length ? ValueTask.CompletedTask : socket.SendAllAsync(bytes[sent..]);
    }

    private static async ValueTask FinishAsync(Socket socket, ReadOnlyMemory<byte> bytes, ValueTask<int> sending)
    {
        var sent = await sending.ConfigureAwait(false);
        if (sent < bytes.Length) await socket.SendAllAsync(bytes[sent..]).ConfigureAwait(false);
    }
}
