using ActorBroker;
using ActorBroker.Client;
using Akka.Actor;
using Akka.Delivery;
using Akka.Hosting;

namespace Actors;

/// <summary>An actor reads a file faster than the broker can store it. It sends the next row when the topic asks for one.</summary>
internal static class Import
{
    private const int Rows = 10_000;

    public static async Task RunAsync(EmbeddedBroker broker)
    {
        await using var shop = await Service.StartAsync(broker, akka => akka.WithTopic<Order>("orders", key: order => order.Id));
        var orders = shop.Get<IRequiredActor<Topic<Order>>>().ActorRef;
        using var file = Enumerable.Range(1, Rows).Select(row => new Order($"{row}")).GetEnumerator();
        await shop.Get<ActorSystem>().ActorOf(Props.Create(() => new Importer(orders, file))).WatchAsync();

        await using var consumer = shop.Get<ActorBrokerClient>().CreateConsumer<Order>("readers");
        consumer.Subscribe("orders");
        var count = await consumer.ReadAsync().Take(Rows).Select(order => order.Key).Distinct().CountAsync();
        Console.WriteLine($"  the topic has {count} distinct orders");
    }

    private sealed class Importer : ReceiveActor
    {
        public Importer(IActorRef orders, IEnumerator<Order> rows)
        {
            Receive<ProducerController.RequestNext<Order>>(next =>
            {
                if (rows.MoveNext()) next.SendNextTo.Tell(rows.Current);
                else Context.Stop(Self);
            });
            orders.Tell(new ProducerController.Start<Order>(Self));
        }
    }

    private sealed record Order(string Id);
}
