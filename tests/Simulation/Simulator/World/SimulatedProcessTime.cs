namespace ActorBroker.Tests.Simulation.Simulator.World;

/// <summary>Clock and timers of one process. A timer fires up to <see cref="MaxLate"/> late, and never early.</summary>
internal sealed class SimulatedProcessTime(SimulatedNode node) : TimeProvider
{
    private static readonly TimeSpan MaxLate = TimeSpan.FromMilliseconds(10), Longest = TimeSpan.FromDays(36500);

    private long _base; // The process's clock when the world's clock was _mark.
    private long _mark = node.World.NowTicks;
    private DateTimeOffset _midnight = node.World.TimeOfDay; // Time of day when the process's clock was 0.
    private double _rate = 1;

    private SimulatedNode Node => node;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;
    public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.Utc;

    public override DateTimeOffset GetUtcNow() => _midnight + new TimeSpan(GetTimestamp());
    public override long GetTimestamp() => _base + (long)((node.World.NowTicks - _mark) * _rate);

    /// <summary>Changes the time of day, as an administrator does. Timers do not depend on it.</summary>
    public void ShiftTimeOfDay(TimeSpan by) => _midnight += by;

    /// <summary>Sets the speed of the clock: with 1.0001 it gains 8.6 s a day.</summary>
    public void SetRate(double rate)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(rate);
        _base = GetTimestamp();
        _mark = node.World.NowTicks;
        _rate = rate;
        node.World.Reorder(e => e.Node == node && e is Alarm, e => WorldTicks(((Alarm)e).DueHere));
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new Timer(this, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    private void Add(Alarm alarm, TimeSpan delay)
    {
        if (alarm.IsDropped) return;
        alarm.DueHere = GetTimestamp() + Math.Min(delay.Ticks, Longest.Ticks) + node.World.Choose((int)MaxLate.Ticks);
        node.World.Add(alarm, WorldTicks(alarm.DueHere) - node.World.NowTicks);
    }

    private long WorldTicks(long here) => _mark + (long)Math.Ceiling((here - _base) / _rate);

    private sealed class Timer(SimulatedProcessTime time, Action fire) : ITimer
    {
        private Alarm? _next;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            Dispose();
            if (dueTime == Timeout.InfiniteTimeSpan) return true;
            var isRepeated = period != Timeout.InfiniteTimeSpan && period != TimeSpan.Zero;
            time.Add(_next = new Alarm(time, fire, isRepeated ? period : null), dueTime);
            return true;
        }

        public void Dispose() => _next?.IsCancelled = true;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }

    private sealed class Alarm(SimulatedProcessTime time, Action fire, TimeSpan? period) : WorldEvent(time.Node)
    {
        /// <summary>The time on the process's clock.</summary>
        public long DueHere { get; set; }

        public bool IsCancelled { get; set; }

        public override bool IsDropped => IsCancelled || base.IsDropped;

        public override void Run()
        {
            fire();
            if (period is { } again) time.Add(this, again);
        }

        public override string ToString() => $"timer runs {fire.Method.DeclaringType?.Name}.{fire.Method.Name}";
    }
}

/// <summary>The exact time of day, for disks, which do not belong to a process.</summary>
internal sealed class WorldTime(SimulatedWorld world) : TimeProvider
{
    public override DateTimeOffset GetUtcNow() => world.TimeOfDay;
}
