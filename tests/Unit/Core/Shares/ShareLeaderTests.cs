using ActorBroker.Core.Configs;
using ActorBroker.Core.Shares;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Core.Shares.ShareEffect;

namespace ActorBroker.Tests.Unit.Core.Shares;

public sealed class ShareLeaderTests
{
    private static readonly TimeSpan Now = TimeSpan.FromHours(1);
    private static readonly ShareSettings Settings = new(
        LockDuration: TimeSpan.FromSeconds(30), MaxDeliveries: 5, MaxLocks: 2000, Backoff: TimeSpan.Zero, BackoffMultiplier: 2,
        MaxBackoff: TimeSpan.FromMinutes(1), HasDeadLetterTopic: true);

    private readonly ShareLeader _leader = new(SharePartition.Restore(new(Offset.Zero, []), Settings, Now));

    public ShareLeaderTests() => _leader.Partition.Acquire("member", Offset.Zero, new(10), Now, []);

    [Fact]
    public void An_acknowledgement_is_answered_by_the_write_that_has_it()
    {
        var first = Acknowledge(0, AcknowledgeType.Accept);
        var second = Acknowledge(1, AcknowledgeType.Accept);
        Assert.Empty(Stored(0));
        Assert.Equal([0L, 1L], _leader.Unanswered);

        Assert.Equal([new Answer(0L, ErrorCode.None)], Stored(first));
        Assert.Empty(Stored(first));
        Assert.Equal([new Answer(1L, ErrorCode.None)], Stored(second));
        Assert.True(_leader.IsIdle);
    }

    [Fact]
    public void Dead_letters_wait_for_the_state_that_has_them()
    {
        var version = Acknowledge(0, AcknowledgeType.Reject);
        Assert.Empty(Stored(0));

        Assert.Equal(Offset.Zero, Stored(version).OfType<WriteDeadLetters>().Single().DeadLetters.First);
    }

    /// <returns>The version of the partition that has the acknowledgement.</returns>
    private long Acknowledge(long offset, AcknowledgeType type)
    {
        _leader.Acknowledge("member", [new(new(offset), new(offset), [type])], ticket: offset, Now);
        return _leader.Partition.Version;
    }

    private List<ShareEffect> Stored(long version)
    {
        _leader.Continue(version);
        List<ShareEffect> effects = [.. _leader.Effects];
        _leader.Effects.Clear();
        return effects;
    }
}
