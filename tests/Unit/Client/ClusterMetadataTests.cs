using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Unit.Client;

public sealed class ClusterMetadataTests
{
    [Fact]
    public void Refreshing_one_topic_does_not_copy_the_others()
    {
        var all = new ClusterMetadata(new() { Topics = [.. Enumerable.Range(0, 10_000).Select(i => Existing($"t-{i}", leader: 1))] });
        var response = new MetadataResponse { Topics = [Existing("t-7", leader: 2)] };

        var before = GC.GetAllocatedBytesForCurrentThread();
        var refreshed = new ClusterMetadata(response, all);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 50_000);

        Assert.Equal((2, 1), (refreshed.LeaderOf(new("t-7", 0)).Value, refreshed.LeaderOf(new("t-8", 0)).Value));
        Assert.Equal(1, all.LeaderOf(new("t-7", 0)).Value);
    }

    [Fact]
    public void Old_entries_of_missing_topics_are_dropped_but_a_topic_that_was_created_since_stays()
    {
        var metadata = new ClusterMetadata(new() { Topics = [Missing("created")] });
        metadata = new(new() { Topics = [Existing("created", leader: 1)] }, metadata);
        for (var i = 0; i < 5_000; i++) metadata = new(new() { Topics = [Missing($"missing-{i}")] }, metadata);

        Assert.InRange(Enumerable.Range(0, 5_000).Count(i => metadata.Topic($"missing-{i}") is not null), 1, 1_001);
        Assert.NotNull(metadata.Topic("missing-4999"));
        Assert.Single(metadata.RequireTopic("created").Partitions);
    }

    private static MetadataResponse.Topic Existing(string name, int leader) =>
        new() { Name = name, Partitions = [new() { LeaderId = new(leader) }] };

    private static MetadataResponse.Topic Missing(string name) => new() { Name = name, ErrorCode = ErrorCode.UnknownTopicOrPartition };
}
