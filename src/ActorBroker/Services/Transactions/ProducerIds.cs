using ActorBroker.Controller;
using ActorBroker.Core.Controller;
using ActorBroker.Protocol;
using ActorBroker.Threads;

namespace ActorBroker.Transactions;

/// <summary>
/// Allocates producer ids from blocks that the controller has persisted, so that no id is used twice.
/// </summary>
internal sealed class ProducerIds(IController controller, BrokerId broker, WorkPool? pool = null)
{
    /// <summary>This is Kafka's block size.</summary>
    private const int BlockSize = 1000;

    private static readonly TimeSpan AllocationTimeout = TimeSpan.FromSeconds(15);

    private readonly Lock _gate = new();
    private readonly Queue<Promise<long>> _waiting = new();
    private bool _isAllocating;
    private long _next;
    private long _end;

    /// <exception cref="TimeoutException">The controller does not answer.</exception>
    public ValueTask<long> NextAsync()
    {
        var waiter = new Promise<long>(pool);
        lock (_gate)
        {
            if (_next < _end) return new(_next++);
            _waiting.Enqueue(waiter);
            if (_isAllocating) return new(waiter.Task);
            _isAllocating = true;
        }
        _ = AllocateAsync();
        return new(waiter.Task);
    }

    /// <summary>Gets blocks until no caller waits. Never throws.</summary>
    private async Task AllocateAsync()
    {
        var command = new ControllerCommand.AllocateProducerIds(broker, BlockSize);
        while (true)
        {
            try
            {
                var block = await controller.AskAsync<ControllerCommand.AllocateProducerIds.Answer>(command, AllocationTimeout)
                    .ConfigureAwait(false);
                lock (_gate)
                {
                    _next = block.First;
                    _end = block.First + block.Count;
                    while (_next < _end && _waiting.TryDequeue(out var waiter)) waiter.Set(_next++);
                    _isAllocating = _waiting.Count > 0;
                    if (!_isAllocating) return;
                }
            }
            catch (Exception e) // The callers get the exception, because this task is not awaited.
            {
                lock (_gate)
                {
                    while (_waiting.TryDequeue(out var waiter)) waiter.Fail(e);
                    _isAllocating = false;
                    return;
                }
            }
        }
    }
}
