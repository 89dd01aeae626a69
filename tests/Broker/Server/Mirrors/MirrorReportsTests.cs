using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Monitoring;
using static ActorBroker.Protocol.Kafka.DescribeMirrorsResponse;

namespace ActorBroker.Tests.Broker.Server.Mirrors;

/// <summary>What the client and the monitor conclude from brokers that disagree or don't respond.</summary>
public sealed class MirrorReportsTests
{
    private static readonly Partition NotLed = new(Offset.None, Offset.None, Problem: null, NeedsOperator: false);
    private static readonly Sync Synced = new(SucceededAtMs: 1000, [], [], PromotionBlocker: null);
    private static readonly Mirror Promoted = View(MirrorPhase.Promoted, NotLed) with { State = MirrorState.Promoted };

    [Fact]
    public void Progress_comes_from_each_leader_and_the_phase_from_the_slowest_broker()
    {
        var mirror = Merge(
            View(MirrorPhase.Draining, Led(5, 7), NotLed), View(MirrorPhase.Mirroring, NotLed, Led(1, 4)) with { Sync = Synced });
        Assert.Equal(MirrorPhase.Mirroring, Assert.Single(mirror.Topics).Phase);
        Assert.Equal(5, mirror.Lag);
    }

    [Fact]
    public void Lag_is_unknown_without_a_leader_a_topic_or_a_completed_round()
    {
        var caughtUp = View(MirrorPhase.Mirroring, Led(5, 5));
        Assert.Equal(0, Merge(caughtUp with { Sync = Synced }).Lag);
        Assert.Null(Merge(caughtUp).Lag);
        Assert.Null(Merge(caughtUp with { Sync = Synced, Topics = [] }).Lag);
        Assert.Null(Merge(View(MirrorPhase.Mirroring, Led(5, 5), NotLed) with { Sync = Synced }).Lag);
    }

    [Fact]
    public async Task A_promotion_waits_for_every_serving_broker_and_notices_a_cancellation()
    {
        await using var client = new KafkaClient(new(new ClientSettings()));
        var promotion = new MirrorPromotion(client, "m", new());
        Assert.Null(promotion.BlockerOf(Reports(Promoted, Promoted), serving: []));
        Assert.NotNull(promotion.BlockerOf(Reports(Promoted, View(MirrorPhase.Mirroring, NotLed)), serving: []));
        Assert.NotNull(promotion.BlockerOf(Reports(Promoted with { State = MirrorState.Promoting }), serving: []));
        Assert.Throws<KafkaException>(() => promotion.BlockerOf(Reports(View(MirrorPhase.Mirroring, NotLed)), serving: []));

        var oneDown = Reports(Promoted) with { Unavailable = [(new(9), "timed out")] };
        Assert.Equal("Broker 9 is not responding.", promotion.BlockerOf(oneDown, serving: [new(9)]));
        Assert.Null(promotion.BlockerOf(oneDown, serving: []));
    }

    [Fact]
    public void An_outage_has_one_problem_of_each_kind_which_ends_only_when_progress_is_known()
    {
        var stalled = NotLed with { EndOffset = new(5), Problem = "Connection refused." };
        var failing = View(MirrorPhase.Mirroring, stalled, stalled) with { Sync = Synced with { Problems = ["Connection refused."] } };
        var problems = MirrorProblems.Of(Merge(failing)).ToList();
        Assert.Equal(["mirror-stalled:m", "mirror-sync:m"], problems.Select(problem => problem.Id));

        var restarted = Merge(View(MirrorPhase.Mirroring, NotLed with { EndOffset = new(5) }));
        var recovered = Merge(View(MirrorPhase.Mirroring, Led(5, 9)) with { Sync = Synced });
        Assert.All(problems, problem =>
        {
            Assert.True(MirrorProblems.IsUndecided(problem, mirrors: null));
            Assert.True(MirrorProblems.IsUndecided(problem, [restarted]));
            Assert.False(MirrorProblems.IsUndecided(problem, [recovered]));
            Assert.False(MirrorProblems.IsUndecided(problem, []));
        });
    }

    private static Partition Led(long end, long sourceEnd) => NotLed with { EndOffset = new(end), SourceEndOffset = new(sourceEnd) };

    private static Mirror View(MirrorPhase phase, params Partition[] partitions) =>
        new("m", MirrorState.Running, "source", [], [new("orders", phase, partitions)], Sync: null);

    private static PartialResult<Mirror[]> Reports(params Mirror[] views) =>
        new([.. views.Select((view, index) => (new BrokerId(index), new[] { view }))], []);

    private static MirrorInfo Merge(params Mirror[] views) => Assert.Single(MirrorMerge.Of(Reports(views)));
}
