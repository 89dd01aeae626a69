using System.Diagnostics;
using System.Globalization;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Benchmarks.Cluster;

/// <summary>How long brokers take to create, write, restart, fail over and delete very many partitions.</summary>
internal sealed class ManyPartitions(LocalCluster cluster, KafkaClient client, TextWriter output)
{
    private const int PartitionsPerTopic = 1_000;
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);

    /// <param name="output">Receives a line for each step.</param>
    /// <param name="brokers">With more than one, each partition has three replicas at most, and the last broker is killed.</param>
    /// <param name="partitions">Rounded up to whole topics of 1,000.</param>
    public static async Task RunAsync(TextWriter output, int brokers, int partitions)
    {
        var replicas = Math.Min(brokers, 3);
        await using var cluster = await LocalCluster.StartAsync(brokers, $"default.replication.factor={replicas}");
        await using var client = new KafkaClient(new ClientOptions(cluster.Addresses) { RequestTimeout = Limit, RetryTimeout = Limit });
        var run = new ManyPartitions(cluster, client, output);
        string[] topics = [.. Enumerable.Range(0, (partitions + PartitionsPerTopic - 1) / PartitionsPerTopic).Select(n => $"many-{n}")];
        output.WriteLine($"{brokers} brokers, {topics.Length * PartitionsPerTopic} partitions, {replicas} replicas each");
        await run.TimeAsync("create", () => run.CreateAsync(topics, (short)replicas));
        await run.TimeAsync("one record to each", () => run.ProduceAsync(topics));
        if (brokers > 1) await run.TimeAsync("fail over after kill -9", () => run.FailOverAsync(brokers, topics.Length));
        await run.TimeAsync("restart after kill -9", () => run.RestartAsync(brokers, topics.Length));
        await run.TimeAsync("restart in order", () => run.RestartAsync(brokers, topics.Length));
        await run.TimeAsync("delete", () => run.DeleteAsync(topics));
        await run.TimeAsync("stop", cluster.StopAsync);
    }

    private async Task TimeAsync(string what, Func<Task> step)
    {
        var began = Stopwatch.GetTimestamp();
        await step();
        output.WriteLine(string.Create(
            CultureInfo.InvariantCulture, $"  {what,-24} {Stopwatch.GetElapsedTime(began).TotalSeconds,7:0.0} s   {cluster.Usage()}"));
    }

    private async Task CreateAsync(string[] topics, short replicas)
    {
        var admin = new TopicAdmin(client);
        foreach (var topic in topics)
            await admin.CreateAsync(
                new CreateTopicsRequest.Topic { Name = topic, NumPartitions = PartitionsPerTopic, ReplicationFactor = replicas },
                CancellationToken.None);
        await UntilLedAsync(topics.Length, _ => true);
    }

    private async Task ProduceAsync(string[] topics)
    {
        await using var producer = new RecordProducer(client, new ProducerOptions());
        foreach (var topic in topics)
            for (var partition = 0; partition < PartitionsPerTopic; partition++)
                await producer.SendAsync(new ProducerRecord(topic, Key: null, new byte[100], partition), CancellationToken.None);
        await producer.FlushAsync(CancellationToken.None);
    }

    private async Task FailOverAsync(int victim, int topics)
    {
        cluster.Kill(victim);
        await UntilLedAsync(topics, leader => leader != victim);
    }

    private async Task RestartAsync(int broker, int topics)
    {
        await cluster.RestartAsync(broker);
        await UntilLedAsync(topics, _ => true);
    }

    private async Task DeleteAsync(string[] topics)
    {
        var admin = new TopicAdmin(client);
        foreach (var topic in topics) await admin.DeleteAsync(topic, CancellationToken.None);
    }

    /// <summary>Waits until every partition has a leader that counts.</summary>
    private async Task UntilLedAsync(int topics, Predicate<int> counts)
    {
        using var limit = new CancellationTokenSource(Limit);
        using var pause = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        do
        {
            var metadata = await Retry.RunAsync(client.Options, token => client.RefreshAsync(null, token), limit.Token);
            var all = metadata.Response.Topics;
            if (all.Length >= topics && all.All(topic => topic.Partitions.All(p => !p.LeaderId.IsNone && counts(p.LeaderId.Value)))) return;
        }
        while (await pause.WaitForNextTickAsync(limit.Token));
    }
}
