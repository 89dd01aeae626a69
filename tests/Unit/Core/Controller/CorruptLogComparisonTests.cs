using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.Controller;

/// <summary>The offsets 180 to 189 of broker 2 are corrupt. It still knows their epochs.</summary>
public sealed class CorruptLogComparisonTests
{
    private static readonly BrokerId Intact = new(1);
    private static readonly BrokerId Corrupt = new(2);

    [Fact]
    public void An_epoch_that_begins_in_a_corrupt_range_does_not_make_the_longer_log_diverge() =>
        Assert.Equal(Intact, Best(Position(Intact, end: 196, (2, 180)), Position(Corrupt, end: 191, (2, 180))));

    [Fact]
    public void A_higher_epoch_within_the_corrupt_range_proves_a_stale_log() =>
        Assert.Equal(Corrupt, Best(Position(Intact, end: 196, (2, 180)) with { HighWatermark = new(180) }, Position(Corrupt, end: 191)));

    [Fact]
    public void A_corrupt_end_does_not_let_a_stale_log_with_a_higher_epoch_win() =>
        Assert.Equal(Corrupt, Best(Position(Intact, end: 196, (2, 180)) with { HighWatermark = new(180) }, Position(Corrupt, end: 190)));

    private static LogPosition Position(BrokerId replica, long end, params (int Epoch, long Start)[] later) => new(
        replica, new(end), HighWatermark: new(190),
        [new(new(1), Offset.Zero), .. later.Select(each => new EpochBoundary(new(each.Epoch), new(each.Start)))]);

    private static BrokerId Best(params LogPosition[] positions)
    {
        var health = PartitionHealth.Healthy with
        {
            LastKnownElr = [Intact],
            Faults = [new(Corrupt, ReplicaFaultKind.Corrupt, new(180), new(190))],
            Positions = [.. positions],
        };
        return Assert.Single(new LogComparison(PartitionImage.New(0, [Intact, Corrupt]) with { Health = health }).Best(static _ => true));
    }
}
