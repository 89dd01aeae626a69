using System.Diagnostics;

namespace ActorBroker.Tests.Simulation;

/// <summary>Replaces .NET's static members for the simulated process whose code runs.</summary>
public interface IAmbient
{
    /// <summary>The process's time of day.</summary>
    DateTimeOffset Now { get; }

    /// <summary>A monotonic clock.</summary>
    TimeSpan Monotonic { get; }

    /// <summary>The source of the process's random numbers.</summary>
    Random Random { get; }

    /// <summary>Runs <paramref name="action"/> after <paramref name="delay"/>.</summary>
    IDisposable After(TimeSpan delay, Action action);

    /// <summary>Blocks the calling thread until the condition is true. The process's other work still runs.</summary>
    /// <returns>False: timeout.</returns>
    bool Block(Func<bool> until, TimeSpan limit);
}

/// <summary>The methods that Akka.NET's changed assemblies call instead of .NET's. The weaver has the table. Outside of a
/// simulated process they do the same as .NET's methods.</summary>
public static class Ambient
{
    /// <summary>The process whose code runs; null outside of a simulation.</summary>
    public static IAmbient? Current { get; set; }

    public static DateTime UtcNow() => Current?.Now.UtcDateTime ?? DateTime.UtcNow;
    public static DateTime Now() => Current?.Now.UtcDateTime ?? DateTime.Now;
    public static DateTimeOffset OffsetUtcNow() => Current?.Now ?? DateTimeOffset.UtcNow;
    public static TimeSpan Elapsed(Stopwatch watch) => Current?.Monotonic ?? watch.Elapsed;
    public static long ElapsedMilliseconds(Stopwatch watch) => (long)Elapsed(watch).TotalMilliseconds;
    public static long ElapsedTicks(Stopwatch watch) =>
        Current is { } world ? (long)(world.Monotonic.TotalSeconds * Stopwatch.Frequency) : watch.ElapsedTicks;
    public static int TickCount() => (int)TickCount64();
    public static long TickCount64() => Current is { } world ? (long)world.Monotonic.TotalMilliseconds : Environment.TickCount64;
    public static Random ThreadRandom() => Current?.Random ?? Random.Shared;
    public static Random NewRandom() => Current is { } world ? new Random(world.Random.Next()) : new Random();

    public static Guid NewGuid()
    {
        if (Current is not { } world) return Guid.NewGuid();
        Span<byte> bytes = stackalloc byte[16];
        world.Random.NextBytes(bytes);
        return new Guid(bytes);
    }

    public static Task Delay(TimeSpan delay) => Delay(delay, CancellationToken.None);
    public static Task Delay(int milliseconds) => Delay(TimeSpan.FromMilliseconds(milliseconds), CancellationToken.None);
    public static Task Delay(int milliseconds, CancellationToken cancellation) =>
        Delay(TimeSpan.FromMilliseconds(milliseconds), cancellation);

    public static Task Delay(TimeSpan delay, CancellationToken cancellation)
    {
        if (Current is not { } world) return Task.Delay(delay, cancellation);
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        cancellation.Register(() => done.TrySetCanceled(cancellation));
        if (delay >= TimeSpan.Zero) world.After(delay, () => done.TrySetResult());
        return done.Task;
    }

    public static void CancelAfter(CancellationTokenSource source, int milliseconds) =>
        CancelAfter(source, TimeSpan.FromMilliseconds(milliseconds));

    public static void CancelAfter(CancellationTokenSource source, TimeSpan delay)
    {
        if (Current is not { } world) source.CancelAfter(delay);
        else if (delay >= TimeSpan.Zero)
        {
            world.After(delay, () =>
            {
                try
                {
                    source.Cancel();
                }
                catch (ObjectDisposedException)
                {
                    // The operation ended before its timeout.
                }
            });
        }
    }

    public static CancellationTokenSource NewCancellation(TimeSpan delay)
    {
        var source = new CancellationTokenSource();
        CancelAfter(source, delay);
        return source;
    }

    public static CancellationTokenSource NewCancellation(int milliseconds) =>
        NewCancellation(TimeSpan.FromMilliseconds(milliseconds));

    public static void Wait(Task task)
    {
        Until(task, Timeout.InfiniteTimeSpan);
        task.Wait();
    }

    public static bool Wait(Task task, TimeSpan limit) => Until(task, limit) && task.Wait(limit);
    public static bool Wait(Task task, int milliseconds) => Wait(task, TimeSpan.FromMilliseconds(milliseconds));

    public static T Result<T>(Task<T> task)
    {
        Until(task, Timeout.InfiniteTimeSpan);
        return task.Result;
    }

    private static bool Until(Task task, TimeSpan limit) =>
        Current is not { } world || task.IsCompleted || world.Block(() => task.IsCompleted, limit);
}
