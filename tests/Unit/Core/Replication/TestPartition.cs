using ActorBroker.Core.Metadata;
using ActorBroker.Core.Replicas;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.Replication;

/// <summary>A partition on the brokers 1 to 3, of which broker 1 has the replica under test.</summary>
internal static class TestPartition
{
    public static readonly BrokerId One = new(1), Two = new(2), Three = new(3);

    /// <summary>The leader epoch of <see cref="Image"/>.</summary>
    public static readonly Epoch KnownEpoch = new(5);

    /// <summary>Broker 1 leads.</summary>
    /// <param name="isr">All of them are replicas.</param>
    public static PartitionImage Image(params BrokerId[] isr) => new(0, [.. isr], [.. isr], One, KnownEpoch, PartitionEpoch: 7);

    public static PartitionImage LedBy(this PartitionImage image, BrokerId leader, int epochsLater = 1) =>
        image with { Leader = leader, LeaderEpoch = new(image.LeaderEpoch.Value + epochsLater) };

    public static LeaderState Leader(PartitionImage image, int minInSync = 1) =>
        Assert.IsType<LeaderState>(Opened().ChangeRole(image, Offset.Zero, minInSync, TimeSpan.Zero));

    public static LeaderState LeaderOf(params BrokerId[] followers) => Leader(Image([One, .. followers]));

    /// <summary>The controller has decided on another ISR.</summary>
    public static void ChangeIsr(this LeaderState leader, params BrokerId[] isr)
    {
        var image = Image(One, Two, Three) with { Isr = [.. isr], PartitionEpoch = leader.PartitionEpoch + 1 };
        Assert.True(leader.Update(image, TimeSpan.Zero));
    }

    public static OfflineState Opened(long logStart = 0, long logEnd = 0, long highWatermark = 0) =>
        new(One, new(logStart), new(logEnd), new(highWatermark));

    public static List<ReplicaEffect> Effects(this ReplicaState state)
    {
        var effects = new List<ReplicaEffect>();
        while (state.TryTakeEffect(out var effect)) effects.Add(effect);
        return effects;
    }

    public static ReplicaEffect Answer(long produce, ErrorCode error) =>
        new(ReplicaEffectKind.AnswerProduce, new(produce), error, 0);

    public static ReplicaEffect Progress(long fetch, long bytes) =>
        new(ReplicaEffectKind.FetchProgress, new(fetch), ErrorCode.None, bytes);

    public static ReplicaEffect Again(long fetch) => new(ReplicaEffectKind.FetchAgain, new(fetch), ErrorCode.None, 0);
}
