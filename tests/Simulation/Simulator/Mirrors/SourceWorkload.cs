using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Simulation.Simulator.Clients;
using static ActorBroker.Tests.Simulation.Simulator.Mirrors.MirroredTopics;

namespace ActorBroker.Tests.Simulation.Simulator.Mirrors;

/// <summary>The clients of the source. They write for a while, and stop before the faults end.</summary>
/// <param name="target">The recorder of the target's clients, which also receives the deletions that the mirror follows.</param>
/// <param name="watch">Reports the failure of a client.</param>
internal sealed class SourceWorkload(ClusterClient cluster, Recorder target, Features features, Action<Task> watch)
{
    /// <summary>The transactional ID whose transaction stays open.</summary>
    public const string Abandoned = "abandoned";

    private const string Group = "readers";
    private const short CreateVersion = 5;
    private const short CreatePartitionsVersion = 3;
    private const short DeleteVersion = 2;
    private const short CommitVersion = 8;

    /// <summary>Higher than any epoch that a producer of the target reaches in a run.</summary>
    private const short ImpostorEpoch = 10_000;

    private readonly Dictionary<TopicPartition, Producer> _producers = [];

    public Recorder Recorder { get; } = new(cluster.Node.World) { HasBegun = true };

    public List<Teller> Tellers { get; } = [];

    /// <summary>The producer IDs that the target has assigned to the transactional producers that will start after the promotion.</summary>
    public List<long> TargetProducerIds { get; } = [];

    /// <summary>The mirror has committed the first partition of the events up to this offset, so earlier records may be deleted.</summary>
    public Offset Copied { get; set; }

    /// <summary>The topics exist, and one of them starts above offset 0.</summary>
    public bool IsPrepared { get; private set; }

    /// <summary>All clients have stopped, and one transaction is still open.</summary>
    public bool IsIdle { get; private set; }

    /// <summary>The final offsets of all groups.</summary>
    public List<GroupOffset> Offsets { get; } = [];

    private Random Random => cluster.Node.Random;

    /// <summary>Returns the producer IDs that a partition has seen, the most recent first.</summary>
    public long[] ProducerIdsOf(TopicPartition partition) => [.. Enumerable.Reverse(_producers[partition].UsedIds)];

    public async Task RunAsync()
    {
        await StartWritersAsync();
        await cluster.WaitUntilAsync(() => Recorder.AcknowledgedEnd(OfEvents[0]).Value > 6);
        await cluster.RetryAsync(() => DeleteSomeAsync(Recorder.AcknowledgedEnd(OfEvents[0])));
        IsPrepared = true;
        await cluster.WaitUntilAsync(() => target.HasBegun);

        await ConsumeAsync(seconds: 4 + Random.Next(16));
        await AddPartitionAsync();
        await ConsumeAsync(seconds: 2 + Random.Next(16));
        Recorder.IsEnding = true;
        await cluster.WaitUntilAsync(() => _producers.Values.All(p => p.IsDone) && Tellers.TrueForAll(teller => teller.IsDone));
        foreach (var id in TargetProducerIds.ToArray()) await ImpersonateAsync(id);
        await cluster.RetryAsync(LeaveTransactionOpenAsync);
        await cluster.RetryAsync(CommitAsync);

        Offsets.AddRange(await cluster.OffsetsAsync(Group, OfEvents));
        foreach (var teller in Tellers) Offsets.AddRange(await cluster.OffsetsAsync(teller.Name, OfBank));
        IsIdle = true;
    }

    private async Task StartWritersAsync()
    {
        // The mirror must copy a tombstone before the source removes it, so delete.retention.ms keeps its default.
        (string, string)[] compacted = [("cleanup.policy", "compact"), ("max.compaction.lag.ms", "1500")];
        await CreateTopicAsync(Events, OfEvents.Length - 1, []);
        await CreateTopicAsync(Bank, OfBank.Length, IsBankCompacted(features) ? compacted : []);
        await CreateTopicAsync(Table, 1, compacted);
        StartProducer(OfEvents[0], table: null);
        StartProducer(OfTable, new());
        Tellers.Add(new(cluster, Recorder, "source-teller0", hasEpochs: false) { Bank = Bank });
        Tellers.Add(new(cluster, Recorder, "source-teller1", hasEpochs: true) { Bank = Bank });
        foreach (var teller in Tellers) watch(teller.RunAsync());
    }

