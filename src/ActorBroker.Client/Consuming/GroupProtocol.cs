using ActorBroker.Client.Connections;
using ActorBroker.Protocol;

namespace ActorBroker.Client.Consuming;

/// <summary>The reactions of a consumer when the group changes its partitions. The member sends heartbeats during each call.</summary>
internal interface IAssignmentListener
{
    /// <param name="topicIds">The ids of the topics, or null if the group assigns topics by name.</param>
    Task AssignAsync(IReadOnlyCollection<TopicPartition> partitions, Dictionary<string, TopicId>? topicIds = null);

    /// <summary>Returns when the application has finished its records, and their offsets are committed.</summary>
    Task ReleaseAsync(IReadOnlyCollection<TopicPartition> partitions);

    /// <summary>Drops all partitions without a commit, because other members may have them already.</summary>
    Task LoseAsync();
}

/// <summary>The requests and the member state of one group protocol. <see cref="GroupMembership"/> calls one method at a time, and handles
/// waits, retries and errors.</summary>
internal abstract class GroupProtocol(GroupCoordinator coordinator)
{
    public GroupCoordinator Coordinator => coordinator;

    /// <summary>Completed by the protocol when the member has first joined, or by the loop with the error that prevented it.</summary>
    public TaskCompletionSource Joined { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Ends the wait for the next step early.</summary>
    public Signal Wakeup { get; } = new();

    /// <summary>The member's identity in offset commits. Any thread may read it.</summary>
    public virtual Committer Committer => Committer.NoMember;

    /// <summary>Whether the coordinator waits for the next step, which then runs without a delay.</summary>
    public virtual bool IsStepDue => false;

    /// <summary>The delay after the first of consecutive failures. It doubles up to <see cref="ClientOptions.MaxRetryBackoff"/>.</summary>
    public virtual TimeSpan FirstBackoff => Options.RetryBackoff;

    /// <summary>Whether <see cref="LeaveAsync"/> has anything to tell the coordinator.</summary>
    public abstract bool MustLeave { get; }

    protected ClientOptions Options => coordinator.Client.Options;

    /// <summary>Joins the group or sends a heartbeat.</summary>
    /// <returns>The time until the next step.</returns>
    /// <exception cref="KafkaException">The coordinator returned an error.</exception>
    public abstract Task<TimeSpan> StepAsync(CancellationToken stop);

    /// <summary>Moves towards the last known assignment. It runs after each step, also after a failed one.</summary>
    public virtual Task ReconcileAsync(CancellationToken stop) => Task.CompletedTask;

    /// <summary>Whether the error means that the group has removed the member, which may join again.</summary>
    public abstract bool IsRemoval(ErrorCode error);

    public virtual bool IsRetriable(Exception error) => Retry.IsRetriable(error);

    /// <summary>A step failed and will be retried. The coordinator may or may not have received its request.</summary>
    public virtual void StepFailed()
    {
    }

    /// <summary>Drops the assignment without a commit, so that the next step joins again.</summary>
    /// <param name="removal">The error by which the group has removed the member, or None if the member gives up by itself.</param>
    public abstract Task LoseAsync(ErrorCode removal);

    public abstract Task LeaveAsync(BrokerConnection connection, CancellationToken cancellation);
}
