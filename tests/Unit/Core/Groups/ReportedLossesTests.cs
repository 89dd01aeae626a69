using ActorBroker.Core.Groups;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.Groups;

public sealed class ReportedLossesTests
{
    private static readonly BrokerId Self = new(1);
    private static readonly PartitionImage Healthy = PartitionImage.New(0, [Self]);
    private static readonly TopicIdPartition Orders = new(new(7), 0);

    private readonly ReportedLosses _losses = new(Self);

    public ReportedLossesTests()
    {
        var health = PartitionHealth.Healthy with { Losses = [new(DataLossCause.UncleanElection, new(50), Offset.None)] };
        _losses.Update(Orders, Healthy with { Health = health }, TimeSpan.Zero);
    }

    [Fact]
    public void A_loss_is_reported_until_a_minute_after_it_is_accepted()
    {
        var image = ImageWith(TopicImage.ConsumerOffsets, Healthy);
        Assert.Equal([(Orders, new Offset(50))], _losses.Due(image, TimeSpan.FromSeconds(1000)));

        _losses.Update(Orders, Healthy, TimeSpan.FromSeconds(1000));

        Assert.Single(_losses.Due(image, TimeSpan.FromSeconds(1060)));
        Assert.Empty(_losses.Due(image, TimeSpan.FromSeconds(1061)));
    }

    [Theory]
    [InlineData(TopicImage.ConsumerOffsets)]
    [InlineData(TopicImage.ShareGroupState)]
    public void The_reports_outlast_a_coordinator_that_cannot_write(string topic)
    {
        _losses.Update(Orders, Healthy, TimeSpan.Zero);

        Assert.Single(_losses.Due(ImageWith(topic, Healthy with { Leader = BrokerId.None }), TimeSpan.FromSeconds(1000)));

        Assert.Single(_losses.Due(ImageWith(topic, Healthy), TimeSpan.FromSeconds(1060)));
        Assert.Empty(_losses.Due(ImageWith(topic, Healthy), TimeSpan.FromSeconds(1061)));
    }

    private static MetadataImage ImageWith(string coordinators, PartitionImage partition) => MetadataImage.Empty.Apply(new MetadataDelta(
        0,
        [
            new MetadataEvent.TopicCreated(new("orders", Orders.Topic, [Healthy])),
            new MetadataEvent.TopicCreated(new(coordinators, new(8), [partition])),
        ]));
}
