using ActorBroker.Core.Queues;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Tests.Unit.Core.Queues;

public sealed class QueueScanTests
{
    /// <summary>A new leader starts again at its stored position, which may be anywhere before the last delivery.</summary>
    [Fact]
    public void A_move_reaches_the_last_message_wherever_a_failover_rewinds_the_source()
    {
        const int Count = 6;
        for (var failsAt = 0; failsAt < Count; failsAt++)
            for (var rewindsTo = 0; rewindsTo <= failsAt; rewindsTo++)
            {
                var move = new QueueMove("target", long.MaxValue);
                move.Counted(Count);
                // The last two messages were published after the move had begun.
                var deliveries = Enumerable.Range(0, failsAt).Concat(Enumerable.Range(rewindsTo, Count + 2 - rewindsTo));
                var copied = deliveries.TakeWhile(_ => move.WantsMore).Where(offset => Examine(move, offset) is not null).ToHashSet();
                Assert.Equal(Enumerable.Range(0, Count), copied.Order());
                Assert.Equal(Count, move.Moved);
            }
    }

    [Fact]
    public void A_move_stops_at_the_first_rejected_copy()
    {
        var move = new QueueMove("target", long.MaxValue);
        move.Counted(5);
        Examine(move, 0);
        Examine(move, 1);
        ((IQueueScan)move).Published("target", null);
        ((IQueueScan)move).Published("target", "full");
        Assert.Null(Examine(move, 2));
        Assert.Equal((false, 1L, "full"), (move.WantsMore, move.Moved, move.Failure));
    }

    [Fact]
    public void A_peek_ends_at_its_limit_of_bytes()
    {
        var peek = new QueuePeek(100, Settlement.Unsent);
        for (var offset = 0; peek.WantsMore; offset++) Examine(peek, offset, bytes: 3 << 20);
        Assert.Equal(3, peek.Messages.Count);
    }

    [Fact]
    public void A_rate_is_unknown_until_the_second_sample_and_follows_the_last_interval()
    {
        var rate = new QueueRate();
        rate.Sample(1000, TimeSpan.FromSeconds(5));
        Assert.Equal(QueueRate.Unknown, rate.PerSecond);
        rate.Sample(1050, TimeSpan.FromSeconds(10));
        Assert.Equal(10, rate.PerSecond);
        rate.Sample(1050, TimeSpan.FromSeconds(15));
        Assert.Equal(0, rate.PerSecond);
    }

    private static RecordCopy? Examine(IQueueScan scan, int offset, int bytes = 1) => scan.Examine(
        new(new Offset(offset), IsRedelivered: false, Returns: 0), RecordCopy.Of(new(offset), 0, OptionalBytes.Null, new byte[bytes], []),
        nowMs: 1)?.Record;
}
