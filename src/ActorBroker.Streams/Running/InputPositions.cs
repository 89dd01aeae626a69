using ActorBroker.Client.Admin.Applications;
using ActorBroker.Protocol;
using ActorBroker.Streams.Stores;

namespace ActorBroker.Streams.Running;

/// <summary>The offsets that a task can choose from when it starts to read an input partition.</summary>
/// <param name="Committed">The offset of the step's group, or null.</param>
/// <param name="Start">The log start offset.</param>
/// <param name="End">The high watermark.</param>
internal readonly record struct InputOffsets(TopicPartition Partition, Offset? Committed, Offset Start, Offset End);

/// <summary>Decides where a task continues, and verifies that its state will then reflect each record exactly once.</summary>
/// <param name="progress">The progress of the task's last commit, or null.</param>
internal sealed class InputPositions(StepContext context, Progress? progress)
{
    /// <exception cref="TopologyException">The task would miss records, or process them again.</exception>
    public Offset Choose(InputRecord input, InputOffsets offsets)
    {
        var (partition, committed, start, end) = offsets;
        var step = context.Step;
        Offset? stored = progress?.Offsets.TryGetValue(context.OriginOf(partition.Topic), out var found) == true ? new(found) : null;
        // A transaction commits offsets by topic name, so its retry can reach a re-created topic. The progress of the same transaction
        // has that offset under the old topic id.
        if (stored is null && committed is { } stale && progress?.Offsets.ContainsValue(stale.Value) == true) committed = null;

        // The group's offset comes first, so that an operator can skip records.
        var next = committed ?? stored ?? new(input.FirstOffsets.ElementAtOrDefault(partition.Partition));
        if (next > end)
            return LoseData(
                $"its offset {next} is beyond the end of {partition}, which has lost records that the step has processed", resumeAt: end);
        if (stored is { } processed && next < processed && processed <= end)
            throw new TopologyException(
                $"Step '{step.Name}' would process records twice: the offset of group '{step.Group}' in {partition} was moved back from "
                + $"{processed} to {next}. To resume where the step left off, delete the group. To reprocess the input, run "
                + $"{step.ResetCommand}.");
        if (next < start)
            return LoseData($"offsets {next} to {start.Value - 1} of {partition} were deleted before the step processed them", start);
        if (next > stored) Log.SkipsOffsets(context.Log, step.Group, partition, stored.Value, next);
        return next;
    }

    private Offset LoseData(string problem, Offset resumeAt)
    {
        var step = context.Step;
        if (context.Options.FailOnDataLoss)
            throw new TopologyException(
                $"Step '{step.Name}' can't continue: {problem}. To accept the loss, start once with StreamsOptions.FailOnDataLoss = false. "
                + $"To rebuild the step, run {step.ResetCommand}.");
        Log.DeploymentNote(context.Log, step.Topology.ApplicationId, $"Step '{step.Name}' is continuing even though {problem}.");
        return resumeAt;
    }
}
