using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Simulation.Simulator.Mirrors;
using ActorBroker.Tests.Simulation.Simulator.Oracle;
using ActorBroker.Tests.Simulation.Simulator.World;

namespace ActorBroker.Tests.Simulation.Simulator.Clients;

/// <summary>Reads old offsets of all partitions from all replicas, so that the oracle sees what brokers serve from damaged files. The other
/// consumers read only the ends of a few logs.</summary>
internal sealed class Scanner(ClusterClient cluster, Recorder recorder, StorageOracle oracle)
{
    private const short FetchVersion = 12;

    /// <summary>The replica that <see cref="ReadAllAsync"/> is waiting for, or null if it is done.</summary>
    public string? Unread { get; private set; } = "the replicas have not been read";

    public SimulatedNode Node => cluster.Node;

    private Random Random => cluster.Node.Random;

    private IEnumerable<(TopicPartition Partition, BrokerId Broker)> Replicas =>
        from topic in oracle.Metadata.Topics.Values.OrderBy(topic => topic.Name, StringComparer.Ordinal)
        from partition in topic.Partitions
        from broker in partition.Replicas
        select (new TopicPartition(topic.Name, partition.Index), broker);

    /// <summary>Reads at random, and prefers replicas that have been damaged.</summary>
    public async Task RunAsync()
    {
        await cluster.WaitUntilAsync(() => recorder.HasBegun);
        await cluster.RefreshAsync(ClusterRun.Topic);
        while (!recorder.IsEnding)
        {
            await cluster.PauseAsync(0.2);
            var all = Replicas.ToList();
            var damaged = all.FindAll(replica => oracle.LedgerOf(replica.Partition).Damaged.Contains(replica.Broker));
            var choices = damaged.Count > 0 && Random.Next(4) > 0 ? damaged : all;
            var (partition, broker) = choices[Random.Next(choices.Count)];
            var from = new Offset(Random.NextInt64(oracle.LedgerOf(partition).End.Value + 1));
            var isolation = Random.Next(4) == 0 ? IsolationLevel.ReadUncommitted : IsolationLevel.ReadCommitted;
            await Requests.TryAsync(async () => await FetchAsync(partition, broker, from, isolation, 1 << Random.Next(8, 17)) is not null);
        }
    }

    /// <summary>Reads all committed records from each replica, as a read_committed consumer.</summary>
    public async Task ReadAllAsync()
    {
        foreach (var (partition, broker) in Replicas.ToList())
        {
            var ledger = oracle.LedgerOf(partition);
            var end = ledger.End;
            var position = Offset.Zero;
            await cluster.RetryAsync(async () =>
            {
                while (position < end && oracle.Metadata.Partition(partition)?.Replicas.Contains(broker) == true)
                {
                    Unread = $"broker {broker} does not serve offset {position} of {partition}";
                    if (await FetchAsync(partition, broker, position, IsolationLevel.ReadCommitted, 1 << 20) is { } next) position = next;
                    else
                    {
                        await cluster.RefreshAsync(partition.Topic);
                        return false;
                    }
                }
                return true;
            });
        }
        Unread = null;
    }

    /// <returns>The next offset to read, or null if the replica has served nothing.</returns>
    private async Task<Offset?> FetchAsync(TopicPartition partition, BrokerId broker, Offset from, IsolationLevel isolation, int maxBytes)
    {
        using var link = await cluster.ConnectAsync(broker);
        var wanted = new FetchRequest.Partition { Index = partition.Partition, FetchOffset = from, PartitionMaxBytes = maxBytes };
        var request = new FetchRequest
        {
            MaxBytes = maxBytes,
            IsolationLevel = isolation,
            Topics = [new(partition.Topic, default, [wanted])],
        };
        var response = await link.AskAsync(request, FetchVersion, ClusterClient.Timeout);
        if (response.ErrorCode != ErrorCode.None) return null;
        var (head, records) = response.Responses[0].Partitions[0];
        if (head.ErrorCode == ErrorCode.OffsetOutOfRange && from < head.LogStartOffset)
        {
            foreach (var skipped in oracle.LedgerOf(partition).NeededIn(from, head.LogStartOffset).Take(1))
                recorder.Violations.Add($"broker {broker} says that {partition} starts at {head.LogStartOffset}, after offset {skipped}");
            return head.LogStartOffset;
        }
        if (head.ErrorCode != ErrorCode.None) return null;
        var aborted = isolation == IsolationLevel.ReadCommitted ? head.AbortedTransactions ?? [] : null;
        return recorder.Received(partition, broker, records.Span, from, aborted) is [.., var last] ? last.Header.NextOffset : null;
    }
}
