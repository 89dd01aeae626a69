using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using ActorBroker.Protocol.Connections;
using ActorBroker.Threads;

namespace ActorBroker.Sockets;

/// <summary>A connection over TLS. Owns its socket. Records are copied from files to buffers, because they must be encrypted.</summary>
internal class TlsSocket : ClientSocket
{
    private readonly Socket _socket;
    private readonly WorkPool _pool;
    private readonly EncryptedStream _encrypted;
    private readonly SslStream _stream;

    public TlsSocket(Socket socket, WorkPool pool)
    {
        _socket = socket;
        _pool = pool;
        _encrypted = new EncryptedStream(socket, pool);
        _stream = new SslStream(_encrypted);
    }

    /// <summary>The connection as a stream. Its disposal closes the connection too.</summary>
    public Stream Stream => _stream;

    /// <summary>Authenticates one or both sides, before the first bytes are sent or received.</summary>
    /// <remarks>The handshake runs on the pool, because other connections need the thread that receives or accepts.</remarks>
    /// <exception cref="StreamEndedException">The other side has closed the connection.</exception>
    public async Task HandshakeAsync(Func<SslStream, Task> authenticate)
    {
        await _pool.SwitchTo();
        try
        {
            await authenticate(_stream).ConfigureAwait(false);
        }
        catch (IOException e)
        {
            throw new StreamEndedException(e.Message);
        }
        _encrypted.IsHandshake = false;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReceiveAsync(Memory<byte> buffer)
    {
        try
        {
            return await _stream.ReadAsync(buffer).ConfigureAwait(false);
        }
        catch (IOException e)
        {
            throw new StreamEndedException(e.Message);
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public override async ValueTask SendAllAsync(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            await _stream.WriteAsync(bytes).ConfigureAwait(false);
        }
        catch (IOException e)
        {
            throw new StreamEndedException(e.Message);
        }
    }

    public override void Dispose()
    {
        _socket.Dispose(); // The socket is disposed first, so that the stream has no pending operation.
        _stream.Dispose();
    }

    private sealed class EncryptedStream(Socket socket, WorkPool pool) : NetworkStream(socket, ownsSocket: true)
    {
        public bool IsHandshake { get; set; } = true;

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var received = base.ReadAsync(buffer, cancellationToken);
            return IsHandshake ? ContinueOnPoolAsync(received) : received;
        }

        private async ValueTask<int> ContinueOnPoolAsync(ValueTask<int> received)
        {
            var count = await received.ConfigureAwait(false);
            await pool.SwitchTo();
            return count;
        }
    }
}
