namespace ActorBroker.Tests.Broker.Client.Samples;

/// <summary>A shop takes orders while its logistics service is down.</summary>
public sealed class ServiceOutage : Sample
{
    [Fact]
    public async Task Orders_wait_until_logistics_runs_again()
    {
        var orders = Client.CreateProducer<Order>();
        async Task PlaceAsync(string id) => await orders.SendAsync(new("orders", id, new(id, "apples")), Limit);

        await PlaceAsync("1");
        await PlaceAsync("2");
        var shipped = new List<string>();
        await Assert.ThrowsAsync<InvalidOperationException>(() => ShipAsync(shipped, crashAt: "2"));
        await PlaceAsync("3"); // The logistics service is down, and the shop still accepts orders.
        await PlaceAsync("4");
        await ShipAsync(shipped, stopAfter: "4");
        Assert.Equal(["1", "2", "3", "4"], shipped);
    }

    /// <summary>The logistics service. It commits an order after shipping it, so it never skips one.</summary>
    private async Task ShipAsync(List<string> shipped, string? stopAfter = null, string? crashAt = null)
    {
        await using var consumer = Client.CreateConsumer<Order>("logistics", options => options with { AutoCommit = false });
        consumer.Subscribe("orders");
        await foreach (var record in consumer.ReadAsync(Limit))
        {
            var order = record.Value!;
            if (order.Id == crashAt) throw new InvalidOperationException("The lorry has a flat tyre");
            shipped.Add(order.Id);
            await consumer.CommitAsync(Limit);
            if (order.Id == stopAfter) break;
        }
    }

    private sealed record Order(string Id, string Article);
}
