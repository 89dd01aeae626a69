using ActorBroker.Client;

namespace ActorBroker.Tests.Broker.Client.Samples;

/// <summary>A new service reads a topic that others use. Each group gets all records, so neither the producer nor the other services change.</summary>
public sealed class NewService : Sample
{
    [Fact]
    public async Task A_new_group_gets_all_records_and_does_not_affect_the_others()
    {
        var visits = Client.CreateProducer<Visit>();
        async Task VisitAsync(string page) => await visits.SendAsync(new("visits", null, new(page)), Limit);

        await using var statistics = Client.CreateConsumer<Visit>("statistics");
        statistics.Subscribe("visits");
        await using var live = statistics.ReadAsync(Limit).GetAsyncEnumerator(Limit);
        await VisitAsync("/apples");
        Assert.Equal("/apples", await NextAsync(live));

        await using var fraud = Client.CreateConsumer<Visit>("fraud detection");
        fraud.Subscribe("visits");
        await using var late = fraud.ReadAsync(Limit).GetAsyncEnumerator(Limit);
        Assert.Equal("/apples", await NextAsync(late)); // Older than the group.

        await VisitAsync("/pears");
        Assert.Equal("/pears", await NextAsync(live));
        Assert.Equal("/pears", await NextAsync(late));
    }

    private static async Task<string> NextAsync(IAsyncEnumerator<Record<Visit>> records)
    {
        Assert.True(await records.MoveNextAsync());
        return records.Current.Value!.Page;
    }

    private sealed record Visit(string Page);
}
