using ActorBroker;
using ActorBroker.Client;
using Pipelines;

var files = Directory.CreateTempSubdirectory("actorbroker-");
try
{
    Console.WriteLine("A JSON log in seven steps");
    await JsonLog.RunAsync(files.FullName);
    await RunAsync("Calls in a chain, and through the broker", Chain.RunAsync);
    await RunAsync("A burst of ten times the capacity", Burst.RunAsync);
    await RunAsync("An outbox", client => Outbox.RunAsync(client, files.FullName));
}
finally
{
    files.Delete(recursive: true);
}

// Each case gets an empty broker in this process. For a real broker, pass its address to ConnectAsync.
static async Task RunAsync(string title, Func<ActorBrokerClient, Task> run)
{
    Console.WriteLine(title);
    await using var broker = await EmbeddedBroker.StartAsync();
    await using var client = await ActorBrokerClient.ConnectAsync(broker.Gateway);
    await run(client);
}
