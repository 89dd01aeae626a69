using ActorBroker.Core.Positions;
using ActorBroker.Protocol;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Core.Groups;

public sealed class ConsumedOffsetsTests
{
    private const int Partitions = 3;
    private static readonly TopicId Topic = new(7);
    private static readonly Offset End = new(byte.MaxValue);

    /// <summary>Each group is a list of commits, and belongs to one of two coordinators.</summary>
    [Fact]
    [Trait("Category", "Property")]
    public void Records_go_when_each_group_with_offsets_in_the_topic_has_them() => Prop.ForAll<(byte Partition, byte Offset)[][]>(groups =>
    {
        var committed = groups.Select(group => group.GroupBy(each => each.Partition % Partitions)
            .ToDictionary(each => each.Key, each => (long)each.Last().Offset)).ToArray();
        ConsumedOffsets[] coordinators = [new(), new()];
        for (var i = 0; i < committed.Length; i++)
            coordinators[i % 2].Add(Topic, Partitions, committed[i].Select(each => (each.Key, new Offset(each.Value))));
        var all = new ConsumedOffsets();
        foreach (var topic in coordinators.SelectMany(each => each.All)) all.Add(topic);

        var users = committed.Where(group => group.Count > 0).ToArray();
        for (var i = 0; i < Partitions; i++)
            Assert.Equal(users.Select(group => group.GetValueOrDefault(i)).DefaultIfEmpty().Min(), all.Of(Topic, i, End).Value);
    }).Check(Runs.Of(100));

    [Fact]
    public void The_records_of_a_partition_that_a_coordinator_does_not_know_yet_stay()
    {
        var all = new ConsumedOffsets();
        all.Add(Topic, 2, [(0, new(5)), (1, new(5))]);
        all.Add(Topic, 1, [(0, new(4)), (1, new(4))]);
        Assert.Equal((new(4), Offset.Zero), (all.Of(Topic, 0, End), all.Of(Topic, 1, End)));
    }

    [Fact]
    public void An_offset_after_the_high_watermark_counts_only_when_the_high_watermark_has_reached_it()
    {
        var all = new ConsumedOffsets();
        all.Add(Topic, 1, [(0, new(3))]);
        all.Add(Topic, 1, [(0, new(9))]);
        Assert.Equal((Offset.Zero, new(3)), (all.Of(Topic, 0, new(8)), all.Of(Topic, 0, new(9))));
    }
}
