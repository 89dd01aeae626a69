namespace ActorBroker.Sockets;

/// <summary>
/// Measures how long the broker has waited for a client to send a request or to read a response. It is paused while the client waits for
/// the broker, for example in a long poll.
/// </summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class IdleClock(TimeProvider time)
{
    private long _since = time.GetTimestamp();
    private int _pauses;

    public TimeSpan Elapsed =>
        Volatile.Read(ref _pauses) > 0 ? TimeSpan.Zero : time.GetElapsedTime(Volatile.Read(ref _since));

    /// <summary>Restarts the clock, because the client sent or read something.</summary>
    public void Restart() => Volatile.Write(ref _since, time.GetTimestamp());

    /// <summary>Pauses the clock until <see cref="Resume"/>, while the client waits for the broker.</summary>
    public void Pause() => Interlocked.Increment(ref _pauses);

    public void Resume()
    {
        Restart(); // The restart precedes the end of the pause, or the paused time would count for a moment.
        Interlocked.Decrement(ref _pauses);
    }
}
