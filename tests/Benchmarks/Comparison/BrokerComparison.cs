using System.CommandLine;
using ActorBroker.Tests.Benchmarks.Clients;
using ActorBroker.Tests.Benchmarks.Sockets;

namespace ActorBroker.Tests.Benchmarks.Comparison;

/// <summary>Runs the same workloads with stock clients against any Kafka and AMQP brokers, and prints the README's table.</summary>
internal static class BrokerComparison
{
    private const int RecordBytes = 1000;

    /// <summary>Queues are slower than topics, so the AMQP workload is this many times smaller.</summary>
    private const int AmqpDivisor = 5;

    public static Task<int> RunAsync(string[] args)
    {
        var rounds =
            new Option<uint>("--rounds") { Description = "Measured rounds, after one warm-up round", DefaultValueFactory = _ => 5 };
        var records = new Option<int>("--records") { Description = "Records per throughput test", DefaultValueFactory = _ => 500_000 };
        var brokers = new Argument<string[]>("brokers")
        {
            Description = "NAME=HOST:PORT for Kafka, or NAME=amqp://USER:PASSWORD@HOST:PORT. Default: a temporary ActorBroker",
        };
        var command = new RootCommand("Compare brokers") { rounds, records, brokers };
        command.SetAction(async parsed =>
        {
            var pairs = Array.ConvertAll(parsed.GetValue(brokers) ?? [], broker => broker.Split('=', 2));
            if (pairs.Any(pair => pair.Length != 2) || parsed.GetValue(rounds) == 0 || parsed.GetValue(records) < AmqpDivisor)
            {
                Console.Error.WriteLine($"Expected each broker as NAME=ADDRESS, at least one round, and at least {AmqpDivisor} records.");
                return 2;
            }
            await CompareAsync([.. pairs.Select(pair => (pair[0], pair[1]))], parsed.GetValue(rounds), parsed.GetValue(records));
            return 0;
        });
        return command.Parse(args).InvokeAsync();
    }

    private static async Task CompareAsync(List<(string Name, string Address)> brokers, uint rounds, int records)
    {
        using var temporary = brokers.Count == 0 ? StartTemporary(brokers) : null;
        var table = new ComparisonTable();
        // The brokers take turns in each round, so that a busy period of the machine affects them alike.
        for (var round = 0; round <= rounds; round++)
            foreach (var (name, address) in brokers)
            {
                var isAmqp = address.Contains("://", StringComparison.Ordinal);
                await foreach (var (workload, value) in isAmqp ? AmqpAsync(new(address), records) : KafkaAsync(address, records))
                {
                    Console.Error.WriteLine($"{(round == 0 ? "Warm-up" : $"Round {round}")}, {name}: {workload}: {value:N2}");
                    if (round > 0) table.Add(workload, name, value);
                }
            }
        table.Write(Console.Out);
    }

    private static ServerProcess StartTemporary(List<(string Name, string Address)> brokers)
    {
        var port = Ports.Free(2);
        brokers.Add(("ActorBroker", $"127.0.0.1:{port}"));
        brokers.Add(("ActorBroker", $"amqp://127.0.0.1:{port + 1}"));
        return ServerProcess.Broker($"listeners=PLAINTEXT://127.0.0.1:{port},AMQP://127.0.0.1:{port + 1}");
    }

    private static async IAsyncEnumerable<(string Workload, double Value)> KafkaAsync(string address, int records)
    {
        var workloads = new KafkaWorkloads(address, RecordBytes);
        var latency = await workloads.LatencyAsync(Math.Min(records, 5000));
        var transactions = await workloads.TransactionRateAsync(Math.Max(records / 500, 1));
        var (produced, consumed) = await workloads.ThroughputAsync(records);
        yield return ("Produce, records/s", produced);
        yield return ("Consume, records/s", consumed);
        yield return ("Transactions of 10 records, per second", transactions);
        yield return ("End-to-end latency at 1,000 records/s: p50, ms", latency.At(0.5) / 1000);
        yield return ("End-to-end latency at 1,000 records/s: p99, ms", latency.At(0.99) / 1000);
    }

    private static async IAsyncEnumerable<(string Workload, double Value)> AmqpAsync(Uri address, int records)
    {
        var latency = await AgainstRabbit.LatencyAsync(address);
        var (rate, _) = await AgainstRabbit.RateAsync(address, RecordBytes, records / AmqpDivisor);
        yield return ("AMQP quorum queue: confirmed and consumed, messages/s", rate);
        yield return ("AMQP latency at 1,000 messages/s: p50, ms", latency.At(0.5) / 1000);
        yield return ("AMQP latency at 1,000 messages/s: p99, ms", latency.At(0.99) / 1000);
    }
}
