using ActorBroker.Client;

namespace Services;

/// <summary>A shop takes orders while its logistics service is down.</summary>
internal static class ServiceOutage
{
    public static async Task RunAsync(ActorBrokerClient client)
    {
        var orders = client.CreateProducer<Order>();
        async Task PlaceAsync(string id) => await orders.SendAsync(new("orders", id, new(id, "apples")));

        await PlaceAsync("1");
        await PlaceAsync("2");
        try
        {
            await ShipAsync(client, crashAt: "2");
        }
        catch (InvalidOperationException e)
        {
            Console.WriteLine($"  logistics crashed: {e.Message}");
        }
        await PlaceAsync("3");
        await PlaceAsync("4");
        Console.WriteLine("  the shop took orders 3 and 4");
        await ShipAsync(client, stopAfter: "4");
    }

    /// <summary>The logistics service commits an order after it has shipped the order, so it never skips one.</summary>
    private static async Task ShipAsync(ActorBrokerClient client, string? stopAfter = null, string? crashAt = null)
    {
        await using var consumer = client.CreateConsumer<Order>("logistics", options => options with { AutoCommit = false });
        consumer.Subscribe("orders");
        await foreach (var record in consumer.ReadAsync())
        {
            var order = record.Value!;
            if (order.Id == crashAt) throw new InvalidOperationException("The truck has a flat tire");
            Console.WriteLine($"  shipped order {order.Id}");
            await consumer.CommitAsync();
            if (order.Id == stopAfter) break;
        }
    }

    private sealed record Order(string Id, string Article);
}