    private void StartProducer(TopicPartition partition, KeyValueTable? table)
    {
        _producers[partition] = new(cluster, Recorder, "source", partition) { Table = table };
        watch(_producers[partition].RunAsync());
    }

    private Task CreateTopicAsync(string name, int partitions, (string Key, string Value)[] configs)
    {
        var topic = features.NewTopic(name, partitions, replicas: 1, cluster.Node.World.Seed, configs);
        var request = new CreateTopicsRequest([topic], Requests.TimeoutMs);
        return cluster.RetryAsync(async () =>
            (await cluster.AskAnyAsync(request, CreateVersion)).Topics[0].ErrorCode is ErrorCode.None or ErrorCode.TopicAlreadyExists);
    }

    private async Task AddPartitionAsync()
    {
        var request = new CreatePartitionsRequest([new(Events, OfEvents.Length, null)], Requests.TimeoutMs);
        await cluster.RetryAsync(async () => (await cluster.AskAnyAsync(request, CreatePartitionsVersion)).Results[0].ErrorCode
            is ErrorCode.None or ErrorCode.InvalidPartitions);
        StartProducer(OfEvents[^1], table: null);
    }

    private async Task ConsumeAsync(int seconds)
    {
        var end = cluster.Node.World.Now + TimeSpan.FromSeconds(seconds);
        while (cluster.Node.World.Now < end)
        {
            await cluster.PauseAsync(1.5);
            await Requests.TryAsync(CommitAsync);
            if (Random.Next(5) == 0 && Copied.Value > 1) await Requests.TryAsync(() => DeleteSomeAsync(Copied));
        }
    }

    /// <summary>Moves the log start to a random offset below <paramref name="limit"/>, which may be in the middle of a batch.</summary>
    private async Task<bool> DeleteSomeAsync(Offset limit)
    {
        var partition = OfEvents[0];
        var before = new Offset(Random.NextInt64(1, limit.Value));
        target.Deleting(partition, before);
        var request = new DeleteRecordsRequest([new(Events, [new(partition.Partition, before)])], Requests.TimeoutMs);
        return (await cluster.AskAnyAsync(request, DeleteVersion)).Topics[0].Partitions[0].ErrorCode is ErrorCode.None;
    }

    /// <summary>Commits the acknowledged ends with the source's leader epochs.</summary>
    private async Task<bool> CommitAsync()
    {
        using var link = await new Coordinator(cluster).LinkAsync(Group);
        if (link is null) return false;
        List<OffsetCommitRequest.Partition> commits = [];
        foreach (var partition in OfEvents)
        {
            var end = Recorder.AcknowledgedEnd(partition);
            if (cluster.TryLeader(partition, out _, out var epoch)) commits.Add(new(partition.Partition, end, epoch, $"before {end}"));
        }
        if (commits.Count == 0) return false;
        var request = new OffsetCommitRequest { GroupId = Group, Topics = [new(Events, [.. commits])] };
        var response = await link.AskAsync(request, CommitVersion, Requests.MaxWait);
        return response.Topics[0].Partitions.All(each => each.ErrorCode is ErrorCode.None);
    }

    /// <summary>Writes to each account with a producer ID of the target. Unless the promotion discards it, its owner is fenced.</summary>
    private async Task ImpersonateAsync(long id)
    {
        // The source may have assigned the same ID, and the abandoned transaction must not be fenced. That is a collision too.
        if (id == (await cluster.InitProducerAsync(Abandoned)).Id) return;
        var options = new RecordBatchOptions { ProducerId = id, ProducerEpoch = ImpostorEpoch, BaseSequence = 0 };
        var value = FormattableString.Invariant($"impostor {id}");
        foreach (var account in OfBank)
            await cluster.RetryAsync(async () => await cluster.ProduceAsync(account, value, options) is ErrorCode.None);
    }

    /// <summary>The records have a teller's name, so the auditor reports them if it sees them.</summary>
    private async Task<bool> LeaveTransactionOpenAsync()
    {
        var (id, epoch) = await cluster.InitProducerAsync(Abandoned);
        var options = new RecordBatchOptions { ProducerId = id, ProducerEpoch = epoch, BaseSequence = 0, IsTransactional = true };
        foreach (var account in OfBank[..^1])
            if (await cluster.ProduceAsync(account, $"{Tellers[0].Name} abandoned", options, Abandoned) is not ErrorCode.None)
                return false;
        return true;
    }
}
