namespace ActorBroker.Tests.Broker.Hosting;

/// <summary>The machine's time with faults: an administrator or a wrong time server changes the time of day, or the process
/// pauses.</summary>
internal sealed class JumpingTime : TimeProvider
{
    private long _aheadTicks;
    private long _paused;

    /// <summary>The callbacks of timers that have fired since <see cref="HoldTimersAsync"/>; null while timers run as usual.</summary>
    private List<Action>? _held;
    private int _running;
    private readonly Lock _gate = new();

    /// <summary>The difference between this clock and the correct time.</summary>
    public TimeSpan Ahead
    {
        set => Volatile.Write(ref _aheadTicks, value.Ticks);
    }

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddTicks(Volatile.Read(ref _aheadTicks));

    public override long GetTimestamp() => base.GetTimestamp() + Volatile.Read(ref _paused);

    /// <summary>Simulates a pause of the process.</summary>
    public void Pause(TimeSpan time) => Interlocked.Add(ref _paused, (long)(time.TotalSeconds * TimestampFrequency));

    /// <summary>No timer runs its callback until <see cref="ReleaseTimers"/>. Waits for the callbacks that have begun.</summary>
    public Task HoldTimersAsync()
    {
        lock (_gate) _held = [];
        return UntilAsync(() => Volatile.Read(ref _running) == 0);
    }

    public void ReleaseTimers()
    {
        List<Action>? held;
        lock (_gate)
        {
            held = _held;
            _held = null;
        }

        foreach (var callback in held ?? []) callback();
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        base.CreateTimer(_ => RunOrHold(() => callback(state)), null, dueTime, period);

    private void RunOrHold(Action callback)
    {
        lock (_gate)
        {
            _held?.Add(callback);
            if (_held is not null) return;
            Interlocked.Increment(ref _running);
        }
        try
        {
            callback();
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }
}
