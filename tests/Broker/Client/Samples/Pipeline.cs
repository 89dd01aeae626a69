namespace ActorBroker.Tests.Broker.Client.Samples;

/// <summary>Three services in a row. Each reads a topic, and publishes what the next one needs, as another type.</summary>
public sealed class Pipeline : Sample
{
    [Fact]
    public async Task Orders_become_payments_and_payments_become_parcels()
    {
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(Limit);
        Task[] services =
        [
            ConvertAsync<Order, Payment>("orders", "payments", order => order.Cents > 0 ? new(order.Id, order.Cents) : null, stopping.Token),
            ConvertAsync<Payment, Parcel>("payments", "parcels", payment => new(payment.OrderId), stopping.Token),
        ];
        var orders = Client.CreateProducer<Order>();
        foreach (var order in new Order[] { new("1", 500), new("2", 0), new("3", 700) })
            await orders.SendAsync(new("orders", order.Id, order), Limit);

        await using var door = Client.CreateConsumer<Parcel>("door");
        door.Subscribe("parcels");
        Assert.Equal(["1", "3"], await door.ReadAsync(Limit).Take(2).Select(parcel => parcel.Value!.OrderId).ToListAsync(Limit));

        await stopping.CancelAsync();
        foreach (var service in services) await Assert.ThrowsAnyAsync<OperationCanceledException>(() => service);
    }

    /// <param name="convert">Null: the record goes no further.</param>
    private async Task ConvertAsync<TIn, TOut>(string from, string to, Func<TIn, TOut?> convert, CancellationToken stop)
        where TOut : class
    {
        var producer = Client.CreateProducer<TOut>();
        await using var consumer = Client.CreateConsumer<TIn>(group: $"{from} to {to}", options => options with { AutoCommit = false });
        consumer.Subscribe(from);
        await foreach (var record in consumer.ReadAsync(stop))
        {
            if (convert(record.Value!) is { } next) await producer.SendAsync(record.To(to, record.Key, next), stop);
            await consumer.CommitAsync(stop); // After a crash before this line, the record is converted again.
        }
    }

    private sealed record Order(string Id, int Cents);

    private sealed record Payment(string OrderId, int Cents);

    private sealed record Parcel(string OrderId);
}
