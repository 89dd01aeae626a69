using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Simulation.Simulator.Clients;
using static ActorBroker.Tests.Simulation.Simulator.Mirrors.MirroredTopics;

namespace ActorBroker.Tests.Simulation.Simulator.Mirrors;

/// <summary>The clients of the mirrored topics on the target. One keeps trying to write before the promotion. The others start after it,
/// with producer IDs that the source has also used.</summary>
/// <param name="run">The recorder of the run's other clients.</param>
/// <param name="newest">Returns the newest metadata that any broker of the target has had.</param>
/// <param name="watch">Reports the failure of a client.</param>
internal sealed class TargetWorkload(
    ClusterClient cluster, Recorder run, SourceWorkload source, Func<MetadataImage> newest, Action<Task> watch)
{
    /// <summary>The prefix of the values that race with the promotion. They aren't retried, so some may be missing.</summary>
    public const string Early = "early";

    /// <summary>Neither cluster assigns such a high producer ID in a run.</summary>
    private const long UnusedId = 1_000_000_000;

    private static readonly string[] TellerNames = ["target-teller0", "target-teller1"];

    private bool _isPromoted;

    public Recorder Recorder { get; } = new(cluster.Node.World, run.Oracle) { HasBegun = true };

    /// <summary>The keys that are written after the promotion, which differ from the source's.</summary>
    public KeyValueTable Rows { get; } = new();

    /// <summary>The acknowledged values that begin with <see cref="Early"/>.</summary>
    public List<(TopicPartition Partition, string Value)> AcknowledgedEarly { get; } = [];

    /// <summary>The offsets of the source's groups, read just after the promotion and again at the end.</summary>
    public List<GroupOffset> Offsets { get; } = [];

    /// <summary>What the clients are waiting for, or null if they are done.</summary>
    public string? Undone { get; private set; } = "the promotion is not complete";

    /// <param name="isAudited">False if the promotion may tear transfers.</param>
    public async Task RunAsync(MirrorOperator mirror, bool isAudited)
    {
        await cluster.WaitUntilAsync(() => run.HasBegun);
        foreach (var name in TellerNames) watch(ReserveProducerIdAsync(name));
        var early = WriteEarlyAsync();
        watch(early);
        await mirror.RunAsync();
        _isPromoted = true;
        await cluster.WaitUntilAsync(() => source.IsIdle);

        Undone = "the promoted topics don't accept writes";
        await ReadOffsetsAsync();
        var tellers = await WriteAsync();
        await early;
        Undone = "the promoted bank is not audited";
        if (isAudited) await new Auditor(cluster, run, [.. source.Tellers, .. tellers]) { Bank = Bank }.RunAsync();
        await ReadOffsetsAsync();
        Undone = null;
    }

    private async Task ReserveProducerIdAsync(string name) => source.TargetProducerIds.Add((await cluster.InitProducerAsync(name)).Id);

    private async Task ReadOffsetsAsync()
    {
        foreach (var group in source.Offsets.GroupBy(offset => offset.Group, offset => offset.Partition))
            Offsets.AddRange(await cluster.OffsetsAsync(group.Key, [.. group]));
    }

    private async Task WriteEarlyAsync()
    {
        TopicPartition[] partitions = [.. OfEvents, .. OfBank];
        for (var number = 0; !_isPromoted; number++)
        {
            await cluster.PauseAsync(source.IsIdle ? 0.3 : 2);
            var partition = partitions[cluster.Node.Random.Next(partitions.Length)];
            var value = FormattableString.Invariant($"{Early} {number}");
            var isAcknowledged = await Requests.TryAsync(
                async () => await cluster.ProduceAsync(partition, value, new RecordBatchOptions()) is ErrorCode.None);
            if (!isAcknowledged) continue;
            AcknowledgedEarly.Add((partition, value));
            var image = newest();
            if (image.Topic(partition.Topic) is not { } topic || image.Mirrors.Topic(topic.Id)?.Phase is not MirrorPhase.Promoted)
                run.Violations.Add($"{partition} accepted a record before its promotion");
        }
    }

    /// <summary>Writes for some seconds, and until each teller has committed a transfer.</summary>
    private async Task<Teller[]> WriteAsync()
    {
        Producer[] producers = [.. OfEvents.Append(OfTable).Select(ProducerOf)];
        Teller[] tellers = [.. TellerNames.Select((name, i) => new Teller(cluster, Recorder, name, hasEpochs: i == 1) { Bank = Bank })];
        foreach (var producer in producers) watch(producer.RunAsync());
        foreach (var teller in tellers) watch(teller.RunAsync());
        await cluster.PauseAsync(12);
        await cluster.WaitUntilAsync(() => tellers.All(teller => teller.Committed > 0));
        Recorder.IsEnding = true;
        await cluster.WaitUntilAsync(() => producers.All(producer => producer.IsDone) && tellers.All(teller => teller.IsDone));
        return tellers;
    }

    private Producer ProducerOf(TopicPartition partition)
    {
        var ids = source.ProducerIdsOf(partition);
        return new(cluster, Recorder, "target", partition)
        {
            Table = partition == OfTable ? Rows : null,
            IdOf = life => life < ids.Length ? ids[life] : UnusedId + life,
            FollowsPromotion = true,
        };
    }
}
