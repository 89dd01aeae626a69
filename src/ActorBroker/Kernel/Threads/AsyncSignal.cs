using System.Threading.Tasks.Sources;

namespace ActorBroker.Threads;

/// <summary>
/// An auto-reset event for one waiter without allocations. Any thread may set it.
/// </summary>
/// <param name="afterMailbox">The pool for a signal that replicas set. The waiter then continues after the replica's mailbox has run
/// (<see cref="CallerThread.RunAfterMailbox"/>), otherwise on this pool. With null, the waiter continues within <see cref="Set"/>.</param>
internal sealed class AsyncSignal(WorkPool? afterMailbox = null) : IValueTaskSource, IThreadPoolWorkItem
{
    private const int Unset = 0, Signaled = 1, Waiting = 2;

    private ManualResetValueTaskSourceCore<bool> _core;
    private int _state;

    /// <summary>Completes at the next <see cref="Set"/>, or at once if the signal is set. The signal may be stale, so the waiter must check
    /// its condition and wait again.</summary>
    public ValueTask WaitAsync()
    {
        if (Interlocked.CompareExchange(ref _state, Unset, Signaled) == Signaled) return ValueTask.CompletedTask;
        _core.Reset();
        if (Interlocked.CompareExchange(ref _state, Waiting, Unset) == Unset) return new ValueTask(this, _core.Version);
        // The signal was set since the first check. A plain write would not do: the waiter could check its condition before other threads
        // see the write, and a Set in between would find the old signal and be lost.
        Interlocked.Exchange(ref _state, Unset);
        return ValueTask.CompletedTask;
    }

    public void Set()
    {
        if (Interlocked.CompareExchange(ref _state, Signaled, Unset) != Waiting) return;
        if (Interlocked.CompareExchange(ref _state, Unset, Waiting) != Waiting) return; // Another thread has woken the waiter.
        if (afterMailbox is not null) CallerThread.RunAfterMailbox(this, afterMailbox);
        else _core.SetResult(true);
    }

    void IThreadPoolWorkItem.Execute() => _core.SetResult(true);

    void IValueTaskSource.GetResult(short token) => _core.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _core.GetStatus(token);

    void IValueTaskSource.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _core.OnCompleted(continuation, state, token, flags);
}
