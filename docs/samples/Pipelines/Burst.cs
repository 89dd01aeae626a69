using ActorBroker.Client;

namespace Pipelines;

/// <summary>A sale brings ten times the orders that the back end can process. The topic stores them, and the back end keeps its
/// pace.</summary>
/// <remarks>Both sides follow one timer, so that a slow machine prints the same table.</remarks>
internal static class Burst
{
    private const int CapacityPerTick = 10;
    private static readonly int[] Arrivals = [4, 100, 4, 4, 4];

    public static async Task RunAsync(ActorBrokerClient client)
    {
        await client.Admin.CreateTopicAsync("orders");
        var shop = client.CreateProducer<int>();
        await using var backEnd = client.CreateConsumer<int>("back end", options => options with { AutoCommit = false });
        backEnd.Subscribe("orders");
        await using var orders = backEnd.ReadAsync().GetAsyncEnumerator();

        var ticks = new List<(int Arrived, int Processed, long Waiting)>();
        var processed = new List<int>();
        var sent = 0;
        var logEnd = 0L;
        var committed = 0L;
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while ((ticks.Count < Arrivals.Length || committed < logEnd) && await timer.WaitForNextTickAsync())
        {
            var arrived = Arrivals.ElementAtOrDefault(ticks.Count);
            var stored = await Task.WhenAll(Enumerable.Range(sent, arrived).Select(order => shop.SendAsync(new("orders", null, order))));
            sent += arrived;
            if (stored is [.., var last]) logEnd = last.Offset + 1;

            // A consumer pulls, so the broker never gives the back end more than the back end asks for.
            var before = processed.Count;
            while (processed.Count - before < Math.Min(CapacityPerTick, logEnd - committed) && await orders.MoveNextAsync())
                processed.Add(orders.Current.Value);
            await backEnd.CommitAsync();

            committed = (await client.Admin.ListGroupOffsetsAsync("back end")).Values.Sum();
            ticks.Add((arrived, processed.Count - before, logEnd - committed));
        }

        Console.WriteLine($"  arrived  {string.Concat(ticks.Select(tick => $"{tick.Arrived,4}"))}");
        Console.WriteLine($"  processed{string.Concat(ticks.Select(tick => $"{tick.Processed,4}"))}");
        Console.WriteLine($"  waiting  {string.Concat(ticks.Select(tick => $"{tick.Waiting,4}"))}");
        var inOrder = processed.Where((order, place) => order == place).Count();
        Console.WriteLine($"  the back end processed {inOrder} of {sent} orders in order");
    }
}
