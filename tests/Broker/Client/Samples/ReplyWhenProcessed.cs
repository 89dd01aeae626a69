using System.Collections.Concurrent;
using ActorBroker.Client;

namespace ActorBroker.Tests.Broker.Client.Samples;

/// <summary>A shop tells its customer "thank you" when the warehouse has the order, not when the shop has sent it.</summary>
public sealed class ReplyWhenProcessed : Sample
{
    [Fact]
    public async Task The_customer_gets_the_answer_of_the_warehouse()
    {
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(Limit);
        var shop = new Shop(Client);
        Task[] services = [shop.ReadAnswersAsync(stopping.Token), RunWarehouseAsync(stopping.Token)];

        Assert.Equal("apples: reserved", await shop.OrderAsync(new("1", "apples"), Limit));
        Assert.Equal("kiwis: sold out", await shop.OrderAsync(new("2", "kiwis"), Limit));

        await stopping.CancelAsync();
        foreach (var service in services) await Assert.ThrowsAnyAsync<OperationCanceledException>(() => service);
    }

    private async Task RunWarehouseAsync(CancellationToken stop)
    {
        var answers = Client.CreateProducer<Answer>();
        await using var orders = Client.CreateConsumer<Order>("warehouse");
        orders.Subscribe("orders");
        await foreach (var record in orders.ReadAsync(stop))
        {
            var order = record.Value!;
            var text = order.Article == "kiwis" ? "sold out" : "reserved";
            await answers.SendAsync(record.To("answers", record.Key, new Answer(order.Id, $"{order.Article}: {text}")), stop);
        }
    }

    private sealed class Shop(ActorBrokerClient client)
    {
        private readonly Producer<Order> _orders = client.CreateProducer<Order>();
        private readonly ConcurrentDictionary<string, TaskCompletionSource<string>> _waiting = [];

        public async Task<string> OrderAsync(Order order, CancellationToken cancellation)
        {
            var answer = _waiting[order.Id] = new(TaskCreationOptions.RunContinuationsAsynchronously);
            try
            {
                await _orders.SendAsync(new("orders", order.Id, order), cancellation);
                return await answer.Task.WaitAsync(cancellation);
            }
            finally
            {
                _waiting.TryRemove(order.Id, out _);
            }
        }

        /// <summary>Each instance of the shop has its own group, so that it gets all answers, also its own.</summary>
        public async Task ReadAnswersAsync(CancellationToken stop)
        {
            await using var answers = client.CreateConsumer<Answer>($"shop on {Environment.MachineName}");
            answers.Subscribe("answers");
            await foreach (var record in answers.ReadAsync(stop))
                if (_waiting.TryGetValue(record.Value!.OrderId, out var waiting)) waiting.TrySetResult(record.Value.Text);
        }
    }

    private sealed record Order(string Id, string Article);

    private sealed record Answer(string OrderId, string Text);
}
