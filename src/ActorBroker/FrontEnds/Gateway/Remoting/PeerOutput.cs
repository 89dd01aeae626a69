using System.Threading.Channels;
using ActorBroker.Core.Quotas;

namespace ActorBroker.Gateway.Remoting;

/// <summary>Sends frames to a peer, several in one write. Any thread may add a frame.</summary>
/// <param name="sent">Is called after each write.</param>
internal sealed class PeerOutput(Stream stream, ClientMemory memory, Action sent)
{
    private const int WriteBytes = 32 << 10;

    private readonly Channel<byte[]> _frames = Channel.CreateUnbounded<byte[]>(new() { SingleReader = true });
    private long _waitingBytes;
    private long _sentBytes;

    public long WaitingBytes => Volatile.Read(ref _waitingBytes);

    public long SentBytes => Volatile.Read(ref _sentBytes);

    /// <returns>False if the peer is too slow. The caller must then end the connection.</returns>
    public bool Add(byte[] frame)
    {
        // The window is not a hard limit, because requests that were already read still add answers.
        if (WaitingBytes + frame.Length <= WriteBytes) memory.Responses.Reserve(frame.Length);
        else if (!memory.Responses.TryOverdraw(frame.Length)) return false;
        Interlocked.Add(ref _waitingBytes, frame.Length);
        _frames.Writer.TryWrite(frame);
        return true;
    }

    /// <summary>Ends <see cref="RunAsync"/> after the frames that wait.</summary>
    public void Complete() => _frames.Writer.TryComplete();

    /// <exception cref="IOException">The connection is broken.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var buffer = new byte[WriteBytes];
        while (await _frames.Reader.WaitToReadAsync(cancellation).ConfigureAwait(false))
        {
            var count = 0;
            while (_frames.Reader.TryPeek(out var next) && next.Length <= buffer.Length - count && _frames.Reader.TryRead(out _))
            {
                next.CopyTo(buffer, count);
                count += next.Length;
            }
            var bytes = count == 0 && _frames.Reader.TryRead(out var large) ? large : buffer.AsMemory(0, count);
            await stream.WriteAsync(bytes, cancellation).ConfigureAwait(false);
            Interlocked.Add(ref _waitingBytes, -bytes.Length);
            memory.Responses.Release(bytes.Length);
            Interlocked.Add(ref _sentBytes, bytes.Length);
            sent();
        }
    }
}
