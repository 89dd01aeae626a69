using ActorBroker;
using ActorBroker.Client;
using Akka.Actor;
using Akka.Hosting;

namespace Actors;

/// <summary>A class gets a topic as an actor. It asks the actor to store a value, and gets a response when the broker has it.</summary>
internal static class AskToStore
{
    public static async Task RunAsync(EmbeddedBroker broker)
    {
        await using var shop = await Service.StartAsync(broker, akka => akka.WithTopic<OrderPlaced>("orders", key: order => order.Id));
        var stored = await shop.Get<Checkout>().PlaceAsync(new("1", "ann@example.org"));
        Console.WriteLine($"  stored in {stored.Topic} at offset {stored.Offset}");
    }

    private sealed class Checkout(IRequiredActor<Topic<OrderPlaced>> orders)
    {
        public Task<Stored> PlaceAsync(OrderPlaced order) => orders.ActorRef.Ask<Stored>(order, TimeSpan.FromSeconds(30));
    }

    private sealed record OrderPlaced(string Id, string Mail);
}
