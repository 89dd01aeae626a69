using System.Diagnostics;

namespace ActorBroker.Client.Workers;

/// <summary>The unfinished records of one key, in their order. Only <see cref="KeyQueues"/> changes it.</summary>
/// <param name="key">The key of the records; null if they have none.</param>
/// <param name="partition">Null: the records have a key, so they may be in any partition.</param>
internal sealed class KeyQueue(RecordKey? key, int? partition)
{
    public RecordKey? Key { get; } = key;

    public int? Partition { get; } = partition;

    public Queue<Record<byte[]>> Records { get; } = new(1);

    public QueueState State { get; set; }

    public WorkerState Worker { get; set; }

    /// <summary>Counts the steps, so that a late confirmation does not count for the next record.</summary>
    public int Step { get; set; }

    /// <summary>The attempts of workers to process the first record that have failed.</summary>
    public int Failures { get; set; }

    public Exception? LastFailure { get; set; }

    /// <summary>The trace of the present attempt. Its owner is the actor.</summary>
    public Activity? Trace { get; set; }

    /// <summary>The number of records since the worker started.</summary>
    public int Turn { get; set; }

    /// <summary>The tick at which the state changed.</summary>
    public int Since { get; set; }

    /// <summary>In the list of workers without records, or in no list.</summary>
    public LinkedListNode<KeyQueue> Idle => field ??= new(this);
}

internal enum QueueState
{
    /// <summary>There are no records.</summary>
    Empty,

    /// <summary>The first record waits for a worker.</summary>
    Ready,

    /// <summary>A worker has the first record, or it is being stored in the dead-letter topic.</summary>
    Busy,

    /// <summary>The first record has failed, and waits for its next attempt.</summary>
    BackingOff,
}

internal enum WorkerState
{
    None,
    Running,
    Stopping,
}
