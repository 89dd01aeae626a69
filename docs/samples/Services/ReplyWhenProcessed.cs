using System.Collections.Concurrent;
using ActorBroker.Client;

namespace Services;

/// <summary>A shop answers its customer when the warehouse has processed the order, not when the shop has sent it.</summary>
internal static class ReplyWhenProcessed
{
    public static async Task RunAsync(ActorBrokerClient client)
    {
        using var stop = new CancellationTokenSource();
        var shop = new Shop(client);
        var services = Task.WhenAll(shop.ReadAnswersAsync(stop.Token), RunWarehouseAsync(client, stop.Token));

        Console.WriteLine($"  {await shop.OrderAsync(new("1", "apples"))}");
        Console.WriteLine($"  {await shop.OrderAsync(new("2", "kiwis"))}");
        await stop.StopAsync(services);
    }

    private static async Task RunWarehouseAsync(ActorBrokerClient client, CancellationToken stop)
    {
        var answers = client.CreateProducer<Answer>();
        await using var orders = client.CreateConsumer<Order>("warehouse");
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

        public async Task<string> OrderAsync(Order order)
        {
            var answer = _waiting[order.Id] = new(TaskCreationOptions.RunContinuationsAsynchronously);
            try
            {
                await _orders.SendAsync(new("orders", order.Id, order));
                return await answer.Task.WaitAsync(TimeSpan.FromMinutes(1));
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
