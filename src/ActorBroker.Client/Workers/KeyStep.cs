namespace ActorBroker.Client.Workers;

/// <summary>What <see cref="KeyQueues"/> asks of its owner.</summary>
/// <param name="Queue">The queue, or null if the step concerns a partition.</param>
/// <param name="Number">Counts the steps of a queue, so that a late confirmation does not count for the next record.</param>
/// <param name="Delay">The delay of a <see cref="StepKind.BackOff"/>.</param>
/// <param name="Cause">The failure that caused a <see cref="StepKind.BackOff"/>.</param>
/// <param name="Partition">The partition of a <see cref="StepKind.Pause"/> or <see cref="StepKind.Resume"/>.</param>
internal readonly record struct KeyStep(
    StepKind Kind, KeyQueue? Queue, int Number = 0, TimeSpan Delay = default, Exception? Cause = null, int Partition = -1);

internal enum StepKind
{
    /// <summary>Send the queue's first record to its worker, which may have to be started. Then call <see cref="KeyQueues.Finish"/> or
    /// <see cref="KeyQueues.Fail"/>.</summary>
    Process,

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
}
