using System.Diagnostics;
using System.Globalization;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Benchmarks.Cluster;
using ActorBroker.Tests.Benchmarks.Harness;
using ActorBroker.Tests.Benchmarks.Sockets;

namespace ActorBroker.Tests.Benchmarks.Web;

/// <summary>How long the dashboard needs for the tasks that concern all topics of a broker with 10,000 of them.</summary>
internal static class ManyTopics
{
    private const int Topics = 10_000;
    private const int TopicsPerRequest = 500;
    private const int SearchedTopics = 500;

    public static async Task RunAsync(TextWriter output, int rounds)
    {
        var port = Ports.Free(1);
        using var broker = ServerProcess.WithDashboard(port);
        string[] names = [.. Enumerable.Range(0, Topics).Select(i => $"topic-{i}")];
        using (var socket = new FrameSocket(broker.Port)) Fill(socket, names);
        using var browser = new Browser(port);
        await browser.WaitAsync();

        output.WriteLine($"the dashboard of a broker with {Topics} topics, all of which have records");
        await MeasureAsync("the first screen", browser.OpenAsync);
        await MeasureAsync("the dead letters", () => browser.QueryAsync("dlq", "summary"));
        await MeasureAsync("the start of a search of all topics", () => browser.GetAsync("topics-to-search"));
        await MeasureAsync($"searching {SearchedTopics} of them", async () =>
        {
            foreach (var name in names.Take(SearchedTopics))
                if (await browser.GetAsync($"search?topic={name}&text=missing") is var events
                    && !events.Contains("\"complete\"", StringComparison.Ordinal))
                    throw new InvalidOperationException($"the search ended with {events}");
        });

        async Task MeasureAsync(string what, Func<Task> task)
        {
            var seconds = new double[rounds];
            for (var i = 0; i < rounds; i++)
            {
                var started = Stopwatch.GetTimestamp();
                await task();
                seconds[i] = Stopwatch.GetElapsedTime(started).TotalSeconds;
            }
            output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"  {what}: {new Spread(seconds)} s"));
        }
    }

    private static void Fill(FrameSocket socket, string[] names)
    {
        foreach (var chunk in names.Chunk(TopicsPerRequest))
        {
            var request = new CreateTopicsRequest(
                [.. chunk.Select(name => new CreateTopicsRequest.Topic { Name = name, NumPartitions = 1, ReplicationFactor = 1 })]);
            foreach (var failed in KafkaFrames.Ask(socket, request, version: 4).Topics.Where(topic => topic.ErrorCode != ErrorCode.None))
                throw new InvalidOperationException($"{failed.Name}: {failed.ErrorCode}");
        }
        foreach (var name in names.Concat(names))
        {
            socket.Send(KafkaFrames.Produce(name, 0, batchBytes: 1_000));
            ProduceAgainstSocketToFile.Check(socket.Receive());
        }
    }
}
