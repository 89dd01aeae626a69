using Akka.Actor;

namespace ActorBroker.Threads;

internal static class DeadlineTimers
{
    private static readonly TimeSpan MaxLate = TimeSpan.FromMilliseconds(10);

    /// <summary>Starts a timer that ends at a deadline, even if a test advances the clock while the timer is being started.</summary>
    /// <param name="message">The message, which is also the timer's key.</param>
    /// <param name="deadline">A time of <see cref="MonotonicTime.MonotonicNow"/>.</param>
    public static void StartUntil(this ITimerScheduler timers, object message, TimeSpan deadline, TimeProvider time)
    {
        TimeSpan now;
        do
        {
            now = time.MonotonicNow();
            timers.StartSingleTimer(message, message, deadline > now ? deadline - now : TimeSpan.Zero);
        }
        while (deadline > now && time.MonotonicNow() - now > MaxLate);
    }
}
