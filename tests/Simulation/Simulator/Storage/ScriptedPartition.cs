using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Simulation.Simulator.Brokers;
using ActorBroker.Tests.Simulation.Simulator.Clients;
using ActorBroker.Tests.Simulation.Simulator.World;
using Xunit;

namespace ActorBroker.Tests.Simulation.Simulator.Storage;

/// <summary>Three brokers without a workload, and one partition with <see cref="End"/> records in batches of two.</summary>
internal sealed class ScriptedPartition : IDisposable
{
    public const int End = 40;

    private const int TimeoutMs = 2000;

    private static readonly TopicPartition Partition = new("scripted", 0);
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    /// <param name="segmentBytes">A batch has about 300 bytes.</param>
    public ScriptedPartition(int segmentBytes)
    {
        var leaders = new LeaderLog();
        Brokers = [.. Enumerable.Range(1, 3).Select(id => new SimulatedBroker(World, id, brokers: 3, Features.None, leaders))];
        foreach (var broker in Brokers) broker.Start();
        Until(() => Brokers.All(broker => broker.IsServing && Brokers.All(other => broker.Metadata.IsActive(other.Id))));
        var topic = Features.None.NewTopic(
            Partition.Topic, partitions: 1, replicas: 3, seed: 1, [("segment.bytes", FormattableString.Invariant($"{segmentBytes}"))]);
        var created = World.Ask(Brokers[0], link => link.AskAsync(new CreateTopicsRequest([topic], TimeoutMs), 5, Limit));
        Assert.Equal(ErrorCode.None, created.Topics[0].ErrorCode);
        Until(() => Brokers.All(broker => broker.Serves(Partition.Topic, Partition.Partition)));
        for (var offset = 0; offset < End; offset += 2) Produce();
        Until(() => Brokers.All(broker => broker.Replica(Partition)?.HighWatermark.Value == End));
    }

    public SimulatedWorld World { get; } = new(1);

    public SimulatedBroker[] Brokers { get; }

    /// <summary>The broker that considers itself the leader in the newest epoch.</summary>
    public SimulatedBroker Leader => Brokers
        .Where(broker => broker.Metadata.Partition(Partition)?.Leader == broker.Id)
        .MaxBy(broker => broker.Metadata.Partition(Partition)!.LeaderEpoch.Value)!;

    public bool IsHealthy => Brokers.All(broker => broker.Metadata.Partition(Partition) is { Isr.Length: 3, Health.IsHealthy: true });

    public static long? StartOn(SimulatedBroker broker) => broker.Replica(Partition)?.LogStart.Value;

    public static List<LiveSegment> SegmentsOn(SimulatedBroker broker) => LiveSegment.AllOf(broker, Partition);

    /// <summary>Returns the offsets of the records in the broker's files, or null if these are corrupt.</summary>
    public static List<long>? OffsetsOn(SimulatedBroker broker) => SegmentsOn(broker).Exists(segment => segment.Defect is not null)
        ? null
        : [.. LiveSegment.BatchesOf(broker, Partition).SelectMany(Oracle.WrittenBatch.RecordsOf).Select(record => record.Offset.Value)];

    public ErrorCode DeleteBefore(long offset)
    {
        var request = new DeleteRecordsRequest([new(Partition.Topic, [new(Partition.Partition, new(offset))])], TimeoutMs);
        return World.Ask(Leader, link => link.AskAsync(request, 2, Limit)).Topics[0].Partitions[0].ErrorCode;
    }

    public void Produce()
    {
        using var builder = new RecordBatchBuilder(new RecordBatchOptions());
        for (var i = 0; i < 2; i++) builder.Append(timestampMs: 1, default, new byte[110]);
        var request = new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = TimeoutMs,
            TopicData = [new(Partition.Topic, default, [new(Partition.Partition, builder.Build())])],
        };
        var response = World.Ask(Leader, link => link.AskAsync(request, 12, Limit));
        Assert.Equal(ErrorCode.None, response.Responses[0].PartitionResponses[0].ErrorCode);
    }

    public void Until(Func<bool> condition)
    {
        for (var end = World.Now + Limit; !condition(); World.RunFor(TimeSpan.FromMilliseconds(100))) Assert.True(World.Now < end);
    }

    public void Dispose()
    {
        World.Dispose();
        foreach (var broker in Brokers) broker.Dispose();
    }
}
