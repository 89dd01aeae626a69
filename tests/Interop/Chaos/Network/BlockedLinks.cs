namespace ActorBroker.Tests.Interop.Chaos.Network;

/// <summary>Pairs of brokers whose messages are blocked in one direction. Blocked bytes wait and are delivered later, as with TCP's
/// retransmission.</summary>
internal sealed class BlockedLinks
{
    private readonly Lock _gate = new();
    private HashSet<(int From, int To)> _blocked = [];
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public bool IsEmpty
    {
        get { lock (_gate) return _blocked.Count == 0; }
    }

    /// <summary>Blocks these links and opens all others.</summary>
    public void Set(IEnumerable<(int From, int To)> links)
    {
        TaskCompletionSource changed;
        lock (_gate)
        {
            _blocked = [.. links];
            changed = _changed;
            _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
        changed.SetResult();
    }

    /// <summary>Waits until the link is open.</summary>
    public async ValueTask UntilOpenAsync(int from, int to, CancellationToken closed)
    {
        while (true)
        {
            Task changed;
            lock (_gate)
            {
                if (!_blocked.Contains((from, to))) return;
                changed = _changed.Task;
            }
            await changed.WaitAsync(closed);
        }
    }
}
