using System.Diagnostics;
using ActorBroker.Client;

namespace Pipelines;

/// <summary>A shop takes one order after the other, and each order passes three services. The shop either calls the services, or only
/// stores the order in a topic. Then the customer does not wait for the services, and they work at the same time.</summary>
internal static class Chain
{
    private const int Orders = 7;
    private static readonly string[] Services = ["stock", "payment", "shipping"];
    private static readonly TimeSpan Work = TimeSpan.FromMilliseconds(100);

    public static async Task RunAsync(ActorBrokerClient client)
    {
        var calls = new Times();
        await calls.TakeOrdersAsync(async _ =>
        {
            foreach (var service in Services) await WorkAsync(service, calls);
        });

        var topics = new Times();
        var producer = client.CreateProducer<int>();
        foreach (var service in Services) await client.Admin.CreateTopicAsync(service);
        var services = Task.WhenAll(Services.Select(async (service, step) =>
        {
            await using var consumer = client.CreateConsumer<int>(service);
            consumer.Subscribe(service);
            await foreach (var record in consumer.ReadAsync().Take(Orders))
            {
                await WorkAsync(service, topics);
                if (service != Services[^1]) await producer.SendAsync(record.To(Services[step + 1], null, record.Value));
            }
        }));
        await topics.TakeOrdersAsync(order => producer.SendAsync(new(Services[0], null, order)));
        await services;

        // The exact figures differ in each run, so they go to standard error.
        Console.Error.WriteLine($"  (calls: {calls}; topics: {topics})");
        var answers = calls.Answer / topics.Answer;
        var throughput = calls.BetweenParcels / topics.BetweenParcels;
        Console.WriteLine($"  with topics, the customer gets a response {AtLeast(3, answers)} times as fast");
        Console.WriteLine($"  and the services ship {AtLeast(2, throughput)} times as many orders a second");
    }

    private static async Task WorkAsync(string service, Times times)
    {
        await Task.Delay(Work);
        if (service == Services[^1]) times.Shipped();
    }

    private static string AtLeast(int expected, double measured) => measured >= expected ? $"at least {expected}" : $"only {measured:F1}";

    /// <summary>Reports medians, so that a pause of the machine does not change the result.</summary>
    private sealed class Times
    {
        private readonly List<TimeSpan> _answers = [];
        private readonly List<long> _shipped = [];

        public TimeSpan Answer => Median(_answers);

        public TimeSpan BetweenParcels => Median([.. _shipped.Zip(_shipped.Skip(1), Stopwatch.GetElapsedTime)]);

        public async Task TakeOrdersAsync(Func<int, Task> take)
        {
            for (var order = 0; order < Orders; order++)
            {
                var started = Stopwatch.GetTimestamp();
                await take(order);
                _answers.Add(Stopwatch.GetElapsedTime(started));
            }
        }

        public void Shipped() => _shipped.Add(Stopwatch.GetTimestamp());

        public override string ToString() =>
            $"an answer after {Answer.TotalMilliseconds:F1} ms, {1 / BetweenParcels.TotalSeconds:F1} orders a second";

        private static TimeSpan Median(List<TimeSpan> times) => times.Order().ElementAt(times.Count / 2);
    }
}
