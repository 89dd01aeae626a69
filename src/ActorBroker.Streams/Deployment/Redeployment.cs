using ActorBroker.Client.Admin.Applications;
using ActorBroker.Streams.Serialization;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams.Deployment;

/// <summary>What the cluster holds for an application.</summary>
/// <param name="Steps">The stored records, by step name.</param>
/// <param name="Topics">The existing inputs, outputs and changelogs of the steps that are starting.</param>
/// <param name="Groups">The groups of the stored steps, by step name. They are needed only if a shape has changed.</param>
internal sealed record DeployedState(
    IReadOnlyDictionary<string, StepRecord> Steps, IReadOnlyDictionary<string, TopicExtent> Topics,
    IReadOnlyDictionary<string, GroupProgress> Groups);

/// <summary>Decides whether steps can start on the state that earlier deployments have left. It rejects each change after which the
/// results could differ from a fresh computation over the whole input.</summary>
internal sealed class Redeployment
{
    private const string AcceptLoss = "start once with StreamsOptions.FailOnDataLoss = false";

    private readonly Topology _topology;
    private readonly DeployedState _deployed;
    private readonly bool _failsOnDataLoss;
    private readonly List<string> _problems = [];
    private readonly HashSet<string> _toReset = [];

    private Redeployment(Topology topology, DeployedState deployed, bool failsOnDataLoss)
    {
        _topology = topology;
        _deployed = deployed;
        _failsOnDataLoss = failsOnDataLoss;
    }

    /// <summary>The record that each step has from now on.</summary>
    public Dictionary<string, StepRecord> Records { get; } = [];

    /// <summary>What an operator should know about this start.</summary>
    public List<string> Notes { get; } = [];

    /// <param name="steps">Steps of one topology, each after those whose results it reads.</param>
    /// <exception cref="TopologyException">The steps can't start. The message names each change and its remedies.</exception>
    public static Redeployment Plan(IReadOnlyList<Step> steps, DeployedState deployed, bool failsOnDataLoss)
    {
        var plan = new Redeployment(steps[0].Topology, deployed, failsOnDataLoss);
        var resetting = deployed.Steps.Where(step => step.Value.Status == StepStatus.Resetting).Select(step => step.Key).Order().ToList();
        if (resetting.Count > 0)
            throw new TopologyException($"A reset of this application has not finished. Wait for it, or run {plan.Command(resetting)}.");
        foreach (var step in steps)
            plan.Records[step.Name] = plan.Active(step.Name) is { } old ? plan.Continue(step, old) : plan.Create(step);
        return plan._problems.Count == 0 ? plan : throw plan.Rejection();
    }

    /// <summary>Returns the records that differ from the stored ones. Null deletes a reset step that the topology no longer has.</summary>
    public Dictionary<string, StepRecord?> Changes()
    {
        var changes = Records
            .Where(step => MetadataTopic.ToJson(step.Value) != MetadataTopic.ToJson(_deployed.Steps.GetValueOrDefault(step.Key)))
            .ToDictionary(step => step.Key, StepRecord? (step) => step.Value);
        foreach (var (name, record) in _deployed.Steps)
            if (record.Status == StepStatus.Reset && !_topology.Steps.Any(step => step.Name == name)) changes[name] = null;
        return changes;
    }

    private StepRecord Continue(Step step, StepRecord old)
    {
        var declared = step.Declare();
        if (StructuralChange(step, old, declared) is { } change)
        {
            Reject(step, change, $"Undo the change, or {Rebuild(step)}.");
            return old;
        }
        var record = old with
        {
            Inputs = [.. old.Inputs.Zip(declared.Inputs, (before, after) => ContinueInput(step, before, after))],
            Results = declared.Results,
            OutputPartitions = declared.OutputPartitions ?? old.OutputPartitions,
        };
        if (TopicOf(step.Output)?.Id is var outputId && outputId != old.OutputId)
            record = record with { OutputId = outputId, FirstResults = [], HasIncompleteResults = true };
        if (step.State is { } state && !TryContinueState(step, state.Shape, ref record)) return old;
        if (ShapeChanges.Incompatibility(old.Results, declared.Results) is not { } resultChange) return record;
        RequireDrainedReaders(step, resultChange);
        return record with { FirstResults = TopicOf(step.Output)?.Ends ?? [], HasIncompleteResults = true };
    }

