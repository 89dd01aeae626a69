using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Admin.Applications;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams.Running;

/// <summary>The topics of a step as they were when it started.</summary>
/// <param name="Ids">The ids of the inputs and the changelog.</param>
/// <param name="Origins">The ids that those topics share with their mirrored copies.</param>
/// <param name="Sources">See <see cref="TaskSettings"/>.</param>
/// <param name="TombstoneMs">The changelog's <c>delete.retention.ms</c>.</param>
internal sealed record StepTopics(
    int Partitions, Dictionary<string, TopicId> Ids, Dictionary<string, TopicId> Origins, int[] Sources, long TombstoneMs)
{
    /// <summary>Returns a topic that has been created again or has more partitions now, or null.</summary>
    public string? ChangedIn(ClusterMetadata metadata)
    {
        foreach (var (topic, id) in Ids)
            if (metadata.Topic(topic) is { Partitions.Length: > 0 and var count } found && (found.TopicId != id || count > Partitions))
                return topic;
        return null;
    }
}

/// <summary>Creates the missing topics of steps and tables, and checks the existing ones.</summary>
internal sealed class TopicSetup(KafkaClient client)
{
    /// <summary>Compaction and retention skip the active segment, so large segments would make each restore read old records.</summary>
    private const string SegmentBytes = "67108864";

    /// <summary>The default of <c>max.request.size</c>, which topics accept by default.</summary>
    private const int UsualRequestBytes = 1 << 20;

    /// <summary>The timestamp of a result is its event time, which the broker's defaults must neither replace nor refuse.</summary>
    private static readonly (string, string)[] OfResults =
    [
        ("message.timestamp.type", "CreateTime"),
        ("message.timestamp.before.max.ms", $"{long.MaxValue}"), ("message.timestamp.after.max.ms", $"{long.MaxValue}"),
    ];

    /// <summary>The latest aggregate of each key stays, so that the topic is a table. All updates stay for seven days, Kafka's default
    /// retention, for the steps and consumers that need each of them.</summary>
    private static readonly (string, string)[] OfAggregates =
        [.. OfResults, ("cleanup.policy", "compact"), ("min.compaction.lag.ms", "604800000"), ("segment.bytes", SegmentBytes)];

    /// <summary>Only the <see cref="RepartitionPurger"/> knows which of these records the next steps have read.</summary>
    private static readonly (string, string)[] OfRepartitions =
        [.. OfResults, ("cleanup.policy", "delete"), ("retention.ms", "-1"), ("retention.bytes", "-1"), ("segment.bytes", SegmentBytes)];

    private readonly AdminClient _admin = new(client);
    private readonly TopicAdmin _topics = new(client);

    public static TopicOptions Compacted(int? partitions) =>
        new() { Partitions = partitions, Configs = { ["cleanup.policy"] = "compact", ["segment.bytes"] = SegmentBytes } };

    /// <summary>Creates the application's metadata topic unless it exists.</summary>
    /// <exception cref="TopologyException">The topic has another owner, or is not compacted.</exception>
    public async Task<MetadataResponse.Topic> EnsureMetadataAsync(Step step, string topic, CancellationToken cancellation)
    {
        var found = await EnsureOwnedAsync(step, topic, TopicKind.Changelog, Compacted(1), cancellation, step.Topology.ApplicationId)
            .ConfigureAwait(false);
        await RequireCompactedAsync(topic, cancellation).ConfigureAwait(false);
        return found;
    }

