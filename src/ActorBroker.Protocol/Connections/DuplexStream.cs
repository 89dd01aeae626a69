namespace ActorBroker.Protocol.Connections;

/// <summary>One end of a connection between a client and a broker, which carries bytes in both directions. It has one reader and one writer
/// at a time. Any thread may call <see cref="IDisposable.Dispose"/>, which ends both their waits.</summary>
internal abstract class DuplexStream : IDisposable
{
    /// <summary>The stream calls this action when the broker announces new metadata. The action must not block.</summary>
    public Action? MetadataChanged { get; set; }

    /// <param name="buffer">If empty, the method waits until bytes have arrived and returns 0.</param>
    /// <returns>The number of received bytes, or 0 if the other side has closed the stream.</returns>
    /// <exception cref="IOException">The connection is broken or disposed. Within a process it is a
    /// <see cref="StreamEndedException"/>.</exception>
    public abstract ValueTask<int> ReceiveAsync(Memory<byte> buffer);

    /// <summary>Sends the bytes, and returns when the stream no longer needs the buffer.</summary>
    /// <exception cref="IOException">The connection is closed, broken or disposed.</exception>
    public abstract ValueTask SendAsync(ReadOnlyMemory<byte> bytes);

    /// <summary>Announces new metadata to the other side. Kafka's protocol has no such message, so over TCP nothing is sent.</summary>
    public virtual void AnnounceMetadata()
    {
    }

    public abstract void Dispose();
}

/// <summary>A <see cref="DuplexStream"/> can no longer be used.</summary>
internal sealed class StreamEndedException(string reason) : IOException(reason);
