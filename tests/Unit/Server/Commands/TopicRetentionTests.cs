using ActorBroker.Server.Commands;

namespace ActorBroker.Tests.Unit.Server.Commands;

public sealed class TopicRetentionTests
{
    private const string Compact = "cleanup.policy=compact";

    [Theory]
    [InlineData("retention.ms=-1", "", "retention.ms=100 (source: -1)")]
    [InlineData("", "retention.ms=99", "retention.ms=99 (source: 100)")]
    [InlineData("cleanup.policy=", "", "retention.ms=100 (source: no limit)")]
    [InlineData(Compact, "cleanup.policy=compact,delete", "retention.ms=100 (source: no limit)")]
    [InlineData("", "retention.bytes=5", "retention.bytes=5 (source: -1)")]
    [InlineData("", "retention.consumed=true", "retention.consumed=true (source: false)")]
    [InlineData("", Compact, "cleanup.policy=compact (source: delete)")]
    [InlineData("cleanup.policy=", Compact, "cleanup.policy=compact (source: empty)")]
    [InlineData(Compact + " min.compaction.lag.ms=9", Compact, "min.compaction.lag.ms=0 (source: 9)")]
    [InlineData(Compact, Compact + " delete.retention.ms=1", "delete.retention.ms=1 (source: 10)")]
    public void A_config_that_removes_records_sooner_is_reported(string source, string target, string loss) =>
        Assert.Equal([loss], Topic(target).LossesComparedWith(Topic(source)));

    [Theory]
    [InlineData("", "")]
    [InlineData("", "retention.ms=-1")]
    [InlineData("retention.ms=-1", "cleanup.policy= retention.bytes=1")]
    [InlineData(Compact + " retention.ms=-1", Compact)]
    [InlineData(Compact + " min.compaction.lag.ms=9", "retention.ms=-1")]
    [InlineData("retention.consumed=true", "retention.consumed=true")]
    public void A_target_that_keeps_records_at_least_as_long_has_no_losses(string source, string target) =>
        Assert.Empty(Topic(target).LossesComparedWith(Topic(source)));

    [Fact]
    public void The_same_size_limit_holds_fewer_records_in_fewer_partitions()
    {
        var source = Topic("retention.bytes=5", partitions: 2);
        Assert.Single(Topic("retention.bytes=5", partitions: 1).LossesComparedWith(source));
        Assert.Empty(Topic("retention.bytes=10", partitions: 1).LossesComparedWith(source));
    }

    [Fact]
    public void A_queue_is_expected_to_delete_consumed_records() =>
        Assert.Empty(Topic("retention.consumed=true").LossesComparedWith(Topic(""), isConsumed: true));

    private static TopicRetention Topic(string overrides, int partitions = 1)
    {
        var configs = new Dictionary<string, string>
        {
            ["cleanup.policy"] = "delete",
            ["delete.retention.ms"] = "10",
            ["min.compaction.lag.ms"] = "0",
            ["retention.bytes"] = "-1",
            ["retention.ms"] = "100",
        };
        foreach (var (key, value) in KeyValues.Parse("", overrides.Split(' ', StringSplitOptions.RemoveEmptyEntries))) configs[key] = value;
        return new(configs, partitions);
    }
}
