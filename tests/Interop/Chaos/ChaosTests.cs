using System.Diagnostics;
using System.Globalization;
using ActorBroker.Tests.Interop.Clients;
using ActorBroker.Tests.Interop.Processes;
using ActorBroker.Tests.Support.Checker;
using Xunit.Abstractions;

namespace ActorBroker.Tests.Interop.Chaos;

/// <summary>
/// Injects faults into a cluster of three brokers, while idempotent producers write with acks=all, groups read, workers share the records,
/// a bank uses transactions, reminders wait in the broker, AMQP clients use queues, and schemas are registered. No acknowledged record may
/// be lost, duplicated or reordered, and all replicas must be in sync at the end.
/// </summary>
/// <remarks>
/// It injects each kind of fault once. <c>ACTORBROKER_CHAOS_SECONDS</c>: it continues for at least this time;
/// <c>ACTORBROKER_CHAOS_SEED</c>: order and details of the faults; <c>ACTORBROKER_CHAOS_FAULTS</c>: only these kinds;
/// <c>ACTORBROKER_CHAOS_NETWORK</c>: see <see cref="ChaosCluster"/>;
/// <c>ACTORBROKER_CHAOS_LOGS</c>: a folder for logs and segments of the brokers and the events of the clients.
/// </remarks>
[Collection(Alone.Name)]
public sealed class ChaosTests(ITestOutputHelper output)
{
    private const string Topic = "chaos";
    private const int Partitions = 6;
    private static readonly TimeSpan _healing = TimeSpan.FromSeconds(90);

    private static readonly Fault[] _kinds = Environment.GetEnvironmentVariable("ACTORBROKER_CHAOS_FAULTS") is { } names
        ? [.. names.Split(',').Select(Enum.Parse<Fault>)]
        : Enum.GetValues<Fault>();

    internal static int Seed { get; } = Setting("SEED", 1);

    internal static TimeSpan Duration { get; } = TimeSpan.FromSeconds(Setting("SECONDS", 0));

    [SkippableFact]
    public async Task No_acknowledged_record_is_lost_duplicated_or_reordered()
    {
        ExternalClient.Confluent.OrSkip();
        ExternalClient.KafkaJs.OrSkip();
        output.WriteLine($"Seed {Seed}");
        using var folder = new TempFolder();
        await using var cluster = await ChaosCluster.StartAsync(folder, [.. Workers.Settings, .. FaultInjector.Settings]);
        try
        {
            await RunAsync(cluster);
        }
        catch
        {
            foreach (var node in cluster.Nodes) output.WriteLine($"--- broker {node.Id}\n{LastLines(node.Process.AllLogs)}");
            throw;
        }
        finally
        {
            ChaosArtifacts.Save(cluster, Topic);
        }
    }

    private async Task RunAsync(ChaosCluster cluster)
    {
        await HistoryClient.CreateTopicAsync(cluster.Bootstrap, Topic, Partitions);
        await cluster.HealAsync(_healing);
        var outages = new Outages(Partitions);
        await using var observer = new Observer(Topic, cluster.Nodes.ToDictionary(node => node.Id, node => node.Address));
        await using var load = Load.Start(cluster, Topic, Partitions, perSecond: 50, usesGateway: true);
        await using var artifacts = new ChaosArtifacts(load);
        var bank = await Bank.OpenAsync(cluster.Bootstrap);
        var workers = new Workers(cluster.Bootstrap, Topic);
        var reminders = await Reminders.StartAsync(cluster.Bootstrap);
        await using var parcels = await Parcels.StartAsync([.. cluster.Nodes.Select(node => node.AmqpAddress)]);
        await using var registrations = new Registrations(cluster.Nodes.Select(node => node.RegistryAddress));

        var injector = new FaultInjector(cluster, load, Topic, outages, output.WriteLine);
        var running = Stopwatch.StartNew();
        var injected = 0;
        foreach (var planned in FaultPlan.Of(Seed).Where(planned => _kinds.Contains(planned.Fault)))
        {
            await injector.InjectAsync(planned);
            if (++injected >= _kinds.Length && running.Elapsed > Duration) break;
        }

        var failed = await load.EndAsync();
        var end = await cluster.HealAsync(_healing);
        output.WriteLine($"{await bank.AuditAsync()} transfers are committed.");
        output.WriteLine($"{await reminders.CheckAsync()} delayed records were delivered.");
        output.WriteLine($"{await parcels.CheckAsync()} confirmed AMQP messages were delivered.");
        output.WriteLine($"{await registrations.CheckAsync()} schemas were registered.");
        var deliveries = await workers.EndAsync(
            [.. load.Producers.SelectMany(producer => producer.Events).Where(e => e.Event == "acked").Select(e => e.Value!)]);
        output.WriteLine($"{deliveries.Count} deliveries to the share group");
        await observer.DisposeAsync();
        foreach (var node in cluster.Nodes) Assert.Equal(0, await node.Process.StopAsync());
        var history = RecordedHistory.Of(Topic, load, observer, end, cluster);
        output.WriteLine($"Share consumers that librdkafka could not destroy: {workers.StuckClients}");
        Check(history with { Deliveries = [.. deliveries], Shared = [new(Workers.Group, Topic, [])] }, load, outages);
        Assert.True(failed.Count == 0, string.Join('\n', failed)); // After the other checks, which say more about the cause.
    }

    private void Check(History history, Load load, Outages outages)
    {
        output.WriteLine(
            $"{history.Produced.Length} sent, {history.Produced.Count(p => p.Acknowledged is not null)} acknowledged, "
            + $"{history.Consumed.Length} consumed, {history.Commits.Length} committed or fetched offsets, "
            + $"{history.Ends.Length} high watermarks, {history.Leaders.Count} leaders.");
        output.WriteLine(outages.Report(
            [.. load.Producers.SelectMany(p => p.Events)], [.. load.Groups.Values.First().SelectMany(m => m.Events)]));
        var anomalies = HistoryChecker.Check(history);
        Assert.True(anomalies.IsEmpty, $"{anomalies.Length} anomalies:\n{string.Join('\n', anomalies.Take(20))}");
        Assert.NotEmpty(history.Produced.Where(p => p.Acknowledged is not null));
        Assert.All(history.Logs, log => Assert.Equal(0, log.Start.Value)); // The checker takes records before the start as deleted.
        Assert.NotEmpty(history.Ends);
        Assert.NotEmpty(history.Commits);
    }

    private static string LastLines(string log) => string.Join('\n', log.Split('\n').TakeLast(60));

    private static int Setting(string name, int otherwise) =>
        Environment.GetEnvironmentVariable($"ACTORBROKER_CHAOS_{name}") is { } value
            ? int.Parse(value, CultureInfo.InvariantCulture)
            : otherwise;
}

/// <summary>Tests that run alone, because they start several busy brokers.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class Alone
{
    public const string Name = "alone";
}
