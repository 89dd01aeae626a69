using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Queues;

/// <summary>Divides <c>queue.memory.bytes</c> between the temporary queues of a broker. Thread-safe; queues that grow at the same moment
/// can each exceed their part by one message.</summary>
/// <remarks>A queue grows only while it and its user together have less than is free. So one queue gets at most a third, one user at most
/// half, and a full queue leaves room for the other queues of its user.</remarks>
internal sealed class QueueMemory(long maxBytes)
{
    private readonly ConcurrentDictionary<string, StrongBox<long>> _users = new(StringComparer.Ordinal);
    private long _usedBytes;

    public long UsedBytes => Volatile.Read(ref _usedBytes);

    public StrongBox<long> AccountOf(string user) => _users.GetOrAdd(user, static _ => new());

    public bool Admits(StrongBox<long> account, long queueBytes, long bytes) =>
        queueBytes + bytes + Volatile.Read(ref account.Value) + bytes <= maxBytes - UsedBytes - bytes;

    public void Add(StrongBox<long> account, long bytes)
    {
        Interlocked.Add(ref account.Value, bytes);
        Interlocked.Add(ref _usedBytes, bytes);
    }
}

/// <summary>The storage of a temporary queue. The backlog has all its records, so it only counts their memory.</summary>
/// <param name="refused">Is called for each record that gets no memory.</param>
internal sealed class MemoryStorage(Backlog backlog, QueueMemory memory, string user, Action refused) : IQueueStorage
{
    /// <summary>The memory of a message's objects, beside its bytes.</summary>
    private const int OverheadBytes = 160;

    private readonly StrongBox<long> _account = memory.AccountOf(user);
    private long _bytes;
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
        if (!memory.Admits(_account, _bytes, record.MaxBytes + OverheadBytes))
        {
            refused();
            return false;
        }

        Use(record.MaxBytes + OverheadBytes);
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
        if (bytes > 0) Use(-bytes);
    }

    public void Dispose() => Use(-_bytes);

    private void Use(long bytes)
    {
        _bytes += bytes;
        memory.Add(_account, bytes);
    }
}
