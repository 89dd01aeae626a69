using System.Collections.Immutable;
using ActorBroker.Core.Groups;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.Groups;

/// <summary>What the start and the end of a log do to a group's offset, which is 50.</summary>
public sealed class OffsetsAndLogsTests
{
    private readonly GroupBench _bench = new(GroupBench.Defaults with { OffsetsRetention = null });

    public OffsetsAndLogsTests()
    {
        _bench.SetTopic("t", partitions: 1);
        _bench.Commit("", -1, offset: 50, metadata: "kept");
    }

    private TopicIdPartition Log => new(_bench.Metadata.Topic("t")!.Id, 0);

    [Theory]
    [InlineData(365, 0, true)]
    [InlineData(365, 50, true)] // The next record would be skipped by a consumer that resets to the latest offset.
    [InlineData(6, 51, true)]
    [InlineData(7, 51, false)]
    public void An_idle_groups_offset_stays_until_the_log_starts_after_it(int idleDays, long logStart, bool stays)
    {
        _bench.Pass(TimeSpan.FromDays(idleDays));
        var starts = ImmutableDictionary<TopicIdPartition, Offset>.Empty.Add(Log, new(logStart));
        _bench.Send(new GroupInput.ExpireOffsets { LogStarts = starts });
        _bench.Reload();
        Assert.Equal(stays ? 50 : null, _bench.Offset());
    }

    [Fact]
    public void An_offset_stays_while_the_start_of_its_log_is_unknown()
    {
        _bench.Pass(TimeSpan.FromDays(365));
        _bench.Send(new GroupInput.ExpireOffsets());
        Assert.Equal(50, _bench.Offset());
    }

    [Theory]
    [InlineData(49, 20)]
    [InlineData(50, 50)]
    public void An_offset_beyond_the_end_of_a_log_that_has_lost_records_is_rewound_for_good(long end, long offset)
    {
        _bench.PassSeconds(10);
        Report(end, ageMs: 1000);
        _bench.Reload();
        Assert.Equal((offset, "kept"), (_bench.Offset(), _bench.Group.Committed[new("t", 0)].Metadata));
    }

    [Fact]
    public void A_repeated_report_does_not_undo_the_progress_since_the_loss()
    {
        _bench.PassSeconds(10);
        Report(end: 20, ageMs: 1000);
        _bench.Commit("", -1, offset: 70);
        _bench.PassSeconds(10);
        Report(end: 20, ageMs: 11_000);
        Assert.Equal(70, _bench.Offset());
    }

    [Theory]
    [InlineData(6, 20)]
    [InlineData(7, 70)]
    public void An_offset_from_the_new_leaders_epoch_is_not_rewound_after_the_clock_jumps(int committedEpoch, long offset)
    {
        OffsetToCommit commit = new(new("t", 0), new(70), new(committedEpoch), Metadata: null);
        _bench.Send(new GroupInput.CommitOffsets(new(1000), "", null, -1, null, [commit]));
        _bench.Pass(TimeSpan.FromHours(8));
        Report(end: 20, ageMs: 11_000);
        Assert.Equal(offset, _bench.Offset());
    }

    private void Report(long end, long ageMs)
    {
        LogEndAfterLoss[] ends = [new(Log, new Epoch(7), new(end), ageMs, ResumeAt: new(20))];
        _bench.Send(new GroupInput.RecordsLost(ends.ToLookup(each => each.Log)));
    }
}
