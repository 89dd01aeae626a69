namespace ActorBroker.Protocol.Kafka;

/// <summary>A group in the responses of <see cref="ConsumerGroupDescribeRequest"/> and <see cref="ShareGroupDescribeRequest"/>.</summary>
internal sealed record DescribedGroup<TMember>
{
    public ErrorCode ErrorCode { get; init; }

    public string? ErrorMessage { get; init; }

    public required string GroupId { get; init; }

    /// <summary>Kafka's name for the state, such as <c>Stable</c> or <c>Reconciling</c>. It is empty after an error.</summary>
    public string GroupState { get; init; } = "";

    public int GroupEpoch { get; init; }

    /// <summary>The group epoch for which the target assignment was computed.</summary>
    public int AssignmentEpoch { get; init; }

    public string AssignorName { get; init; } = "";

    public TMember[] Members { get; init; } = [];

    public int AuthorizedOperations { get; init; } = Kafka.AuthorizedOperations.NotRequested;
}
