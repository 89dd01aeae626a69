using ActorBroker.Client;
using Akka.Actor;
using Akka.Hosting;

namespace ActorBroker.Tests.Broker.Client.Samples;

/// <summary>A class gets a topic as an actor. It asks the actor to store a value, and gets the answer when <c>acks</c> holds.</summary>
public sealed class AskToStore : ActorSample
{
    protected override void Configure(AkkaConfigurationBuilder akka) => akka.WithTopic<OrderPlaced>("orders", key: order => order.OrderId);

    [Fact]
    public async Task The_answer_says_where_the_order_is_stored()
    {
        var stored = await Get<Checkout>().PlaceAsync(new("1", "ann@example.org"), Limit);
        Assert.Equal("orders", stored.Topic);
    }

    private sealed class Checkout(IRequiredActor<Topic<OrderPlaced>> orders)
    {
        public Task<Stored> PlaceAsync(OrderPlaced order, CancellationToken stop) =>
            orders.ActorRef.Ask<Stored>(order, TimeSpan.FromSeconds(30), stop);
    }

    private sealed record OrderPlaced(string OrderId, string Mail);
}
