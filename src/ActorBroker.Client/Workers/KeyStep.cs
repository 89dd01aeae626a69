namespace ActorBroker.Client.Workers;

/// <summary>What <see cref="KeyQueues"/> asks of its owner.</summary>
/// <param name="Queue">The queue, or null if the step pauses, resumes or unblocks a partition.</param>
/// <param name="Number">Counts the steps of a queue, so that a late confirmation does not count for the next record.</param>
/// <param name="Delay">The delay of a <see cref="StepKind.BackOff"/>.</param>
/// <param name="Partition">The partition that the step pauses, resumes, blocks or unblocks.</param>
internal readonly record struct KeyStep(StepKind Kind, KeyQueue? Queue, int Number = 0, TimeSpan Delay = default, int Partition = -1);

internal enum StepKind
{
    /// <summary>Send the queue's first record to its worker, which may have to be started. Then call <see cref="KeyQueues.Finish"/> or
    /// <see cref="KeyQueues.Fail"/>.</summary>
    Process,

    /// <summary>Report the <see cref="KeyQueue.Failure"/> of the queue's first record. The step of its action follows.</summary>
    ReportFailure,

    /// <summary>Drop the queue's first record by calling <see cref="KeyQueues.Finish"/>.</summary>
    Skip,

    /// <summary>Stop consuming, and call <see cref="KeyQueues.Drop"/> for all partitions.</summary>
    Stop,

    /// <summary>Store the queue's first record in the dead-letter topic. Then call <see cref="KeyQueues.Finish"/> or
    /// <see cref="KeyQueues.Fail"/>.</summary>
    StoreDeadLetter,

    /// <summary>Call <see cref="KeyQueues.Retry"/> after the delay.</summary>
    BackOff,

    /// <summary>Stop the queue's worker. Then call <see cref="KeyQueues.WorkerStopped"/>.</summary>
    StopWorker,

    /// <summary>Pause the partition until <see cref="Resume"/>, because too many of its records wait.</summary>
    Pause,

    Resume,

    /// <summary>Report that the partition stays paused until the failing first record of the queue succeeds.</summary>
    Block,

    Unblock,
}