    /// <exception cref="TopologyException">An input does not exist, or the topics do not fit together.</exception>
    public async Task<StepTopics> PrepareAsync(Step step, StreamsOptions options, CancellationToken cancellation)
    {
        var inputs = await Task.WhenAll(step.Inputs.Select(input => InputAsync(input.Topic, cancellation))).ConfigureAwait(false);
        var count = inputs[0].Partitions.Length;
        if (inputs[^1].Partitions.Length != count)
            throw new TopologyException(
                $"Step '{step.Name}' joins topics with different partition counts: '{inputs[0].Name}' has {count} and '{inputs[^1].Name}' "
                + $"has {inputs[^1].Partitions.Length}. Repartition one of them to match the other.");
        var changelog = await EnsureOwnedAsync(step, step.Changelog, TopicKind.Changelog, Compacted(count), cancellation)
            .ConfigureAwait(false);
        if (changelog.Partitions.Length < count
            && (step.Repartitions || await new OwnedTopics(client).IsEmptyAsync(changelog, cancellation).ConfigureAwait(false)))
            await _topics.AddPartitionsAsync(step.Changelog, count, cancellation, asOwner: true).ConfigureAwait(false);
        else if (changelog.Partitions.Length != count)
            throw new TopologyException(
                $"Topic '{inputs[0].Name}' has {count} partitions, but the state of step '{step.Name}' is divided into "
                + $"{changelog.Partitions.Length}, so keys would be separated from their state. "
                + $"{step.Topology.RepartitionAdvice(step.Inputs[0].Topic)} After that, you can add partitions to the topic at any time.");
        var tombstoneMs = await RequireCompactedAsync(step.Changelog, cancellation).ConfigureAwait(false);
        await PrepareOutputAsync(step, count, cancellation).ConfigureAwait(false);
        foreach (var topic in new[] { step.Topology.LateTopic, options.FailurePolicy.DeadLetterTopic }.OfType<string>())
            await EnsureOutputAsync(step, topic, new() { Configs = { ["cleanup.policy"] = "delete" } }, cancellation).ConfigureAwait(false);
        var sources = await Task.WhenAll(step.Inputs.Select(async input => input.Writer is { Repartitions: true } source
            ? (await InputAsync(source.Inputs[0].Topic, cancellation).ConfigureAwait(false)).Partitions.Length
            : input.IsMixed ? 1 : 0)).ConfigureAwait(false);
        var ids = inputs.Append(changelog).ToDictionary(topic => topic.Name!, topic => topic.TopicId);
        var origins = inputs.Append(changelog).ToDictionary(topic => topic.Name!, topic => topic.FirstId());
        return new(count, ids, origins, sources, tombstoneMs);
    }

    /// <summary>Creates a topic unless it exists. A user who may not create topics can use those that an operator has created.</summary>
    public async Task<MetadataResponse.Topic> EnsureAsync(string topic, TopicOptions options, CancellationToken cancellation)
    {
        AllowLargestRecords(options);
        if (await IsMissingAsync(topic, cancellation).ConfigureAwait(false))
            await _admin.CreateTopicAsync(topic, options, cancellation).ConfigureAwait(false);
        return await DescribeAsync(topic, cancellation).ConfigureAwait(false);
    }

    /// <returns>The topic's <c>delete.retention.ms</c>.</returns>
    /// <exception cref="TopologyException">The topic deletes records by age or size.</exception>
    public async Task<long> RequireCompactedAsync(string topic, CancellationToken cancellation)
    {
        var configs = await ConfigsAsync(topic, cancellation).ConfigureAwait(false);
        return configs["cleanup.policy"].Value == "compact"
            ? long.Parse(configs["delete.retention.ms"].Value!, CultureInfo.InvariantCulture)
            : throw new TopologyException(
                $"Topic '{topic}' requires cleanup.policy=compact; otherwise retention will delete the values of its keys. Run "
                + $"'actorbroker topics alter {topic} --config cleanup.policy=compact'.");
    }

    /// <summary>Waits for a topic that another broker may know earlier.</summary>
    public Task<MetadataResponse.Topic> DescribeAsync(string topic, CancellationToken cancellation) =>
        Retry.RunAsync(client.Options, token => _topics.RequireAsync(topic, token), cancellation);

    private async Task<MetadataResponse.Topic> EnsureOwnedAsync(
        Step step, string topic, TopicKind kind, TopicOptions options, CancellationToken cancellation, string? owner = null)
    {
        AllowLargestRecords(options);
        var request = Task.FromResult(options.RequestFor(topic));
        await new OwnedTopics(client).EnsureAsync(topic, kind, owner ?? step.Group, () => request, cancellation).ConfigureAwait(false);
        var found = await DescribeAsync(topic, cancellation).ConfigureAwait(false);
        return found.Kind == TopicKind.Plain || IsOwn(step, found, kind) ? found : throw Foreign(step, found);
    }

    /// <summary>A step's producer writes as the owner to every topic, so the broker would not reject a wrong output.</summary>
    private async Task<MetadataResponse.Topic> EnsureOutputAsync(
        Step step, string topic, TopicOptions options, CancellationToken cancellation)
    {
        var found = await EnsureAsync(topic, options, cancellation).ConfigureAwait(false);
        var isPrivate = found.Kind is TopicKind.Snapshots or TopicKind.Changelog or TopicKind.Repartition;
        // A repartition topic keeps its kind when a new release of the application has no step that reads it.
        return !isPrivate || (step.Repartitions && IsOwn(step, found, TopicKind.Repartition)) ? found : throw Foreign(step, found);
    }

    /// <summary>An operator who sets a kind may name the step, the application, or no owner.</summary>
    private static bool IsOwn(Step step, MetadataResponse.Topic topic, TopicKind kind) =>
        topic.Kind == kind && (topic.Owner.Length == 0 || topic.Owner == step.Group || topic.Owner == step.Topology.ApplicationId);

