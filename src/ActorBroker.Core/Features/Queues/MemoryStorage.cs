using ActorBroker.Core.Quotas;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Queues;

/// <summary>The storage of a temporary queue. The backlog has all its records, so it only counts their memory.</summary>
/// <param name="memory">The queue's account, which the storage disposes.</param>
/// <param name="blocked">Is called whenever a publisher must wait for memory.</param>
internal sealed class MemoryStorage(Backlog backlog, MemoryAccount memory, Action blocked) : IQueueStorage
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

    public AddResult Add(RecordCopy record, bool isDeadLetter)
    {
        var bytes = record.MaxBytes + OverheadBytes;
        if (bytes > memory.MaxBytes) return AddResult.TooLarge;
        if (isDeadLetter && backlog.Count == 0 && !memory.IsOverdrawn) memory.Reserve(bytes);
        else if (!memory.TryReserve(bytes))
        {
            blocked();
            return AddResult.NoMemory;
        }

        backlog.Add(new Offset(_added++), record);
        return AddResult.Added;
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
