using ActorBroker.Client.Admin.Applications;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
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
    /// <summary>Whether the changelog is a mirrored copy to which the task has not committed yet. A mirror copies the changelog, the
    /// inputs and the group's offsets independently, so after a forced promotion any of them can be behind the others.</summary>
    public bool PredatesPromotion =>
        (progress?.ChangelogId ?? context.OriginOf(context.Step.Changelog)) != context.IdOf(context.Step.Changelog);

    /// <exception cref="TopologyException">The task would miss records, or process them again.</exception>
    public async Task<Offset> ChooseAsync(InputRecord input, InputOffsets offsets, CancellationToken cancellation)
    {
        var partition = offsets.Partition;
        Offset? stored = progress?.Offsets.TryGetValue(context.OriginOf(partition.Topic), out var found) == true ? new(found) : null;
        if (!PredatesPromotion) return Choose(input, offsets, stored);

        // Only the stored offset matches the state. The mirror caps the group's offset at the end of the copy, so a stored offset that is
        // not beyond it needs no search.
        var withoutGroup = offsets with { Committed = null };
        if (stored is not { } processed || processed <= offsets.Committed) return Choose(input, withoutGroup, stored);
        if (await FindPromotionAsync(offsets, processed, cancellation).ConfigureAwait(false) is not { } promotedAt)
            return Choose(input, offsets, stored);
        if (promotedAt < processed)
            Log.DeploymentNote(
                context.Log, context.Step.Topology.ApplicationId,
                $"The state of step '{context.Step.Name}' includes offsets {promotedAt} to {processed.Value - 1} of {partition}, which "
                + $"were not mirrored before the promotion. The step is continuing with the new records from offset {promotedAt}.");
        return Choose(input, withoutGroup, Offset.Min(processed, promotedAt));
    }

    /// <summary>Finds the producer reset that the promotion has appended to an input. The offsets after it were assigned by this cluster.
    /// An earlier promotion may have left a reset too, so the search ends early only at one that the task has not passed.</summary>
    /// <returns>The offset of the reset, or null if there is none from the group's offset on.</returns>
    private async Task<Offset?> FindPromotionAsync(InputOffsets offsets, Offset processed, CancellationToken cancellation)
    {
        var (partition, committed, start, end) = offsets;
        var from = Offset.Max(committed ?? start, start);
        var range = new ReadRange(partition.Topic, new Dictionary<TopicPartition, Offset> { [partition] = from })
        {
            Ends = new Dictionary<TopicPartition, Offset> { [partition] = end },
        };
        // The search uses no records, so it need not wait for open transactions.
        var client = context.Client.Options;
        var options = CommittedReader.OptionsOf(client.Settings, group: null) with { IsolationLevel = IsolationLevel.ReadUncommitted };
        var reader = await PartitionReader.OpenAsync(client, options, range, cancellation).ConfigureAwait(false);
        await using var closing = reader.ConfigureAwait(false);
        Offset? last = null;
        while (await reader.NextAsync(cancellation).ConfigureAwait(false) is { } records)
        {
            last = records.FindLastProducerReset() ?? last;
            if (last >= processed) break;
            while (records.MoveNext()) records.Accept(records.Current.Offset);
        }
        return last;
    }

    /// <param name="stored">The offset up to which the state reflects the input, or null.</param>
    private Offset Choose(InputRecord input, InputOffsets offsets, Offset? stored)
    {
        var (partition, committed, start, end) = offsets;
        var step = context.Step;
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
