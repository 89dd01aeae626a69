using ActorBroker.Tests.Benchmarks.Bare;
using ActorBroker.Tests.Benchmarks.Clients;
using ActorBroker.Tests.Benchmarks.Cluster;
using ActorBroker.Tests.Benchmarks.Comparison;
using ActorBroker.Tests.Benchmarks.Disks;
using ActorBroker.Tests.Benchmarks.Groups;
using ActorBroker.Tests.Benchmarks.Harness;
using ActorBroker.Tests.Benchmarks.Local;
using ActorBroker.Tests.Benchmarks.Mirrors;
using ActorBroker.Tests.Benchmarks.Persistence;
using ActorBroker.Tests.Benchmarks.Scaling;
using ActorBroker.Tests.Benchmarks.Sockets;
using ActorBroker.Tests.Benchmarks.Streams;
using ActorBroker.Tests.Benchmarks.Web;

// dotnet run -c Release --project tests/Benchmarks -- followed by one of these lines:
//   [--rounds N] [NAME...]       the names are in the table below; the default is all of them
//   compare [--rounds N] [--records N] [NAME=ADDRESS...]
//   failover [--kills N]
//   partitions BROKERS PARTITIONS
//   rebalances [MEMBERS PARTITIONS]
//   delayed [RECORDS]
//   persistence [EVENTS]
//   migration [EVENTS] [--export]
//   streams [RECORDS KEYS]       0 skips the count or the takeover
//   amqp [ROUNDS MESSAGES]
//   amqp-declare [DURABLE_QUEUES]
//   mirror KAFKA_HOME ADDRESS [PAIRS]
//   neighbours
//   cold-read [PAIRS]
//   scrub [PAIRS]
//   scaling [--up-to N] [SWEEP...]
// ACTORBROKER_SERVER names another executable of the broker.
if (args is ["bare", var mode, var folder])
{
    BareServer.Run(mode, folder);
    return 0;
}

if (args is ["compare", .. var compared]) return await BrokerComparison.RunAsync(compared);

if (args is ["failover", .. var options])
{
    await Failover.RunAsync(Console.Out, options is ["--kills", var kills] ? int.Parse(kills) : 20);
    return 0;
}

if (args is ["partitions", var brokers, var partitions])
{
    await ManyPartitions.RunAsync(Console.Out, int.Parse(brokers), int.Parse(partitions));
    return 0;
}

if (args is ["rebalances", .. var sizes])
{
    (int, int)[] all = [(10, 100), (10, 10_000), (100, 1000), (1000, 100), (1000, 10_000)];
    await Rebalances.RunAsync(Console.Out, sizes is [var members, var count] ? [(int.Parse(members), int.Parse(count))] : all);
    return 0;
}

if (args is ["persistence", .. var stored])
{
    await Journals.RunAsync(Console.Out, stored is [var events] ? int.Parse(events) : 10_000_000);
    return 0;
}

if (args is ["migration", .. var migrated])
{
    var events = migrated.Except(["--export"]).SingleOrDefault() is { } size ? int.Parse(size) : 1_000_000;
    await Migrations.RunAsync(Console.Out, events, exports: migrated.Contains("--export"));
    return 0;
}

if (args is ["streams", .. var amounts])
{
    var (records, keys) = amounts is [var first, var second] ? (int.Parse(first), int.Parse(second)) : (2_000_000, 1_000_000);
    await AgainstStreamiz.RunAsync(Console.Out, records, keys);
    return 0;
}

if (args is ["amqp-declare", .. var declared])
{
    await DeclarationsAgainstRabbit.RunAsync(Console.Out, durableQueues: declared is [var queues] ? int.Parse(queues) : 5000);
    return 0;
}

if (args is ["amqp", .. var load])
{
    var (times, messages) = load is [var first, var second] ? (int.Parse(first), int.Parse(second)) : (3, 200_000);
    await AgainstRabbit.RunAsync(Console.Out, times, messages);
    return 0;
}

