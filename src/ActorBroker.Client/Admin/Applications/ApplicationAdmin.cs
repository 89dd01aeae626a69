using ActorBroker.Client.Connections;
using ActorBroker.Protocol;

namespace ActorBroker.Client.Admin.Applications;

/// <summary>Lists, describes and resets streams applications. It needs only their metadata topics, not their code.</summary>
internal sealed class ApplicationAdmin(KafkaClient client)
{
    private readonly TopicAdmin _topics = new(client);

    public async Task<List<string>> ListAsync(CancellationToken cancellation) =>
    [
        .. (await _topics.AllAsync(cancellation).ConfigureAwait(false))
            .Select(topic => ApplicationNames.ApplicationOf(topic.Name ?? "")).OfType<string>().Order(StringComparer.Ordinal),
    ];

    /// <exception cref="ArgumentException">There is no such application.</exception>
    public async Task<List<StreamsStepInfo>> DescribeAsync(string application, CancellationToken cancellation)
    {
        var metadata = await OpenAsync(application, cancellation).ConfigureAwait(false);
        var steps = await metadata.ReadAsync(cancellation).ConfigureAwait(false);
        var inputs = await InputsAsync(steps.Values, cancellation).ConfigureAwait(false);
        var described = new List<StreamsStepInfo>();
        foreach (var (name, step) in steps.OrderBy(step => step.Key, StringComparer.Ordinal))
        {
            var group = ApplicationNames.Group(application, name);
            var progress = await GroupProgress.ReadAsync(client, group, cancellation).ConfigureAwait(false);
            var state = step.Status switch
            {
                StepStatus.Resetting => StreamsStepState.Resetting,
                StepStatus.Reset => StreamsStepState.Reset,
                _ => progress.Members > 0 ? StreamsStepState.Running : StreamsStepState.Stopped,
            };
            long? lag = step.Status == StepStatus.Active && step.Inputs.All(input => inputs.ContainsKey(input.Topic))
                ? step.Inputs.Sum(input => progress.LagIn(input, inputs[input.Topic]))
                : null;
            string[] topics = [.. step.Inputs.Select(input => input.Topic)];
            described.Add(new(name, step.Operator, state, progress.Members, lag, topics, step.Output, group, InternalTopics(name, step)));
        }
        return described;

        string[] InternalTopics(string name, StepRecord step) => step.Status == StepStatus.Reset ? [] : OwnedBy(application, name, step);
    }

    /// <exception cref="ArgumentException">There is no such application or step.</exception>
    /// <exception cref="InvalidOperationException">The reset has obstacles, and this is not a dry run.</exception>
    public async Task<StreamsResetPlan> ResetAsync(string application, StreamsResetOptions options, CancellationToken cancellation)
    {
        try
        {
            return await RunResetAsync(application, options, cancellation).ConfigureAwait(false);
        }
        catch (KafkaException e) when (e.Code is ErrorCode.TopicAuthorizationFailed or ErrorCode.GroupAuthorizationFailed)
        {
            // The broker's error names neither the resource nor the operation.
            throw new KafkaException(
                e.Code,
                "A reset requires the application's own permissions, plus Delete on groups and Alter and Delete on topics prefixed with "
                + $"'{application}-', and Read and DescribeConfigs on the input and output topics. Grant these permissions and retry.", e);
        }
    }

    private async Task<StreamsResetPlan> RunResetAsync(string application, StreamsResetOptions options, CancellationToken cancellation)
    {
        var metadata = await OpenAsync(application, cancellation).ConfigureAwait(false);
        var stored = await metadata.ReadAsync(cancellation).ConfigureAwait(false);
        var plan = await PlanAsync(application, stored, options, cancellation).ConfigureAwait(false);
        if (options.DryRun) return plan;

        // The mark comes first, so that no instance starts on partly deleted state if this process dies.
        stored = await metadata.UpdateAsync(MarkAsync, cancellation).ConfigureAwait(false);
        foreach (var group in plan.DeletedGroups) await DeleteGroupAsync(group, cancellation).ConfigureAwait(false);
        foreach (var topic in plan.DeletedTopics) await DeleteTopicAsync(topic, cancellation).ConfigureAwait(false);
        foreach (var step in plan.Steps.Select(name => stored[name]).Where(step => step.IsTable))
            await CompactedTopics.RemoveAllKeysAsync(client, step.Output, cancellation).ConfigureAwait(false);
        await metadata.UpdateAsync(steps => Task.FromResult(Finish(steps)), cancellation).ConfigureAwait(false);
        return plan;

        async Task<Dictionary<string, StepRecord?>> MarkAsync(Dictionary<string, StepRecord> steps)
        {
            plan = await PlanAsync(application, steps, options, cancellation).ConfigureAwait(false);
            if (plan.Obstacles.Count > 0) throw new InvalidOperationException(string.Join(' ', plan.Obstacles));
            return plan.Steps.ToDictionary(name => name, StepRecord? (name) => steps[name] with
            {
                Status = StepStatus.Resetting,
                AcceptsDataLoss = options.AcceptDataLoss || steps[name].AcceptsDataLoss,
            });
        }

        Dictionary<string, StepRecord?> Finish(Dictionary<string, StepRecord> steps) => plan.Steps
            .Where(name => steps.GetValueOrDefault(name)?.Status == StepStatus.Resetting)
            .ToDictionary(name => name, StepRecord? (name) => steps[name] with { Status = StepStatus.Reset, IsTable = false });
    }

