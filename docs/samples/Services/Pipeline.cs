using ActorBroker.Client;

namespace Services;

/// <summary>Three services work in a row. Each reads a topic, and publishes what the next one needs, as another type.</summary>
internal static class Pipeline
{
    public static async Task RunAsync(ActorBrokerClient client)
    {
        using var stop = new CancellationTokenSource();
        var services = Task.WhenAll(
            ConvertAsync<Order, Payment>("orders", "payments", order => order.Cents > 0 ? new(order.Id, order.Cents) : null),
            ConvertAsync<Payment, Parcel>("payments", "parcels", payment => new(payment.OrderId)));

        var orders = client.CreateProducer<Order>();
        foreach (var order in new Order[] { new("1", 500), new("2", 0), new("3", 700) })
            await orders.SendAsync(new("orders", order.Id, order));

        await using var door = client.CreateConsumer<Parcel>("door");
        door.Subscribe("parcels");
        await foreach (var parcel in door.ReadAsync().Take(2)) Console.WriteLine($"  parcel for order {parcel.Value!.OrderId}");
        await stop.StopAsync(services);

        // If convert returns null, the record goes no further.
        async Task ConvertAsync<TIn, TOut>(string from, string to, Func<TIn, TOut?> convert)
            where TOut : class
        {
            var producer = client.CreateProducer<TOut>();
            await using var consumer = client.CreateConsumer<TIn>($"{from} to {to}", options => options with { AutoCommit = false });
            consumer.Subscribe(from);
            await foreach (var record in consumer.ReadAsync(stop.Token))
            {
                if (convert(record.Value!) is { } next) await producer.SendAsync(record.To(to, record.Key, next), stop.Token);
                await consumer.CommitAsync(stop.Token); // After a crash before this line, the record is converted again.
            }
        }
    }

    private sealed record Order(string Id, int Cents);

    private sealed record Payment(string OrderId, int Cents);

    private sealed record Parcel(string OrderId);
}
