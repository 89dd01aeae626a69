using System.Runtime.CompilerServices;

namespace ActorBroker.Threads;

/// <summary>Runs work asynchronously, never inline: on .NET's thread pool, or in a simulator.</summary>
internal abstract class WorkPool
{
    /// <summary>.NET's thread pool.</summary>
    public static readonly WorkPool Real = new ThreadPoolWork();

    /// <summary>The options for a <see cref="TaskCompletionSource"/> that is completed by <see cref="End"/>.</summary>
    public abstract TaskCreationOptions SourceOptions { get; }

    public abstract void Queue(IThreadPoolWorkItem work);

    /// <summary>Awaiting the result continues the method on this pool, after the work that is already queued.</summary>
    public Switching SwitchTo() => new(this);

    /// <summary>Completes a task that was created with <see cref="SourceOptions"/>. Code that awaits the task continues on this
    /// pool.</summary>
    public abstract void End(Action end);

    /// <inheritdoc cref="SwitchTo"/>
    public readonly struct Switching(WorkPool pool) : ICriticalNotifyCompletion
    {
        public bool IsCompleted => false;

        public Switching GetAwaiter() => this;

        public void GetResult()
        {
            // The switch has no result.
        }

        public void OnCompleted(Action continuation) => UnsafeOnCompleted(continuation);

        public void UnsafeOnCompleted(Action continuation) => pool.Queue(new Continuation(continuation));
    }

    private sealed class Continuation(Action action) : IThreadPoolWorkItem
    {
        public void Execute() => action();
    }

    private sealed class ThreadPoolWork : WorkPool
    {
        public override TaskCreationOptions SourceOptions => TaskCreationOptions.RunContinuationsAsynchronously;

        public override void Queue(IThreadPoolWorkItem work) => ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);

        public override void End(Action end) => end();
    }
}

/// <summary>A task that any thread completes. Code that awaits it never continues within <see cref="Set"/> or <see cref="Fail"/>.</summary>
internal sealed class Promise<T>
{
    private readonly WorkPool _pool;
    private readonly TaskCompletionSource<T> _source;

    /// <param name="pool">Continues code that awaits the task. Null means .NET's thread pool.</param>
    public Promise(WorkPool? pool = null)
    {
        _pool = pool ?? WorkPool.Real;
        _source = new TaskCompletionSource<T>(_pool.SourceOptions);
    }

    public Task<T> Task => _source.Task;

    /// <summary>Has no effect if the task is complete.</summary>
    public void Set(T result) => _pool.End(() => _source.TrySetResult(result));

    /// <inheritdoc cref="Set"/>
    public void Fail(Exception cause) => _pool.End(() => _source.TrySetException(cause));
}
