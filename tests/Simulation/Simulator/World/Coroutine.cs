using System.Runtime.ExceptionServices;

namespace ActorBroker.Tests.Simulation.Simulator.World;

/// <summary>Work that can be suspended in the middle of a blocking call. It has its own thread, but that thread runs only while the
/// caller of <see cref="Resume"/> waits, so the run stays deterministic.</summary>
/// <remarks>The work must hold no lock while it is suspended: another step could wait for that lock forever.</remarks>
internal sealed class Coroutine : IDisposable
{
    [ThreadStatic]
    private static Coroutine? t_current;

    private readonly SemaphoreSlim _resumed = new(0);
    private readonly SemaphoreSlim _yielded = new(0);
    private ExceptionDispatchInfo? _failure;

    public Coroutine(Action work) => new Thread(() => Run(work)) { IsBackground = true }.Start();

    /// <summary>The coroutine whose thread is calling, or null on any other thread.</summary>
    public static Coroutine? Current => t_current;

    public bool IsDone { get; private set; }

    /// <summary>Runs the work until it ends or calls <see cref="Suspend"/>, and rethrows its exception.</summary>
    public void Resume()
    {
        _resumed.Release();
        _yielded.Wait();
        _failure?.Throw();
    }

    public void Suspend()
    {
        _yielded.Release();
        _resumed.Wait();
    }

    public void Dispose()
    {
        _resumed.Dispose();
        _yielded.Dispose();
    }

    private void Run(Action work)
    {
        t_current = this;
        _resumed.Wait();
        try
        {
            work();
        }
        catch (Exception e) // Resume rethrows it on the world's thread.
        {
            _failure = ExceptionDispatchInfo.Capture(e);
        }
        IsDone = true;
        _yielded.Release();
    }
}
