using ActorBroker.Protocol;

namespace ActorBroker.Core.Scheduling;

/// <summary>What a <see cref="ScheduledPartition"/> asks its caller to do.</summary>
internal abstract record SchedulerEffect
{
    /// <summary>Append a record to the partition's own log, and report the result. A null attempt begins this leader's epoch.</summary>
    public sealed record Append(SchedulerStep Step, DeliveryAttempt? Attempt) : SchedulerEffect;

    /// <summary>Append the batch to the topic, and report the result as the step <see cref="SchedulerStep.Deliver"/>.</summary>
    public sealed record Deliver(byte[] Batch) : SchedulerEffect;

    /// <summary>Read the log from its start, and continue with each record that is committed later.</summary>
    public sealed record ReadLog : SchedulerEffect;

    /// <summary>Read the batches from this offset on again.</summary>
    public sealed record Copy(Offset From) : SchedulerEffect;

    /// <summary>Run the step <see cref="SchedulerStep.Round"/> after this time.</summary>
    public sealed record Wake(TimeSpan After) : SchedulerEffect;

    /// <summary>Run the step again after a pause.</summary>
    public sealed record Retry(SchedulerStep Step) : SchedulerEffect;

    /// <summary>Log that this many records wait.</summary>
    public sealed record Loaded(int Records) : SchedulerEffect;

    /// <summary>Log that the topic refuses the batch.</summary>
    public sealed record NotDelivered(ErrorCode Error) : SchedulerEffect;
}

internal enum SchedulerStep
{
    Open,
    Copy,

    /// <summary>The scheduler looks for due records.</summary>
    Round,
    Attempt,
    Deliver,

    /// <summary>The scheduler appends an attempt without records, so that the log's start can pass the delivered records.</summary>
    End,
}

/// <summary>The time of a call, and the facts of that moment.</summary>
/// <param name="NowMs">The time in milliseconds since 1970.</param>
/// <param name="HasUnreadRecords">True if the log has committed records that the caller has not passed yet.</param>
/// <param name="MaxBatchBytes">The topic accepts no larger batch.</param>
internal readonly record struct SchedulerMoment(long NowMs, bool HasUnreadRecords, int MaxBatchBytes);
