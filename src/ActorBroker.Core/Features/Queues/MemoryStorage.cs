using ActorBroker.Core.Quotas;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Queues;

/// <summary>The storage of a temporary queue. The backlog has all its records, so it only counts their memory.</summary>
/// <param name="memory">The queue's account, which the storage disposes.</param>
/// <param name="refused">Is called for each record that gets no memory.</param>
internal sealed class MemoryStorage(Backlog backlog, MemoryAccount memory, Action refused) : IQueueStorage
{
    /// <summary>The memory of a message's objects, beside its bytes.</summary>
    private const int OverheadBytes = 160;

    private long _added;

    public bool IsOpen => true;

    public bool IsRestored => false;

    public bool IsCounted => true;

    public long Uncounted => 0;

    public long Undecided => 0;

    public bool HasMore => false;

    public void BeginCount()
    {
        // The backlog's count is always complete.
    }

    public bool TryAdd(RecordCopy record)
    {
        if (!memory.TryReserve(record.MaxBytes + OverheadBytes))
        {
            refused();
            return false;
        }

        backlog.Add(new Offset(_added++), record);
        return true;
    }

    public void Purge()
    {
        // There are no messages outside of the backlog.
    }

    public void WhenStored(Action stored) => stored();

    public void Continue(bool hasConsumers)
    {
        var bytes = 0L;
        foreach (var entry in backlog.Finished) bytes += entry.Bytes + OverheadBytes;
        backlog.Finished.Clear();
        memory.Release(bytes);
    }

    public void Dispose() => memory.Dispose();
}
