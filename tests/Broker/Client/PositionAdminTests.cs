using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Client.Support;

namespace ActorBroker.Tests.Broker.Client;

public sealed class PositionAdminTests
{
    private static readonly DescribedPosition Known = new(OwnerKind.Sink, "archive", "t", 0, new(7), Problem: null);

    [Theory]
    [InlineData(0, false)]
    [InlineData(30, true)]
    public async Task A_loading_coordinator_holds_up_the_other_positions_only_for_the_given_time(int waitSeconds, bool expectsAll)
    {
        await using var broker = new FakeBroker();
        broker.HasTopic("t", 1);
        var errors = new Queue<ErrorCode>([ErrorCode.CoordinatorLoadInProgress, ErrorCode.None]);
        broker.On<DescribePositionsRequest, DescribePositionsResponse>(_ => new(errors.Dequeue(), [Known]));
        await using var client = new KafkaClient(broker.ClientOptions);

        var (positions, isComplete) = await new PositionAdmin(client).ListAsync(topic: null, TimeSpan.FromSeconds(waitSeconds), default);

        Assert.Equal(Known, Assert.Single(positions));
        Assert.Equal(expectsAll, isComplete);
    }
}
