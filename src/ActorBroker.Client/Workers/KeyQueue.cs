using System.Diagnostics;
using ActorBroker.Client.Consuming;

namespace ActorBroker.Client.Workers;

/// <summary>The unfinished records of one key, in their order. Only <see cref="KeyQueues"/> changes it.</summary>
/// <param name="key">The key of the records, or null if they have none.</param>
/// <param name="partition">The partition of records without a key. It is null for records with a key, which may be in any
/// partition.</param>
internal sealed class KeyQueue(RecordKey? key, int? partition)
{
    public RecordKey? Key { get; } = key;

    public int? Partition { get; } = partition;

    public Queue<Record<byte[]>> Records { get; } = new(1);

    public QueueState State { get; set; }

    public WorkerState Worker { get; set; }

    /// <summary>Counts the steps, so that a late confirmation does not count for the next record.</summary>
    public int Step { get; set; }

    /// <summary>The failed attempts to process the first record, or null if there were none.</summary>
    public RecordFailure? Failure { get; set; }

    /// <summary>Whether the failure policy has ended the attempts to process the first record.</summary>
    public bool IsOutOfAttempts => Failure is { Action: not FailureAction.Retry };

    /// <summary>The trace of the current attempt, which the actor owns.</summary>
    public Activity? Trace { get; set; }

    /// <summary>The number of records since the worker started.</summary>
    public int Turn { get; set; }

    /// <summary>The tick at which the state changed.</summary>
    public int Since { get; set; }

    /// <summary>The queue's node for the list of idle workers. It is in no list unless the worker is idle.</summary>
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

    /// <summary>The first record has failed, and waits for its next attempt, or for the consumer to stop.</summary>
    BackingOff,
}

internal enum WorkerState
{
    None,
    Running,
    Stopping,
}