    private static TopologyException Foreign(Step step, MetadataResponse.Topic topic) => new(
        $"Step '{step.Name}' would write to topic '{topic.Name}', which is of kind {topic.Kind.Name()} and owned by '{topic.Owner}'. "
        + "Rename the step or the application.");

    /// <summary>A record that the producer accepts and the topic refuses would fail each transaction of its step.</summary>
    private void AllowLargestRecords(TopicOptions options)
    {
        if (new ProducerOptions(client.Options.Settings).MaxRequestBytes is > UsualRequestBytes and var maxBytes)
            options.Configs["max.message.bytes"] = maxBytes.ToString(CultureInfo.InvariantCulture);
    }

    private async Task PrepareOutputAsync(Step step, int count, CancellationToken cancellation)
    {
        var options = new TopicOptions { Partitions = step.OutputPartitions ?? count };
        var isPrivate = step is { Repartitions: true, HasNextStep: true };
        foreach (var (key, value) in isPrivate ? OfRepartitions : step.IsTable ? OfAggregates : OfResults) options.Configs[key] = value;
        var output = isPrivate
            ? await EnsureOwnedAsync(step, step.Output, TopicKind.Repartition, options, cancellation).ConfigureAwait(false)
            : await EnsureOutputAsync(step, step.Output, options, cancellation).ConfigureAwait(false);
        if (isPrivate && output.IsAutoCreated) await RequireNoExpiryAsync(step.Output, cancellation).ConfigureAwait(false);
        if (step.OutputPartitions is { } wanted && output.Partitions.Length != wanted)
            throw new TopologyException(
                $"Topic '{step.Output}' has {output.Partitions.Length} partition(s), not {wanted}. Undo the change, or run "
                + $"{step.ResetCommand}.");
        // The next step would follow the event time of the fastest task that writes to its partition.
        if (step is { Repartitions: false, HasNextStep: true } && output.Partitions.Length != count)
            throw new TopologyException(
                $"Topic '{step.Output}' has {output.Partitions.Length} partition(s), but because another step reads it, it must have "
                + $"{count} to match the input. Add partitions with 'actorbroker topics alter', or delete the topic. If the step is "
                + $"stateful, also run {step.ResetCommand}.");
        if (step.HasNextStep
            && (await ConfigsAsync(step.Output, cancellation).ConfigureAwait(false))["message.timestamp.type"].Value != "CreateTime")
            throw new TopologyException(
                $"Topic '{step.Output}' requires message.timestamp.type=CreateTime to preserve event time for the next step.");
    }

    private async Task RequireNoExpiryAsync(string topic, CancellationToken cancellation)
    {
        var configs = await ConfigsAsync(topic, cancellation).ConfigureAwait(false);
        if (configs["cleanup.policy"].Value != "delete" || configs["retention.ms"].Value != "-1"
            || configs["retention.bytes"].Value != "-1")
            throw new TopologyException(
                $"Topic '{topic}' was auto-created and could lose records that the next step has not read. Delete the topic, or set "
                + "cleanup.policy=delete, retention.ms=-1 and retention.bytes=-1.");
    }

    private Task<IReadOnlyDictionary<string, ConfigEntry>> ConfigsAsync(string topic, CancellationToken cancellation) =>
        Retry.RunAsync(client.Options, async token =>
        {
            try
            {
                return await _admin.DescribeConfigsAsync(ConfigResourceType.Topic, topic, token).ConfigureAwait(false);
            }
            catch (TopicNotFoundException e) // This broker may not know a new topic yet.
            {
                throw new KafkaException(ErrorCode.UnknownTopicOrPartition, e.Message, e);
            }
        }, cancellation);

    /// <summary>Another broker may already know the topic, so this method asks for a second before it gives up.</summary>
    private async Task<MetadataResponse.Topic> InputAsync(string topic, CancellationToken cancellation)
    {
        for (var attempt = 1; await IsMissingAsync(topic, cancellation).ConfigureAwait(false); attempt++)
            if (attempt == 10) throw new TopologyException($"Input topic '{topic}' does not exist. Create it first.");
            else await Task.Delay(TimeSpan.FromMilliseconds(100), client.Options.Time, cancellation).ConfigureAwait(false);
        return await DescribeAsync(topic, cancellation).ConfigureAwait(false);
    }

    private async Task<bool> IsMissingAsync(string topic, CancellationToken cancellation) =>
        (await _topics.ListAsync([topic], cancellation).ConfigureAwait(false)).Topic(topic)
        is null or { ErrorCode: ErrorCode.UnknownTopicOrPartition };
}