if (args is ["cold-read" or "scrub", .. var repeats])
{
    var times = repeats is [var first] ? int.Parse(first) : 3;
    await (args[0] == "scrub" ? ColdData.ScrubAsync(Console.Out, times) : ColdData.ReadAsync(Console.Out, times));
    return 0;
}

if (args is ["mirror", var kafkaHome, var source, .. var copies])
{
    await AgainstMirrorMaker.RunAsync(Console.Out, kafkaHome, source, rounds: copies is [var first] ? int.Parse(first) : 5);
    return 0;
}

if (args is ["neighbours"])
{
    await Neighbours.RunAsync(Console.Out);
    return 0;
}

if (args is ["delayed", .. var delayed])
{
    await DelayedRecords.RunAsync(Console.Out, delayed is [var records] ? int.Parse(records) : 1_000_000);
    return 0;
}

if (args is ["scaling", .. var sweeps])
{
    return await (sweeps is ["--up-to", var largest, .. var chosen]
        ? Sweep.RunAsync(Console.Out, chosen, int.Parse(largest))
        : Sweep.RunAsync(Console.Out, sweeps, int.MaxValue));
}

var rounds = args is ["--rounds", var number, ..] ? int.Parse(number) : 5;
var pairs = new Pairs(Console.Out, rounds);
var benchmarks = new (string Name, Func<Task> Run)[]
{
    ("startup", () => Startup.RunAsync(Console.Out)),
    ("assignors", () =>
    {
        Assignors.Run(Console.Out);
        return Task.CompletedTask;
    }),
    ("journal", () => JournalAppendAgainstWrite.RunAsync(pairs)),
    ("produce", () => ProduceAgainstSocketToFile.RunAsync(pairs)),
    ("acls", () => ProduceAgainstSocketToFile.AclsAsync(pairs)),
    ("validation", () => SchemaCosts.ValidationAsync(pairs)),
    ("registry-startup", () => SchemaCosts.StartupAsync(Console.Out, rounds)),
    ("fetch", () => FetchAgainstSendfile.RunAsync(pairs)),
    ("latency", () => Latency.RunAsync(Console.Out)),
    ("clients", () => Producers.RunAsync(Console.Out, rounds)),
    ("gateway", () => ThroughGateway.RunAsync(Console.Out, rounds)),
    ("transactions", () => Transactions.RunAsync(pairs)),
    ("tls", () => Tls.RunAsync(pairs)),
    ("consumers", () => Consumers.RunAsync(pairs)),
    ("shares", () => ShareConsumers.RunAsync(pairs)),
    ("exchanges", () => Exchanges.RunAsync(Console.Out, rounds)),
    ("commits", () => Commits.RunAsync(pairs)),
    ("replication", () => Replication.RunAsync(pairs, Console.Out, rounds)),
    ("backups", () => BackupCosts.RunAsync(Console.Out, rounds)),
    ("search", () => Searches.RunAsync(Console.Out, rounds)),
    ("many-topics", () => ManyTopics.RunAsync(Console.Out, rounds)),
    ("dashboards", () => Dashboards.RunAsync(Console.Out, rounds)),
};

string[] wanted = [.. args.SkipWhile((word, n) => word == "--rounds" || (n > 0 && args[n - 1] == "--rounds"))];
var unknown = wanted.Except(benchmarks.Select(benchmark => benchmark.Name)).ToArray();
if (unknown.Length > 0)
{
    Console.Error.WriteLine(
        $"unknown: {string.Join(' ', unknown)}; there are: {string.Join(' ', benchmarks.Select(benchmark => benchmark.Name))}");
    return 2;
}

Console.WriteLine($"{Environment.ProcessorCount} processors, {rounds} rounds of each pair in turn; median (lowest .. highest)");
foreach (var (name, run) in benchmarks)
    if (wanted.Length == 0 || wanted.Contains(name)) await run();
return 0;
