using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;

namespace ActorBroker.Streams.Tasks;

/// <summary>The records of one partition that wait for their task.</summary>
/// <param name="firstOrigin">The first of this input's origins in the task's <see cref="EventClock"/>.</param>
internal sealed class TaskInput(StepInput input, int partition, int firstOrigin, int origins)
{
    private const int MaxRecords = 1000, MaxBytes = 1 << 20;

    /// <summary>No topic has this many partitions, so a larger origin is not from a repartition.</summary>
    private const uint MaxOrigins = 100_000;

    private readonly bool _tracksOrigins = input is { IsTable: false, Writer.Repartitions: true };
    private readonly Queue<ConsumedRecord> _records = new();
    private long _bytes;
    private long _readUntilMs;

    /// <summary>An end of the partition that the task has not reached yet, and the clock's time at which that end was seen.</summary>
    private (Offset End, long AtMs)? _ahead;

    public StepInput Input => input;

    public TopicPartition Partition { get; } = new(input.Topic, partition);

    /// <summary>The task has processed all records before this offset.</summary>
    public Offset Next { get; set; }

    /// <summary>Whether the partition has no records after the waiting ones, as far as the consumer knows (KIP-695).</summary>
    public bool IsCaughtUp { get; set; }

    /// <summary>In a join whose other input a step writes, the partners of the records before this offset have arrived. Those of later
    /// records may still be in earlier steps. It is null for all other inputs.</summary>
    public Offset? Barrier { get; set; }

    public bool IsAtBarrier => Barrier is { } barrier && !IsEmpty && First.Offset >= barrier;

    public bool IsMixedTable { get; } = input.IsTable && input.IsMixed;

    public int Count => _records.Count;

    public bool IsEmpty => _records.Count == 0;

    public bool IsFull => _records.Count >= MaxRecords || _bytes >= MaxBytes;

    public ConsumedRecord First => _records.Peek();

    /// <summary>The first record in its deserialized form, or null if the task has not read it yet.</summary>
    public (object Record, long EventTimeMs)? Read { get; set; }

    public int OriginOfFirst => firstOrigin + (int)(TaskResults.OriginOf(First) % origins);

    public Range Origins => firstOrigin..(firstOrigin + origins);

    /// <param name="end">The present end of the partition, or null if it is unknown.</param>
    /// <returns>A time of the clock whose records the task has all handled, or 0 before it has reached the first end.</returns>
    public long ReadUntil(Offset? end, long nowMs)
    {
        if (end is { } known) _ahead ??= (known, nowMs);
        if (_ahead is { } ahead && Next >= ahead.End)
        {
            _readUntilMs = ahead.AtMs;
            _ahead = null;
        }

        return _readUntilMs;
    }

    /// <exception cref="NewOriginException">The record is from a source partition that the task's clock does not know.</exception>
    public void Add(ConsumedRecord record)
    {
        if (_tracksOrigins && TaskResults.OriginOf(record) is < MaxOrigins and var origin && origin >= origins)
            throw new NewOriginException(input, (int)origin);
        _records.Enqueue(record);
        _bytes += SizeOf(record);
    }

    public void RemoveFirst()
    {
        var record = _records.Dequeue();
        _bytes = _bytes - SizeOf(record);
        Next = record.Offset + 1;
        Read = null;
    }

    private static long SizeOf(ConsumedRecord record)
    {
        long size = (record.Key?.Length ?? 0) + (record.Value?.Length ?? 0);
        foreach (var header in record.Headers) size += header.Key.Length + (header.Value?.Length ?? 0);
        return size;
    }
}

/// <summary>The source of a repartition has gained partitions. The step restarts, so that its event time waits for them too.</summary>
internal sealed class NewOriginException(StepInput input, int origin)
    : Exception($"Partition {origin} was added to the source of repartition topic '{input.Topic}'.")
{
    public StepInput Input => input;

    public int Origin => origin;
}
