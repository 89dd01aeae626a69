namespace ActorBroker.Replicas;

/// <summary>What clients have written to and read from one replica, and how long its writes took, since its actor started.</summary>
internal sealed class PartitionTraffic
{
    private long _recordsIn;
    private long _bytesIn;
    private long _recordsOut;
    private long _bytesOut;
    private long _writes;
    private long _writeTicks;

    public long RecordsIn => Volatile.Read(ref _recordsIn);

    public long BytesIn => Volatile.Read(ref _bytesIn);

    public long RecordsOut => Volatile.Read(ref _recordsOut);

    public long BytesOut => Volatile.Read(ref _bytesOut);

    /// <summary>The number of writes to the log. One write has all batches that wait for it.</summary>
    public long Writes => Volatile.Read(ref _writes);

    public TimeSpan WriteTime => TimeSpan.FromTicks(Volatile.Read(ref _writeTicks));

    /// <summary>Only the replica's actor calls this, so plain additions are enough.</summary>
    public void Appended(int records, int bytes)
    {
        Volatile.Write(ref _recordsIn, _recordsIn + records);
        Volatile.Write(ref _bytesIn, _bytesIn + bytes);
    }

    /// <summary>Only the owner of the replica's log calls this.</summary>
    public void Written(TimeSpan took)
    {
        Volatile.Write(ref _writes, _writes + 1);
        Volatile.Write(ref _writeTicks, _writeTicks + took.Ticks);
    }

    /// <summary>Counts what a consumer has read. Any thread may call this method.</summary>
    /// <param name="records">The number of records by their offsets, so records that compaction has removed count too.</param>
    public void Consumed(long records, int bytes)
    {
        Interlocked.Add(ref _recordsOut, records);
        Interlocked.Add(ref _bytesOut, bytes);
    }
}
