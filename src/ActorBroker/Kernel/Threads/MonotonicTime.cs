namespace ActorBroker.Threads;

internal static class MonotonicTime
{
    /// <summary>The time since the timestamp 0, for deadlines. <see cref="TimeProvider.GetElapsedTime(long)"/> would round the large
    /// timestamps of a <c>FakeTimeProvider</c>, so a test that advances the clock exactly to a deadline would stop short of it.</summary>
    public static TimeSpan MonotonicNow(this TimeProvider time) =>
        time.TimestampFrequency == TimeSpan.TicksPerSecond ? new(time.GetTimestamp()) : time.GetElapsedTime(0);
}
