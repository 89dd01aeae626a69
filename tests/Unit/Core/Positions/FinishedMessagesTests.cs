using System.Collections.Immutable;
using System.Text;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Positions;
using ActorBroker.Core.Queues;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Retention;
using static ActorBroker.Tests.Unit.Journal.Support.Seeds;

namespace ActorBroker.Tests.Unit.Core.Positions;

public sealed class FinishedMessagesTests
{
    private static readonly TopicId Topic = new(42);
    private static readonly QueueProgress Held =
        new(Topic, new(0), new(5), [StoredRange.Of(new(6), new(100), DeliveryState.Acknowledged)], Readers: []);

    private readonly FinishedMessages _finished = new();

    [Theory]
    [InlineData(null, null, 100)]
    [InlineData(50, null, 50)]
    [InlineData(null, 40, 40)]
    [InlineData(50, 60, 50)]
    [InlineData(null, 3, 3)]
    [InlineData(null, 1000, 0)] // This offset may belong to a deleted topic.
    public void Only_what_all_other_consumers_have_read_is_finished(int? atSameCoordinator, int? atOtherCoordinator, long end)
    {
        _finished.Add([new(Topic, OffsetsOf(5))], [Held with { Readers = OffsetsOf(atSameCoordinator) }]);
        _finished.Add(atOtherCoordinator is null ? [] : [new(Topic, OffsetsOf(atOtherCoordinator))], []);
        Assert.Equal(end, QueueCompaction.RecordsOf(_finished.Of(Topic, new(100))!, new()).Pinned.To.Value);
    }

    [Fact]
    public void Nothing_is_finished_if_the_coordinator_of_the_queue_reports_no_ranges()
    {
        _finished.Add([new(Topic, OffsetsOf(5))], []);
        Assert.Null(_finished.Of(Topic, new(100)));
    }

    [Theory]
    [InlineData(1, 6, true)]
    [InlineData(2, 6, false)] // It may have diverged.
    [InlineData(1, 5, false)] // Its metadata are older than the position.
    public void Only_a_replica_that_is_in_sync_removes_finished_messages(int replica, int knownEpoch, bool applies)
    {
        var partition = new PartitionImage(0, [new(1), new(2)], Isr: [new(1)], Leader: new(1), new(knownEpoch), PartitionEpoch: 0);
        Assert.Equal(applies, QueueCompaction.Applies(Held with { Epoch = new(6) }, new(replica), partition));
    }

    [Fact]
    public void The_oldest_position_of_a_partition_limits_the_epochs_that_retention_deletes()
    {
        var offsets = new ConsumedOffsets();
        foreach (var epoch in (int[])[5, 3, 4]) offsets.AddEpoch(new(Topic, 0, new(epoch)));
        Assert.Equal((new Epoch(3), Epoch.None), (offsets.LastEpochOf(Topic, 0), offsets.LastEpochOf(Topic, 1)));
    }

    [Fact]
    [Trait("Category", "Property")]
    public void Compaction_removes_only_messages_that_the_next_leader_would_not_deliver() => ForAnySeed(seed =>
    {
        const int Count = 60;
        const int Levels = 4;
        var random = new Random(seed);
        var state = RandomState(random, Count, Levels);
        var stored = new Position(new(new(OwnerKind.Queue, "", Topic, 0), new(0, new(0), state), LastUpdate.None), storedMs: 0);
        var maxRanges = random.Next(2) == 0 ? Count : random.Next(1, 4);
        var progress = new QueueProgress(Topic, new(0), stored.Start, stored.LongestFinished(maxRanges), Readers: []);
        Assert.InRange(progress.Ranges.Length, 0, maxRanges);
        var finished = QueueCompaction.RecordsOf(progress, new QueueSettings { MaxPriority = Levels - 1 });
        var next = new QueuePosition(new(state, "", new(0)), Levels);

        var levels = Enumerable.Range(0, Count).Select(_ => random.Next(Levels)).ToArray();
        using var builder = new RecordBatchBuilder();
        foreach (var level in levels)
            builder.Append(0, default, "body"u8.ToArray(), [new RecordHeader("amqp-priority", Encoding.ASCII.GetBytes($"{level}"))]);
        using var records = RecordBatchReader.Open(builder.Build(), int.MaxValue);
        foreach (var record in records)
        {
            var isRemoved = finished.Contains(record, new(0));
            var isFinished = next.IsFinished(record.Offset, levels[record.Offset.Value], out _);
            if (isRemoved || maxRanges == Count) Assert.Equal(isFinished, isRemoved);
        }
    });

    private static PositionState RandomState(Random random, int end, int levels)
    {
        DeliveryState[] states = [DeliveryState.Available, DeliveryState.Acquired, DeliveryState.Acknowledged, DeliveryState.Passed];
        var start = new Offset(random.Next(5));
        List<StoredRange> ranges = [];
        for (var first = start; first.Value < end - 10; first = ranges[^1].Last + 1)
        {
            var range = StoredRange.Of(first, first + random.Next(1, 6), states[random.Next(states.Length)]);
            ranges.Add(range.State is DeliveryState.Acknowledged ? range : range with { Deliveries = (short)random.Next(1, levels) });
        }

        return new(start, [.. ranges]);
    }

    private static ImmutableArray<ConsumedPartition> OffsetsOf(int? committed) =>
        committed is { } offset ? [new(new(offset), new(offset))] : [];
}
