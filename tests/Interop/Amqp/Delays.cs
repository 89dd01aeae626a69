using System.Diagnostics;

namespace ActorBroker.Tests.Interop.Amqp;

internal static class Delays
{
    /// <summary>Asserts that a delayed message does not arrive early. There is no upper limit, because the machine may be busy.</summary>
    public static async Task AssertAsync(Func<TimeSpan, Task> sendAndReceive)
    {
        var delay = TimeSpan.FromSeconds(2);
        var rounding = TimeSpan.FromMilliseconds(50);
        var started = Stopwatch.GetTimestamp();
        await sendAndReceive(delay);
        Assert.InRange(Stopwatch.GetElapsedTime(started), delay - rounding, TimeSpan.MaxValue);
    }
}
