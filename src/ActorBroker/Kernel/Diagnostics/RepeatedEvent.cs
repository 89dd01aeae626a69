namespace ActorBroker.Diagnostics;

/// <summary>Counts an event that may occur very often, so that it is logged only once in an interval. Thread-safe.</summary>
/// <param name="interval">The interval, or null for ten seconds.</param>
/// <param name="lines">How often the event is logged in one interval.</param>
internal sealed class RepeatedEvent(TimeProvider time, TimeSpan? interval = null, int lines = 1)
{
    private readonly TimeSpan _interval = interval ?? TimeSpan.FromSeconds(10);
    private readonly Lock _gate = new();
    private int _count;
    private int _linesLeft;
    private long? _began;

    /// <param name="count">How often the event has occurred since the last log line.</param>
    /// <returns>True if the caller must log the event now.</returns>
    public bool Occurred(out int count)
    {
        lock (_gate)
        {
            count = ++_count;
            if (_began is not { } began || time.GetElapsedTime(began) >= _interval)
            {
                _began = time.GetTimestamp();
                _linesLeft = lines;
            }

            if (_linesLeft == 0) return false;
            _count = 0;
            _linesLeft = _linesLeft - 1;
            return true;
        }
    }
}
