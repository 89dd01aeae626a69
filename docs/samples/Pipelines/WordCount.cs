using ActorBroker.Client;
using ActorBroker.Streams;
using Akka.Actor;

namespace Pipelines;

/// <summary>Counts words and answers queries. A second instance starts without files, and continues the counts.</summary>
internal static class WordCount
{
    public static async Task RunAsync(ActorSystem system, string folder)
    {
        var client = ActorBrokerClient.Get(system);
        await client.Admin.CreateTopicAsync("lines", new() { Partitions = 2 });

        var topology = new Topology("word-count");
        var counts = topology.Stream<string>("lines")
            .Repartition("words", line => line.Value!.Split(' ').Select(word => ((RecordKey)word, word)))
            .Count("word-counts");

        await CountAsync("first", "to be or not to be", "that is the question");
        await CountAsync("second", "to sleep perchance to dream");

        async Task CountAsync(string instance, params string[] lines)
        {
            await using var running = await topology.StartAsync(system, new(Path.Combine(folder, instance)));
            foreach (var line in lines) await client.CreateProducer<string>().SendAsync(new("lines", null, line));

            // A query sees committed counts, so the sample first waits until the topic has a new count for each word.
            await using var updates = client.CreateConsumer<long>("readers");
            updates.Subscribe(counts.Topic);
            await updates.ReadAsync().Take(lines.Sum(line => line.Split(' ').Length)).LastAsync();
            await updates.CommitAsync();

            string[] words = ["to", "be", "dream"];
            var answers = await Task.WhenAll(words.Select(async word => $"{word} {await running.AskAsync(counts, word)}"));
            Console.WriteLine($"  the {instance} instance reports: {string.Join(", ", answers)}");
        }
    }
}
