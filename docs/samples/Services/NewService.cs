using ActorBroker.Client;

namespace Services;

/// <summary>A new service reads a topic that others use. Each group gets all records, so no other service must change.</summary>
internal static class NewService
{
    public static async Task RunAsync(ActorBrokerClient client)
    {
        var visits = client.CreateProducer<Visit>();

        await using var statistics = client.CreateConsumer<Visit>("statistics");
        statistics.Subscribe("visits");
        await using var live = statistics.ReadAsync().GetAsyncEnumerator();
        await visits.SendAsync(new("visits", null, new("/apples")));
        await PrintNextAsync("statistics", live);

        // A new group starts at the oldest record, so it also gets the visit that is older than the group.
        await using var fraud = client.CreateConsumer<Visit>("fraud detection");
        fraud.Subscribe("visits");
        await using var late = fraud.ReadAsync().GetAsyncEnumerator();
        await PrintNextAsync("fraud detection", late);

        await visits.SendAsync(new("visits", null, new("/pears")));
        await PrintNextAsync("statistics", live);
        await PrintNextAsync("fraud detection", late);
    }

    private static async Task PrintNextAsync(string service, IAsyncEnumerator<Record<Visit>> records)
    {
        if (await records.MoveNextAsync()) Console.WriteLine($"  {service} read {records.Current.Value!.Page}");
    }

    private sealed record Visit(string Page);
}
