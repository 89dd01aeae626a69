namespace ActorBroker.Tests.Simulation.Simulator.Network;

/// <summary>A connection that transports frames in both directions, in order.</summary>
internal interface IConnection
{
    /// <summary>The address of the other end, for logs.</summary>
    string Peer { get; }

    /// <summary>Starts to read. <paramref name="receiver"/> is called by one thread at a time.</summary>
    void Start(IFrameReceiver receiver);

    /// <summary>Writes frames that already have their lengths; a call may have several frames or parts of frames. One call at a
    /// time. The caller may reuse the buffers when the task has ended.</summary>
    /// <exception cref="IOException">Of the task: the connection has ended.</exception>
    ValueTask SendAsync(IList<ArraySegment<byte>> bytes);

    /// <summary>Closes the connection at once, which calls <see cref="IFrameReceiver.Closed"/>.</summary>
    void Close();
}

/// <summary>Receives the frames of a connection.</summary>
internal interface IFrameReceiver
{
    /// <summary>Receives one frame without its length. The bytes are valid only during the call.</summary>
    void Received(ReadOnlyMemory<byte> frame);

    /// <summary>Called after one or more frames, before the connection waits for more.</summary>
    void ReceivedAll();

    /// <summary>The connection has ended. This is the last call.</summary>
    /// <param name="cause">Null: one of the ends closed the connection without an error.</param>
    void Closed(Exception? cause);
}