    private string? StructuralChange(Step step, StepRecord old, StepRecord declared)
    {
        if (old.Operator != declared.Operator) return $"its operator changed from '{old.Operator}' to '{declared.Operator}'";
        if (old.OutputPartitions is { } had && declared.OutputPartitions is { } wanted && had != wanted)
            return $"its partition count changed from {had} to {wanted}";
        foreach (var (before, after) in old.Inputs.Zip(declared.Inputs))
        {
            if (before.Topic != after.Topic) return $"its input changed from topic '{before.Topic}' to topic '{after.Topic}'";
            if (before.Writer != after.Writer)
                return $"its input '{after.Topic}' was produced by {WriterOf(before)}, and is now produced by {WriterOf(after)}";
            if (before.ExtractsTime != after.ExtractsTime) return $"the source of event time for its input '{after.Topic}' changed";
            if (after.Writer is { } writer && Active(writer) is null) return $"its upstream step '{writer}' starts from the beginning";
            if (before.Values is { } stored && after.Values is { } current && ShapeChanges.Incompatibility(stored, current) is { } change)
                return $"it has stored the values of topic '{after.Topic}' as {stored.Type}, and {change}. A rebuild would read the "
                    + $"old records as {current.Type} too, so make sure that this type can read them";
        }
        return TopicOf(step.Changelog)?.Id != old.ChangelogId ? $"its changelog '{step.Changelog}' was deleted" : null;

        static string WriterOf(InputRecord input) => input.Writer is null ? "other applications" : $"step '{input.Writer}'";
    }

    private InputRecord ContinueInput(Step step, InputRecord old, InputRecord declared)
    {
        // A removed step that needs each record of a repartition may return, so the repartition must not begin to skip any.
        var input = old with { Values = declared.Values, IsTable = old.IsTable && declared.IsTable };
        var topic = TopicOf(input.Topic);
        if (!_failsOnDataLoss) input = input with { AcceptedGaps = topic?.Ends ?? [] };
        if (topic?.Id == input.TopicId) return input;
        // A missing external input has an error of its own.
        if (topic is not null || input.Writer is not null)
            LoseData(
                step, $"its input '{input.Topic}' was deleted after the state had been computed from it",
                () => $"To keep the state and add the records from the new topic, {AcceptLoss}. Otherwise, {Rebuild(step, input.Writer)}.");
        return input with { TopicId = topic?.Id, FirstOffsets = topic?.Starts ?? [], AcceptedGaps = topic?.Ends ?? [] };
    }

    private bool TryContinueState(Step step, ValueShape shape, ref StepRecord record)
    {
        var stored = record.States[^1];
        if (step.MigrationFrom(stored) is not null)
        {
            if (IsRunning(step.Name)) Reject(step, "its state can't be migrated while other instances are running", "Stop them first.");
            Notes.Add($"Step '{step.Name}' is migrating its state from {stored.Type} to {shape.Type}. Make sure that no older instances "
                + "are running.");
            record = record with { States = [.. record.States, shape], RemovedMembers = [] };
            return true;
        }
        if (StateChange(record, shape) is { } change)
        {
            Reject(
                step, $"its state was stored as {stored.Type}, and {change}",
                $"Undo the change, convert the state with MigrateState, or {Rebuild(step)}.");
            return false;
        }
        if (DoubtfulMigration(step, record, shape) is { } doubtful)
        {
            Reject(
                step, $"its state was stored as {stored.Type}, which both {shape.Type} and {doubtful.From.Type} can read, so it is unclear "
                + "whether the migration applies",
                $"To migrate, make {doubtful.From.Type} match the stored properties exactly. Otherwise, remove the MigrateState call.");
            return false;
        }
        var removed = stored.Members.UnionBy(record.RemovedMembers, member => member.Key)
            .ExceptBy(shape.Members.Keys, member => member.Key);
        record = record with { States = [.. record.States[..^1], shape], RemovedMembers = removed.ToDictionary() };
        return true;
    }

    /// <summary>Returns a migration that has never run, and that the developer may expect to run although the state needs none.</summary>
    private static Migration? DoubtfulMigration(Step step, StepRecord record, ValueShape shape) =>
        ShapeChanges.AreEqual(record.States[^1], shape) ? null : step.Migrations.Find(migration =>
            ShapeChanges.Incompatibility(record.States[^1], migration.From) is null
            && !Array.Exists(record.States, earlier => ShapeChanges.AreEqual(earlier, migration.From)));

