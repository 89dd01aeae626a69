namespace ActorBroker.Client;

/// <summary>A step of a streams application, as it was last deployed.</summary>
/// <param name="Operator">A human-readable description of the operator and its settings.</param>
/// <param name="Instances">The number of instances that run the step.</param>
/// <param name="Lag">The number of input offsets that the step has yet to process, or null if an input does not exist or the step has been
/// reset.</param>
/// <param name="Output">The results topic, or the repartition topic.</param>
/// <param name="Group">The consumer group of the step.</param>
/// <param name="InternalTopics">The changelog, and the repartition topic if there is one.</param>
public sealed record StreamsStepInfo(
    string Name, string Operator, StreamsStepState State, int Instances, long? Lag, IReadOnlyList<string> Inputs, string Output,
    string Group, IReadOnlyList<string> InternalTopics);

/// <summary>The state of a step of a streams application.</summary>
public enum StreamsStepState
{
    /// <summary>At least one instance is running the step.</summary>
    Running,

    /// <summary>The step has state, but no instance is running it. It may have been removed from the topology.</summary>
    Stopped,

    /// <summary>A reset is in progress or was interrupted. The application can't start until a reset has finished.</summary>
    Resetting,

    /// <summary>The step has no state and will be rebuilt on the next startup.</summary>
    Reset,
}

/// <summary>Options for <see cref="AdminClient.ResetStreamsApplicationAsync"/>.</summary>
public sealed record StreamsResetOptions
{
    /// <summary>The steps to reset, together with all steps downstream of them. If it is empty, all steps are reset.</summary>
    public IReadOnlyList<string> Steps { get; init; } = [];

    /// <summary>Whether to only return the plan, without changing anything.</summary>
    public bool DryRun { get; init; }

    /// <summary>Whether to reset a step even if its inputs no longer contain all the records that it has processed.</summary>
    public bool AcceptDataLoss { get; init; }
}

/// <summary>Describes the effects of a reset.</summary>
/// <param name="Steps">The steps that will be rebuilt on the next startup.</param>
/// <param name="DeletedTopics">The changelogs and repartition topics of these steps.</param>
/// <param name="ResultTopics">The topics to which the rebuilt steps append their results again. They are not deleted, but a tombstone is
/// written for each key of a compacted aggregate.</param>
/// <param name="Obstacles">The reasons the reset would be rejected. Populated only by a dry run.</param>
public sealed record StreamsResetPlan(
    IReadOnlyList<string> Steps, IReadOnlyList<string> DeletedGroups, IReadOnlyList<string> DeletedTopics,
    IReadOnlyList<string> ResultTopics, IReadOnlyList<string> Obstacles);
