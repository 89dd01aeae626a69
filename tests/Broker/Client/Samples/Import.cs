using ActorBroker.Client;
using Akka.Actor;
using Akka.Delivery;
using Akka.Hosting;

namespace ActorBroker.Tests.Broker.Client.Samples;

/// <summary>An actor reads a file faster than the broker can store it. It sends the next row when the topic asks for one.</summary>
public sealed class Import : ActorSample
{
    private const int Rows = 10_000;

    protected override void Configure(AkkaConfigurationBuilder akka) => akka
        .WithTopic<Order>("orders", key: order => order.Id)
        .WithActors((system, registry) =>
        {
            var file = Enumerable.Range(1, Rows).Select(row => new Order($"{row}")).GetEnumerator();
            registry.Register<Importer>(system.ActorOf(Props.Create(() => new Importer(registry.Get<Topic<Order>>(), file))));
        });

    [Fact]
    public async Task The_import_never_outruns_the_broker()
    {
        var importer = Get<IRequiredActor<Importer>>().ActorRef;
        Assert.True(await importer.WatchAsync(Limit));
        await using var consumer = Get<ActorBrokerClient>().CreateConsumer<Order>("readers");
        consumer.Subscribe("orders");
        Assert.Equal(Rows, await consumer.ReadAsync(Limit).Take(Rows).Select(order => order.Key).Distinct().CountAsync(Limit));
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