    private static string[] OwnedBy(string application, string name, StepRecord step) => step.Repartitions
        ? [ApplicationNames.Changelog(application, name), step.Output]
        : [ApplicationNames.Changelog(application, name)];

    private async Task<MetadataTopic> OpenAsync(string application, CancellationToken cancellation)
    {
        var metadata = new MetadataTopic(client, application);
        var found = (await _topics.ListAsync([metadata.Name], cancellation).ConfigureAwait(false)).Topic(metadata.Name);
        return found is null or { ErrorCode: ErrorCode.UnknownTopicOrPartition }
            ? throw new ArgumentException($"Streams application '{application}' does not exist.")
            : metadata;
    }

    private async Task<StreamsResetPlan> PlanAsync(
        string application, Dictionary<string, StepRecord> steps, StreamsResetOptions options, CancellationToken cancellation)
    {
        var selected = ResetPlanner.Select(steps, options.Steps);
        var obstacles = options.AcceptDataLoss ? [] : await LossesAsync(steps, selected, cancellation).ConfigureAwait(false);
        foreach (var group in steps.Keys.Select(name => ApplicationNames.Group(application, name)))
        {
            if ((await GroupProgress.ReadAsync(client, group, cancellation).ConfigureAwait(false)).Members == 0) continue;
            obstacles.Insert(
                0, $"Application '{application}' is running: group '{group}' has members. Stop all instances. An instance that has crashed "
                + "remains a member until its session times out.");
            break;
        }
        return new(
            selected,
            DeletedGroups: selected.ConvertAll(name => ApplicationNames.Group(application, name)),
            DeletedTopics: [.. selected.SelectMany(name => OwnedBy(application, name, steps[name]))],
            ResultTopics: [.. selected.Select(name => steps[name]).Where(step => !step.Repartitions).Select(step => step.Output)],
            obstacles);
    }

    private async Task<List<string>> LossesAsync(
        Dictionary<string, StepRecord> steps, List<string> selected, CancellationToken cancellation)
    {
        var topics = await InputsAsync(selected.Select(name => steps[name]), cancellation).ConfigureAwait(false);
        var compacted = new List<string>();
        foreach (var (_, input) in ResetPlanner.KeptInputs(steps, selected))
            if (!input.IsTable && topics.TryGetValue(input.Topic, out var topic) && topic.Id == input.TopicId
                && await CompactedTopics.HasGapsAsync(client, input, topic, cancellation).ConfigureAwait(false))
                compacted.Add(input.Topic);
        return [.. ResetPlanner.Obstacles(steps, selected, topics, compacted)];
    }

    private async Task<Dictionary<string, TopicExtent>> InputsAsync(IEnumerable<StepRecord> steps, CancellationToken cancellation)
    {
        var found = new Dictionary<string, TopicExtent>();
        foreach (var topic in steps.SelectMany(step => step.Inputs, (_, input) => input.Topic).Distinct())
            if (await TopicExtent.ReadAsync(client, topic, cancellation).ConfigureAwait(false) is { } extent) found[topic] = extent;
        return found;
    }

    private async Task DeleteGroupAsync(string group, CancellationToken cancellation)
    {
        try
        {
            await new GroupAdmin(client).DeleteAsync(group, cancellation).ConfigureAwait(false);
        }
        catch (KafkaException e) when (e.Code == ErrorCode.GroupIdNotFound)
        {
            // The group has expired, or an interrupted reset has already deleted it.
        }
    }

    private async Task DeleteTopicAsync(string name, CancellationToken cancellation)
    {
        var topic = (await _topics.ListAsync([name], cancellation).ConfigureAwait(false)).Topic(name);
        if (topic is null or { ErrorCode: ErrorCode.UnknownTopicOrPartition }) return;
        if (topic.Kind is TopicKind.Changelog or TopicKind.Repartition)
            await _topics.SetKindAsync(name, TopicKind.Plain, owner: "", cancellation).ConfigureAwait(false);
        await _topics.DeleteAsync(name, cancellation).ConfigureAwait(false);
    }
}
