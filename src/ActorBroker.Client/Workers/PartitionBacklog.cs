namespace ActorBroker.Client.Workers;

/// <summary>A summary of the unfinished records of one partition, which <see cref="KeyQueues"/> computes at each tick.</summary>
internal sealed class PartitionBacklog
{
    private long _firstFailingOffset = long.MaxValue;

    /// <summary>The lowest offset, or null if there are no records.</summary>
    public long? FirstOffset { get; private set; }

    /// <summary>The number of records whose key is failing.</summary>
    public int FailingRecords { get; private set; }

    /// <summary>The failing key with the lowest offset, or null if no key is failing.</summary>
    public KeyQueue? Failing { get; private set; }

    /// <summary>Whether a failing key holds back the committed offset.</summary>
    public bool IsFirstFailing => FirstOffset == _firstFailingOffset;

    public void Add(KeyQueue queue, long offset)
    {
        FirstOffset = Math.Min(FirstOffset ?? offset, offset);
        if (queue.Failure is null) return;
        FailingRecords++;
        if (offset >= _firstFailingOffset) return;
        _firstFailingOffset = offset;
        Failing = queue;
    }
}
