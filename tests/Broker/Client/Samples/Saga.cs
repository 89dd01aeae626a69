using ActorBroker.Client;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Broker.Client.Samples;

/// <summary>
/// A purchase concerns three services, and no database can roll them back together. Each service reacts to the events of the others, and undoes its part
/// when a later one refuses: a saga. It reads an event and sends the next one in one transaction, so a crash neither loses a step nor repeats it.
/// </summary>
public sealed class Saga : Sample
{
    private int _crashes;

    [Fact]
    public async Task After_crashes_in_the_middle_each_order_is_either_paid_and_sent_or_refunded()
    {
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(Limit);
        Task[] services =
        [
            // The bank takes the money, and returns it if the warehouse has nothing left.
            RunAsync<Order>("orders", "bank", (order, next) => next.SendAsync(order.To("payments", order.Key, order.Value)), stopping.Token),
            RunAsync<Order>("refused", "bank refunds", (order, next) => next.SendAsync(order.To("refunds", order.Key, order.Value)), stopping.Token),
            RunAsync<Order>(
                "payments", "warehouse",
                (order, next) => next.SendAsync(order.To(order.Value!.Article == "kiwis" ? "refused" : "parcels", order.Key, order.Value)),
                stopping.Token),
        ];
        var orders = Client.CreateProducer<Order>();
        for (var i = 0; i < 20; i++) await orders.SendAsync(new("orders", $"{i}", new($"{i}", i % 4 == 0 ? "kiwis" : "apples", 100 + i)), Limit);

        var paid = await ReadAsync("payments", 20);
        var sent = await ReadAsync("parcels", 15);
        var refunded = await ReadAsync("refunds", 5);
        await stopping.CancelAsync();
        foreach (var service in services) await Assert.ThrowsAnyAsync<OperationCanceledException>(() => service);

        Assert.True(_crashes >= 3);
        Assert.Equal(paid.Sum(order => order.Cents), sent.Concat(refunded).Sum(order => order.Cents));
        Assert.Equal(Enumerable.Range(0, 20), sent.Concat(refunded).Select(order => int.Parse(order.Id)).Order());
    }

    /// <summary>A service that crashes after it has sent its event for order 8, and starts again.</summary>
    private async Task RunAsync<T>(string topic, string service, Func<Record<T>, Transaction, ValueTask> react, CancellationToken stop)
    {
        for (var hasCrashed = false; ; hasCrashed = true)
        {
            try
            {
                await Client.TransformAsync<T>(topic, service, async (record, transaction) =>
                {
                    await react(record, transaction);
                    if (record.Key == "8" && !hasCrashed) throw new InvalidOperationException("The service crashes");
                }, transactionalId: service, cancellation: stop);
            }
            catch (InvalidOperationException)
            {
                Interlocked.Increment(ref _crashes);
            }
        }
    }

    private async Task<List<Order>> ReadAsync(string topic, int count)
    {
        await using var consumer = Client.CreateConsumer<Order>($"audit of {topic}", options => options with { IsolationLevel = IsolationLevel.ReadCommitted });
        consumer.Subscribe(topic);
        return await consumer.ReadAsync(Limit).Take(count).Select(record => record.Value!).ToListAsync(Limit);
    }

    private sealed record Order(string Id, string Article, int Cents);
}
