using ActorBroker;
using Actors;

await RunAsync("Ask a topic to store an order", AskToStore.RunAsync);
await RunAsync("An import with back pressure", Import.RunAsync);
await RunAsync("One worker for each order", OneWorkerPerOrder.RunAsync);
await RunAsync("A registration and its mail", Registration.RunAsync);

// Each case gets an empty broker in this process.
static async Task RunAsync(string title, Func<EmbeddedBroker, Task> run)
{
    Console.WriteLine(title);
    await using var broker = await EmbeddedBroker.StartAsync();
    await run(broker);
}
