namespace ActorBroker.Client;

/// <summary>A step of a streams application, as it was last deployed.</summary>
/// <param name="Operator">The operator and its settings, for people to read.</param>
/// <param name="Instances">The number of instances that run the step.</param>
/// <param name="Lag">The offsets of the inputs that the step has yet to process. It is null if an input does not exist, or the step has
/// been reset.</param>
/// <param name="Output">The results topic, or the repartition topic.</param>
/// <param name="Group">The consumer group of the step.</param>
/// <param name="InternalTopics">The changelog, and the repartition topic if there is one.</param>
public sealed record StreamsStepInfo(
    string Name, string Operator, StreamsStepState State, int Instances, long? Lag, IReadOnlyList<string> Inputs, string Output,
    string Group, IReadOnlyList<string> InternalTopics);

/// <summary>The state of a step of a streams application.</summary>
public enum StreamsStepState
{
    /// <summary>At least one instance runs the step.</summary>
    Running,

    /// <summary>The step has state, but no instance runs it. It may have been removed from the topology.</summary>
    Stopped,

    /// <summary>A reset is in progress or was interrupted. The application can't start until a reset has finished.</summary>
    Resetting,

    /// <summary>The step has no state, and the next start rebuilds it.</summary>
    Reset,
}

/// <summary>The options of <see cref="AdminClient.ResetStreamsApplicationAsync"/>.</summary>
public sealed record StreamsResetOptions
{
    /// <summary>The steps to reset, together with all steps downstream of them. If it is empty, all steps are reset.</summary>
    public IReadOnlyList<string> Steps { get; init; } = [];

    /// <summary>Whether to only return the plan, without changing anything.</summary>
    public bool DryRun { get; init; }

    /// <summary>Whether to reset a step even if its inputs no longer have all records that it has processed.</summary>
    public bool AcceptDataLoss { get; init; }
}

/// <summary>What a reset does.</summary>
/// <param name="Steps">The steps that the next start rebuilds.</param>
/// <param name="DeletedTopics">The changelogs and repartition topics of these steps.</param>
/// <param name="ResultTopics">The topics to which the rebuilt steps append their results again. They are not deleted, but each key of a
/// compacted aggregate gets a tombstone.</param>
/// <param name="Obstacles">Why the reset would be rejected. Only a dry run returns any.</param>
public sealed record StreamsResetPlan(
    IReadOnlyList<string> Steps, IReadOnlyList<string> DeletedGroups, IReadOnlyList<string> DeletedTopics,
    IReadOnlyList<string> ResultTopics, IReadOnlyList<string> Obstacles);
