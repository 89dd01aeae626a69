using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Core.Balancing;
using ActorBroker.Core.Controller;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary>Starts and watches reassignments, for <c>topics reassign</c>, <c>topics alter</c> and <c>cluster balance</c>.</summary>
internal sealed class Reassignments(CommandIo io, KafkaClient client)
{
    private readonly ClusterAdmin _admin = new(client);

    public static Flag<long?> Throttle(Verb command, string description)
    {
        var throttle = command.Flag<long?>("--throttle", description);
        throttle.Validators.Add(result =>
        {
            if (result.Tokens is [var token] && long.TryParse(token.Value, out var rate) && rate < 1)
                result.AddError("--throttle must be at least 1 byte per second");
        });
        return throttle;
    }

    /// <param name="bytesPerSecond">The throttle, or null for no throttle.</param>
    public async Task<List<PartitionOutcome>> StartAsync(
        IReadOnlyList<ReplicaMove> moves, long? bytesPerSecond, CancellationToken cancellation)
    {
        foreach (var (resource, edits, _) in bytesPerSecond is { } rate ? ThrottleRules.For(moves, rate) : [])
            await new ConfigAdmin(client).AlterAsync(
                resource.Type, resource.Name,
                [.. edits.Select(e => new IncrementalAlterConfigsRequest.Config(e.Key, e.Operation, e.Value))],
                cancellation);
        return await _admin.ReassignAsync(moves.Select(m => KeyValuePair.Create(m.Partition, (BrokerId[]?)[.. m.To])), cancellation);
    }

    /// <summary>Returns when none of these partitions is being reassigned.</summary>
    public async Task WaitAsync(IReadOnlyList<ReplicaMove> moves, CancellationToken cancellation)
    {
        using var pause = new PeriodicTimer(TimeSpan.FromMilliseconds(500), io.Time);
        using var progress = new ProgressLine(io, "replicas in sync");
        var copied = 0L;
        var total = 0L;
        progress.Done = () => total > 0 ? copied / (double)total : null;
        var added = moves.SelectMany(m => m.Added, (m, broker) => (m.Partition, Broker: broker)).ToList();
        while (await MovingAsync(cancellation) is var moving && moves.Any(m => moving.Contains(m.Partition)))
        {
            if (io.ErrorIsTerminal)
            {
                var sizes = await SizesAsync([.. moves.Select(m => m.Partition.Topic).Distinct()], cancellation);
                total = added.Sum(a => sizes[a.Partition].Select(size => size.Bytes).DefaultIfEmpty().Max());
                copied = added.Sum(a => sizes[a.Partition].FirstOrDefault(size => size.Broker == a.Broker).Bytes);
                progress.Set(added.Count(a => !moving.Contains(a.Partition)), copied);
            }
            await pause.WaitForNextTickAsync(cancellation);
        }
    }

    public async Task<HashSet<TopicPartition>> MovingAsync(CancellationToken cancellation) =>
        [.. (await _admin.MovingAsync(cancellation)).SelectMany(t => t.Partitions, (t, p) => new TopicPartition(t.Name, p.Index))];

    /// <summary>The brokers and partitions of the cluster, for a plan of <see cref="ReplicaBalance"/>.</summary>
    public async Task<ClusterLoad> LoadAsync(CancellationToken cancellation)
    {
        var brokers = (await _admin.DescribeAsync(cancellation)).Brokers;
        var topics = await new TopicAdmin(client).AllAsync(cancellation);
        var sizes = await SizesAsync(null, cancellation);
        return new(
            [.. brokers.Select(b => new ClusterLoad.Broker(
                b.BrokerId, b.Rack, b.IsDraining ? BrokerUse.Leaving : b.IsFenced ? BrokerUse.Away : BrokerUse.Usable))],
            [.. from topic in topics
                from p in topic.Partitions
                let id = new TopicPartition(topic.Name!, p.Index)
                let bytes = sizes[id].Max(size => (long?)size.Bytes) ?? 0
                select new ClusterLoad.Partition(id, [.. p.ReplicaNodes], [.. p.IsrNodes], bytes) { Leader = p.LeaderId }]);
    }

    /// <summary>The size of each replica on the running brokers.</summary>
    /// <param name="topics">The topics, or null for all topics.</param>
    public async Task<ILookup<TopicPartition, (BrokerId Broker, long Bytes)>> SizesAsync(
        string[]? topics, CancellationToken cancellation) =>
        (from broker in await new LogDirsAdmin(client).DescribeAsync(null, topics, cancellation)
         from topic in broker.Directories.SelectMany(directory => directory.Topics)
         from partition in topic.Partitions
         select (Id: new TopicPartition(topic.Name, partition.PartitionIndex), Size: (broker.Broker, partition.PartitionSize)))
        .ToLookup(replica => replica.Id, replica => replica.Size);

    /// <summary>The moves whose partitions lack the target replicas, because their reassignments still run, or were cancelled or
    /// changed.</summary>
    public async Task<List<ReplicaMove>> UndoneAsync(IReadOnlyList<ReplicaMove> moves, CancellationToken cancellation)
    {
        var now = await ReplicasAsync(cancellation);
        return [.. moves.Where(m => now.TryGetValue(m.Partition, out var replicas) && !replicas.SequenceEqual(m.To))];
    }

    /// <summary>The replicas of all partitions.</summary>
    public async Task<Dictionary<TopicPartition, BrokerId[]>> ReplicasAsync(CancellationToken cancellation) =>
        (await new TopicAdmin(client).AllAsync(cancellation))
            .SelectMany(t => t.Partitions, (t, p) => KeyValuePair.Create(new TopicPartition(t.Name!, p.Index), p.ReplicaNodes))
            .ToDictionary();
}
