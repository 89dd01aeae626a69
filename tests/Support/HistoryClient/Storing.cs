using ActorBroker.Client;

namespace ActorBroker.Tests.Support.HistoryClient;

/// <summary>Sends each line of the input through a local store, and prints <c>stored</c> or the error. At the end of the input, it waits
/// until the records are forwarded.</summary>
internal static class Storing
{
    public static async Task RunAsync(Dictionary<string, string> options)
    {
        await using var client = await ActorBrokerClient.ConnectAsync(options["bootstrap"], new()
        {
            ["store.dir"] = options["directory"],
            ["store.max.bytes"] = "1048576", // Segments of 128 KiB.
        });
        var store = LocalStore.Get(client);
        var producer = store.CreateProducer<string>();
        while (Console.ReadLine() is { } line)
        {
            try
            {
                await producer.SendAsync(new(options["topic"], "key", line));
                Console.WriteLine("stored");
            }
            catch (IOException e)
            {
                Console.WriteLine(e.Message);
            }
        }
        await store.FlushAsync();
    }
}
