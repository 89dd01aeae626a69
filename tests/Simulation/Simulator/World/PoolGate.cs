namespace ActorBroker.Tests.Simulation.Simulator.World;

/// <summary>Blocks the only thread of the thread pool (see the project's settings) during a step. After a step that queued work
/// there, the thread runs until the queue is empty. So the pool's work runs at the same point in each run.</summary>
internal sealed class PoolGate : IThreadPoolWorkItem
{
    private readonly SemaphoreSlim _open = new(0);
    private readonly SemaphoreSlim _quiet = new(0);
    private bool _ends;

    public PoolGate()
    {
        ThreadPool.GetMaxThreads(out var threads, out _);
        if (threads != 1) throw new InvalidOperationException("A simulation needs a thread pool with one thread.");
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        _quiet.Wait();
    }

    public long Drained { get; private set; }

    public void Drain()
    {
        if (ThreadPool.PendingWorkItemCount == 0) return;
        Drained++;
        _open.Release();
        _quiet.Wait();
    }

    public void End()
    {
        _ends = true;
        _open.Release();
    }

    public void Execute()
    {
        if (ThreadPool.PendingWorkItemCount == 0)
        {
            _quiet.Release();
            _open.Wait();
            if (_ends) return;
        }
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }
}
