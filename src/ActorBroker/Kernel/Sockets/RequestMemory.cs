namespace ActorBroker.Sockets;

/// <summary>
/// Limits the bytes of large requests in memory (<c>queued.max.request.bytes</c>). Above the limit, requests stay in their sockets. The
/// last admitted request may exceed the limit. Small requests do not count, because the buffer of each connection limits them.
/// </summary>
/// <param name="maxBytes">The limit in bytes. <see cref="long.MaxValue"/> means no limit.</param>
internal sealed class RequestMemory(long maxBytes)
{
    private readonly Lock _gate = new();
    private readonly Queue<(int Bytes, TaskCompletionSource Admitted)> _waiting = new();
    private long _taken;

    /// <summary>Waits for room, in the order of the calls. <see cref="Return"/> must follow.</summary>
    public ValueTask TakeAsync(int bytes)
    {
        if (maxBytes == long.MaxValue) return ValueTask.CompletedTask;
        lock (_gate)
        {
            if (_waiting.Count == 0 && _taken < maxBytes)
            {
                _taken += bytes;
                return ValueTask.CompletedTask;
            }
            var admitted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _waiting.Enqueue((bytes, admitted));
            return new ValueTask(admitted.Task);
        }
    }

    public void Return(int bytes)
    {
        if (bytes == 0 || maxBytes == long.MaxValue) return;
        lock (_gate)
        {
            _taken -= bytes;
            while (_taken < maxBytes && _waiting.TryDequeue(out var next))
            {
                _taken += next.Bytes;
                next.Admitted.SetResult();
            }
        }
    }
}
