using ActorBroker.Core.Shares;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Core.Shares.ShareEffect;

namespace ActorBroker.Tests.Unit.Core.Shares;

/// <summary>Follows the rows of the machine's table.</summary>
public sealed class ShareLeaderTests
{
    private static readonly TimeSpan Now = TimeSpan.FromHours(1);
    private static readonly ShareSettings Settings = new(
        LockDuration: TimeSpan.FromSeconds(30), MaxDeliveries: 5, MaxLocks: 2000, Backoff: TimeSpan.Zero, BackoffMultiplier: 2,
        MaxBackoff: TimeSpan.FromMinutes(1), HasDeadLetterTopic: true);

    private readonly ShareLeader _leader = new(new Epoch(3));

    [Fact]
    public void A_new_group_stores_its_start_before_it_serves()
    {
        _leader.StateRead(ErrorCode.None, null, Settings, Now);
        Assert.IsType<RetryLater>(Assert.Single(Take()));

        _leader.Requested(startsAtOldest: true);
        _leader.StateRead(ErrorCode.None, null, Settings, Now);
        Assert.Equal([new FindStart(AsksForOldest: true)], Take());
        _leader.StartFound(ErrorCode.None, new(7));
        var write = Assert.IsType<WriteState>(Assert.Single(Take()));
        Assert.Equal((true, new Offset(7)), (write.IsNew, write.State.State.Start));
        _leader.StateWritten(ErrorCode.None, write.Id);
        Assert.IsType<ReadState>(Assert.Single(Take()));
        Assert.Equal(ShareLeader.Phases.Starting, _leader.Phase);
    }

    [Fact]
    public void An_acknowledgement_is_answered_by_the_write_that_has_it()
    {
        Serve();
        var first = Assert.IsType<WriteState>(Assert.Single(Acknowledge(0, AcknowledgeType.Accept)));
        Assert.Empty(Acknowledge(1, AcknowledgeType.Accept));

        var effects = Written(ErrorCode.None, first.Id);
        Assert.Equal([new Answer(0L, ErrorCode.None)], effects.OfType<Answer>());
        Assert.Empty(Written(ErrorCode.None, first.Id));
        Assert.Equal([new Answer(1L, ErrorCode.None)], Written(ErrorCode.None, effects.OfType<WriteState>().Single().Id).OfType<Answer>());
        Assert.True(_leader.IsIdle);
    }

    [Fact]
    public void A_failed_write_is_logged_once_and_repeated_with_the_newest_state()
    {
        Serve();
        var id = Acknowledge(0, AcknowledgeType.Accept).OfType<WriteState>().Single().Id;
        Assert.Equal([new WriteFailed(ErrorCode.NotEnoughReplicas), new RetryLater()], Written(ErrorCode.NotEnoughReplicas, id));
        Assert.Equal([new RetryLater()], Written(ErrorCode.NotEnoughReplicas, id));
        _leader.Retry();
        Assert.Equal(new Offset(2), Acknowledge(1, AcknowledgeType.Accept).OfType<WriteState>().Single().State.State.Start);
    }

    [Fact]
    public void Dead_letters_wait_for_the_state_that_has_them()
    {
        Serve();
        var write = Assert.IsType<WriteState>(Assert.Single(Acknowledge(0, AcknowledgeType.Reject)));
        Assert.Equal(Offset.Zero, Written(ErrorCode.None, write.Id).OfType<WriteDeadLetters>().Single().Letters.First);
    }

    [Theory]
    [InlineData(ErrorCode.FencedLeaderEpoch)]
    [InlineData(ErrorCode.FencedStateEpoch)]
    public void A_fenced_leader_resigns_and_confirms_nothing(ErrorCode error)
    {
        Serve();
        Assert.Equal([new Resign()], Written(error, Acknowledge(0, AcknowledgeType.Accept).OfType<WriteState>().Single().Id));
        Assert.Equal([0L], _leader.Unanswered);
    }

    private void Serve()
    {
        _leader.StateRead(ErrorCode.None, new(0, new(2), new(Offset.Zero, [])), Settings, Now);
        Assert.Contains(new Started(Offset.Zero), Take());
        _leader.Partition.Acquire("member", Offset.Zero, new(10), Now, []);
    }

    private List<ShareEffect> Acknowledge(long offset, AcknowledgeType type)
    {
        _leader.Acknowledge("member", [new(new(offset), new(offset), [type])], ticket: offset, Now);
        _leader.Continue(Now);
        return Take();
    }

    private List<ShareEffect> Written(ErrorCode error, long id)
    {
        _leader.StateWritten(error, id);
        _leader.Continue(Now);
        return Take();
    }

    private List<ShareEffect> Take()
    {
        List<ShareEffect> effects = [.. _leader.Effects];
        _leader.Effects.Clear();
        return effects;
    }
}
