namespace ActorBroker.Threads;

/// <summary>Runs periodic work at common ticks of the clock. A broker of a cluster has dozens of such timers, and waking threads for each
/// of them costs more than their work. Only ticks with work have a timer. Thread-safe.</summary>
/// <remarks>A repetition may be up to one tick late, or <see cref="Tolerance"/> sooner than its interval after a late one.</remarks>
internal sealed class SharedTicks(TimeProvider time) : IDisposable
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);

    /// <summary>.NET's timers are this imprecise, so a tick that is less late counts as punctual.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromMilliseconds(10);

    /// <summary>Longer intervals cause few wake-ups, and a cancelled timer would be kept until its tick.</summary>
    private static readonly TimeSpan MaxInterval = TimeSpan.FromSeconds(5);

    private readonly long _start = time.GetTimestamp();
    private readonly Dictionary<TimeSpan, (ITimer Timer, List<Action<TimeSpan>> Work)> _ticks = [];
    private bool _isDisposed;

    /// <summary>The time of the first tick from now on.</summary>
    public TimeSpan Next => Math.Ceiling(Now / Tick) * Tick;

    private TimeSpan Now => time.GetElapsedTime(_start);

    /// <summary>Returns whether work with this interval can use the ticks. Other work needs a timer of its own.</summary>
    public static bool Fits(TimeSpan interval) => interval.Ticks % Tick.Ticks == 0 && interval > Tick && interval <= MaxInterval;

    /// <summary>Runs work once, at a tick.</summary>
    /// <param name="work">Receives the tick from which its next interval counts. It must not throw.</param>
    public void Add(TimeSpan tick, Action<TimeSpan> work)
    {
        lock (_ticks)
        {
            if (_isDisposed) return;
            if (_ticks.TryGetValue(tick, out var planned)) planned.Work.Add(work);
            else
            {
                var timer = time.CreateTimer(_ => Run(tick), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
                _ticks.Add(tick, (timer, [work]));
                timer.Change(TimeProviderScheduler.DueTime(tick - Now), Timeout.InfiniteTimeSpan);
            }
        }
    }

    public void Dispose()
    {
        lock (_ticks)
        {
            _isDisposed = true;
            foreach (var (timer, _) in _ticks.Values) timer.Dispose();
            _ticks.Clear();
        }
    }

    private void Run(TimeSpan tick)
    {
        (ITimer Timer, List<Action<TimeSpan>> Work) planned;
        lock (_ticks)
            if (!_ticks.Remove(tick, out planned)) return;
        planned.Timer.Dispose();
        // After a pause, the work does not catch up on the repetitions that it has missed.
        var from = Now - tick <= Tolerance ? tick : Next;
        foreach (var work in planned.Work) work(from);
    }
}
