namespace ActorBroker.Threads;

/// <summary>Runs periodic work at common ticks of the clock. A broker of a cluster has dozens of such timers, and waking threads for each
/// of them costs more than their work. Only ticks with work have a timer. Thread-safe.</summary>
internal sealed class SharedTicks(TimeProvider time) : IDisposable
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);

    /// <summary>.NET's timers are this imprecise. An interval counts from its tick if the work has ended within this time after it.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromMilliseconds(10);

    /// <summary>Longer intervals cause few wake-ups, and a cancelled timer would be kept until its tick.</summary>
    private static readonly TimeSpan MaxInterval = TimeSpan.FromSeconds(5);

    private readonly long _start = time.GetTimestamp();
    private readonly Dictionary<TimeSpan, (ITimer Timer, List<Action<TimeSpan>> Work)> _ticks = [];
    private bool _isDisposed;

    /// <summary>Runs work at the first tick after an interval.</summary>
    /// <param name="lastTick">The tick that has just run the work, or null.</param>
    /// <param name="work">Receives the time of its tick, and must not throw.</param>
    /// <returns>False if the interval does not fit the ticks, so that the work needs a timer of its own.</returns>
    public bool TryAdd(TimeSpan interval, TimeSpan? lastTick, Action<TimeSpan> work)
    {
        var tick = interval.Ticks % Tick.Ticks == 0 ? Tick : Tick / 2;
        if (interval.Ticks % tick.Ticks != 0 || interval < 2 * Tick || interval > MaxInterval) return false;
        var now = time.GetElapsedTime(_start);
        var due = (lastTick is { } last && now - last <= Tolerance ? last : Math.Ceiling(now / tick) * tick) + interval;
        lock (_ticks)
        {
            if (_isDisposed) return true;
            if (_ticks.TryGetValue(due, out var planned)) planned.Work.Add(work);
            else
            {
                var timer = time.CreateTimer(_ => Run(due), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
                _ticks.Add(due, (timer, [work]));
                timer.Change(TimeSpan.FromMilliseconds(Math.Ceiling((due - now).TotalMilliseconds)), Timeout.InfiniteTimeSpan);
            }
        }
        return true;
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

    private void Run(TimeSpan due)
    {
        (ITimer Timer, List<Action<TimeSpan>> Work) planned;
        lock (_ticks)
            if (!_ticks.Remove(due, out planned)) return;
        planned.Timer.Dispose();
        foreach (var work in planned.Work) work(due);
    }
}
