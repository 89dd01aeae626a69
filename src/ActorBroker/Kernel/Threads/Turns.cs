namespace ActorBroker.Threads;

/// <summary>Lets a limited number of tasks work at a time, in the order in which they asked. Unlike a semaphore, it continues them on a
/// <see cref="WorkPool"/>. Thread-safe.</summary>
internal sealed class Turns(int count, WorkPool pool)
{
    private readonly Lock _gate = new();
    private readonly Queue<Promise<Turn>> _waiting = new();
    private int _free = count;

    /// <returns>Ends the turn when it is disposed.</returns>
    public async Task<IDisposable> TakeAsync(CancellationToken cancellation)
    {
        Promise<Turn> granted;
        lock (_gate)
        {
            if (_free > 0)
            {
                _free--;
                return new Turn(this);
            }
            granted = new(pool);
            _waiting.Enqueue(granted);
        }
        try
        {
            return await granted.Task.WaitAsync(cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            _ = PassOnAsync(granted.Task); // It can't fail.
            throw;
        }
    }

    private static async Task PassOnAsync(Task<Turn> granted) => (await granted.ConfigureAwait(false)).Dispose();

    private void End()
    {
        Promise<Turn>? next;
        lock (_gate)
        {
            if (!_waiting.TryDequeue(out next)) _free++;
        }
        next?.Set(new(this));
    }

    private sealed class Turn(Turns turns) : IDisposable
    {
        private Turns? _turns = turns;

        public void Dispose() => Interlocked.Exchange(ref _turns, null)?.End();
    }
}