    private static string? StateChange(StepRecord record, ValueShape shape)
    {
        if (ShapeChanges.AreEqual(record.States[^1], shape)) return null;
        // The migration may have changed what the values mean, and the next deployment would apply it again.
        if (Array.Exists(record.States, earlier => ShapeChanges.AreEqual(earlier, shape))) return $"it was migrated from {shape.Type}";
        return ShapeChanges.Incompatibility(record.States[^1], shape) ?? ShapeChanges.Reuse(record.RemovedMembers, shape);
    }

    /// <summary>The results may get another shape only if no step has old ones left to read, in its input or in its state.</summary>
    private void RequireDrainedReaders(Step step, string change)
    {
        foreach (var (name, reader) in _deployed.Steps.Where(each => each.Value.Status == StepStatus.Active))
        {
            if (Array.Find(reader.Inputs, input => input.Writer == step.Name) is not { } input) continue;
            var problem = $"the type of its results changed ({change}), and step '{name}'";
            var isRemoved = !_topology.Steps.Any(each => each.Name == name);
            var hasBacklog = TopicOf(step.Output) is { } topic && _deployed.Groups[name].LagIn(input, topic) > 0;
            if (isRemoved && (input.IsStored || hasBacklog))
            {
                _toReset.Add(name);
                Reject(step, $"{problem}, which was removed, still depends on old results", "Delete its state with the command below.");
            }
            else if (input.IsStored) Reject(step, $"{problem} has old results in its state", $"Undo the change, or {Rebuild(step)}.");
            else if (IsRunning(step.Name) || hasBacklog)
                Reject(
                    step, $"{problem} may still have unread old results",
                    $"Run the previous version until '{name}' has no lag and stop all its instances, or {Rebuild(step)}.");
            else Notes.Add(
                $"The result type of step '{step.Name}' is changing. Step '{name}' must already have processed all earlier results.");
        }
    }

    private StepRecord Create(Step step)
    {
        var declared = step.Declare();
        var changelog = TopicOf(step.Changelog);
        var output = TopicOf(step.Output);
        var hasState = changelog is { IsUnused: false };
        if (hasState) Notes.Add($"Step '{step.Name}' has state of unknown origin; assuming that it is compatible.");
        return declared with
        {
            Inputs = Array.ConvertAll(declared.Inputs, input => CreateInput(step, input, isVerified: !hasState)),
            ChangelogId = changelog?.Id,
            OutputId = output?.Id,
            FirstResults = hasState ? [] : output?.Ends ?? [],
        };
    }

    private InputRecord CreateInput(Step step, InputRecord input, bool isVerified)
    {
        if (TopicOf(input.Topic) is not { } topic) return input;
        var writer = input.Writer is null ? null : Records[input.Writer];
        input = input with { TopicId = topic.Id, FirstOffsets = writer?.FirstResults ?? [] };
        if (AcceptsLoss(step)) input = input with { AcceptedGaps = topic.Ends };
        else if (writer is null) input = input with { AcceptedGaps = GapsBeforeApplication(topic) };
        if (isVerified && writer is { HasIncompleteResults: true } && !IsRepublished(input, writer))
            LoseData(
                step, $"it starts from the beginning, but the older results of step '{input.Writer}' have a different type or have been "
                    + "deleted",
                () => $"{Regenerate(step, input)} To build the step's state from the newer results, {AcceptLoss}.");
        else if (isVerified && input.LacksRecords(topic.Starts)) ReportPurged(step, input, topic);
        var first = topic.Starts.Select((start, partition) => Math.Max(start, input.FirstOffsets.ElementAtOrDefault(partition)));
        return input with { FirstOffsets = [.. first] };
    }

    /// <summary>A migrated aggregate has written all its keys again, which is all that a table needs.</summary>
    private static bool IsRepublished(InputRecord input, StepRecord writer) =>
        input.IsTable && writer is { IsTable: true, States.Length: > 1, FirstResults.Length: > 0 };

