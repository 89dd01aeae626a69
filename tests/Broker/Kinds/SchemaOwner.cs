using ActorBroker.Tests.Broker.Registry;

namespace ActorBroker.Tests.Broker.Kinds;

/// <summary>The schema registry, with one subject for each value.</summary>
internal sealed class SchemaOwner(KindsBroker broker) : TopicOwner(broker)
{
    public override string Topic => "_schemas";

    public override Task CreateAsync() => AddStateAsync();

    public override async Task AddStateAsync()
    {
        using var rest = new RestClient(Broker.Broker);
        var subject = NextValue();
        Assert.Equal(Written.Count, await rest.RegisterAsync(subject, SchemaOf(Written.Count)));
    }

    public override async Task VerifyAsync()
    {
        using var rest = new RestClient(Broker.Broker);
        foreach (var (index, subject) in Written.Index())
            await rest.ExpectAsync(SchemaOf(index + 1), $"GET subjects/{subject}/versions/1/schema");
    }

    private static string SchemaOf(int id) => RestClient.Record($"R{id}");
}
