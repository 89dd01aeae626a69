using Akka.Actor;

namespace ActorBroker.Threads;

internal static class DeadlineTimers
{
    private static readonly TimeSpan MaxLate = TimeSpan.FromMilliseconds(10);

    /// <summary>Starts a timer that ends at a deadline, even if a test advances the clock while the timer is being started.</summary>
    /// <param name="message">The message, which is also the timer's key.</param>
    /// <param name="deadline">The time since the timestamp 0.</param>
    public static void StartUntil(this ITimerScheduler timers, object message, TimeSpan deadline, TimeProvider time)
    {
        TimeSpan now;
        do
        {
            now = time.GetElapsedTime(0);
            timers.StartSingleTimer(message, message, deadline > now ? deadline - now : TimeSpan.Zero);
        }
        while (deadline > now && time.GetElapsedTime(0) - now > MaxLate);
    }
}