    /// <summary>An application that begins to read a topic starts at its oldest record, as any consumer does. But a step that starts
    /// later than the application's earlier steps would contradict their results.</summary>
    private void ReportPurged(Step step, InputRecord input, TopicExtent topic)
    {
        var wasProcessed = input.Writer is not null || EarlierReaders(topic).Any(each => each.Input.LacksRecords(topic.Starts));
        var problem = $"it starts from the beginning, but the oldest records of its input '{input.Topic}' have been deleted";
        if (!wasProcessed) Notes.Add($"The results of step '{step.Name}' are partial: {problem}.");
        else
            LoseData(
                step, problem,
                () => (input.Writer is null ? "If the step was renamed, restore its name to keep its state." : Regenerate(step, input))
                    + $" To build the step's state from the remaining records, {AcceptLoss}.");
    }

    /// <summary>Compaction may have removed records before the application began to read a topic, which is no loss. But those offsets
    /// don't show when a record was removed, so a step that may replace a removed one accepts no gaps at all.</summary>
    private long[] GapsBeforeApplication(TopicExtent topic)
    {
        var readers = EarlierReaders(topic).Where(reader => !reader.Input.IsTable).ToList();
        if (readers.Exists(reader => Active(reader.Step) is not null && !_topology.Steps.Any(step => step.Name == reader.Step))) return [];
        return readers.Select(reader => reader.Input.AcceptedGaps).MaxBy(offsets => offsets.Sum()) ?? topic.Ends;
    }

    private IEnumerable<(string Step, InputRecord Input)> EarlierReaders(TopicExtent topic) => _deployed.Steps
        .Where(step => !step.Value.AcceptsDataLoss)
        .SelectMany(step => step.Value.Inputs.Where(input => input.TopicId == topic.Id), (step, input) => (step.Key, input));

    private string Regenerate(Step step, InputRecord input) => Records.GetValueOrDefault(input.Writer ?? "") is { Repartitions: true }
        ? $"Give the step its own Repartition, which keeps all existing state, or {Rebuild(step, input.Writer)}."
        : $"To regenerate them, {Rebuild(step, input.Writer)}.";

    private bool AcceptsLoss(Step step) => !_failsOnDataLoss || _deployed.Steps.GetValueOrDefault(step.Name) is { AcceptsDataLoss: true };

    private void LoseData(Step step, string problem, Func<string> remedies)
    {
        if (!AcceptsLoss(step)) Reject(step, problem, remedies());
        else Notes.Add($"Step '{step.Name}' is continuing even though {problem}.");
    }

    private void Reject(Step step, string problem, string remedies) =>
        _problems.Add($"Step '{step.Name}' can't start: {problem}. {remedies}");

    /// <summary>Adds a step to the reset that the rejection recommends.</summary>
    /// <param name="upstream">An earlier step that has to produce its results again.</param>
    /// <returns>The remedy as part of a sentence.</returns>
    private string Rebuild(Step step, string? upstream = null)
    {
        var unreadable = step.Inputs.Select(input => input.Writer).OfType<Step>()
            .Where(writer => writer.Repartitions || Records[writer.Name].HasIncompleteResults).Select(writer => writer.Name);
        _toReset.UnionWith(unreadable.Append(step.Name).Append(upstream).OfType<string>().Where(name => Active(name) is not null));
        return "rebuild the step with the command below";
    }

    /// <summary>Lists the problems, followed by one reset that solves all of them.</summary>
    private TopologyException Rejection()
    {
        if (_toReset.Count > 0)
        {
            var roots = ResetPlanner.Roots(_deployed.Steps, _toReset);
            _problems.Add(
                $"To rebuild from the inputs, stop all instances and run {Command(roots)}. It deletes the state of these steps: "
                + $"{string.Join(", ", ResetPlanner.Select(_deployed.Steps, roots))}.");
        }
        return new(string.Join(Environment.NewLine, _problems));
    }

    private string Command(IEnumerable<string> steps) => ApplicationNames.ResetCommand(_topology.ApplicationId, steps);

    private bool IsRunning(string step) => _deployed.Groups[step].Members > 0;

    private StepRecord? Active(string step) =>
        _deployed.Steps.GetValueOrDefault(step) is { Status: StepStatus.Active } found ? found : null;

    private TopicExtent? TopicOf(string name) => _deployed.Topics.GetValueOrDefault(name);
}
