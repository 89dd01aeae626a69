using System.Diagnostics;

namespace ActorBroker.Persistence.Migration;

/// <summary>Counts what a migration does, and reports it at most once a second and after each phase. The class is thread-safe.</summary>
internal sealed class ProgressReporter(Action<MigrationProgress>? report)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly object _gate = new();
    private readonly long _started = Stopwatch.GetTimestamp();

    /// <summary>Its <see cref="MigrationProgress.Elapsed"/> is the time of the last report.</summary>
    private MigrationProgress _progress = new();

    public void Update(Func<MigrationProgress, MigrationProgress> change)
    {
        lock (_gate)
        {
            _progress = change(_progress);
            if (Stopwatch.GetElapsedTime(_started) - _progress.Elapsed >= Interval) Report();
        }
    }

    /// <summary>Reports the end of the current phase, and enters the next one.</summary>
    public MigrationProgress Enter(MigrationPhase phase)
    {
        lock (_gate)
        {
            Report();
            _progress = _progress with { Phase = phase };
            if (phase == MigrationPhase.Finished) Report();
            else _progress = _progress with { FinishedEntities = 0 };
            return _progress;
        }
    }

    private void Report()
    {
        _progress = _progress with { Elapsed = Stopwatch.GetElapsedTime(_started) };
        report?.Invoke(_progress);
    }
}
