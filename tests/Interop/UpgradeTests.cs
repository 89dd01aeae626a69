using ActorBroker.Core.Metadata;
using ActorBroker.Tests.Interop.Chaos;
using ActorBroker.Tests.Interop.Clients;
using ActorBroker.Tests.Interop.Processes;
using ActorBroker.Tests.Support.Checker;
using Xunit.Abstractions;

namespace ActorBroker.Tests.Interop;

/// <summary>Upgrades from the executable, the configuration and the data of an earlier release, by the commands of
/// docs/how-to/upgrading.md.</summary>
/// <remarks>The tests start from the last release, and from the oldest one that supports a rolling upgrade.</remarks>
[Collection(Alone.Name)]
public sealed class UpgradeTests(ITestOutputHelper output)
{
    private const string Topic = "chaos";
    private const int Partitions = 6;
    private static readonly TimeSpan _healing = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan _retryInterval = TimeSpan.FromSeconds(1);
    private static readonly short _level = (short)MetadataVersions.Supported.Max;

    [SkippableTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_cluster_is_upgraded_under_load_and_loses_no_record(bool fromOldest)
    {
        ExternalClient.Confluent.OrSkip();
        ExternalClient.KafkaJs.OrSkip();
        var release = await ReleaseAsync(fromOldest);
        using var folder = new TempFolder();
        await using var cluster = await ChaosCluster.StartAsync(release, folder, Workers.Settings);
        try
        {
            await UnderLoadAsync(cluster, load => UpgradeAsync(cluster, load, Path.Combine(release, "actorbroker")));
        }
        catch
        {
            foreach (var node in cluster.Nodes) output.WriteLine(
                $"--- broker {node.Id}\n{string.Join('\n', node.Process.AllLogs.Split('\n').TakeLast(80))}");
            throw;
        }
    }

    /// <summary>The last file is that of Kafka's quickstart.</summary>
    [Theory]
    [InlineData("", false)]
    [InlineData("", true)]
    [InlineData("process.roles=broker,controller\nnode.id=1\ncontroller.quorum.voters=1@localhost:PORT\n", true)]
    public async Task A_single_broker_can_go_back_to_the_last_release_until_its_upgrade_is_finalized(string properties, bool fromOldest)
    {
        var old = Path.Combine(await ReleaseAsync(fromOldest), "actorbroker");
        using var folder = new TempFolder();
        await File.WriteAllTextAsync(folder["server.properties"], properties.Replace("PORT", $"{Ports.Free()}", StringComparison.Ordinal));
        await using var broker = await BrokerProcess.StartAsync(
            folder["data"], $"127.0.0.1:{Ports.Free()}", folder["server.properties"], [], executable: old);
        await ChildProcess.RunAsync(Repository.Broker, ["topics", "create", "t", "-b", broker.Bootstrap]);
        foreach (var (record, next) in new[] { ("a", null), ("b", old), ("c", null) })
        {
            await ChildProcess.RunAsync(Repository.Broker, ["produce", "t", "-b", broker.Bootstrap], [record]);
            if (next is null) await RestartAsync(broker, next);
            else await RunSectionAsync("## Roll back", broker, next, id: null, broker.Bootstrap);
        }
        await FinalizeAsync(broker.Bootstrap);
        await AssertCannotStartAsync(broker, old);
        Assert.Equal(
            ["a", "b", "c"],
            await ChildProcess.RunAsync(
                Repository.Broker, ["consume", "t", "--from-beginning", "--max-messages", "3", "-b", broker.Bootstrap]));
    }

    private async Task UpgradeAsync(ChaosCluster cluster, Load load, string old)
    {
        // The controller comes last, so two new brokers register with an old controller. Then all go back, which an operator may do.
        int[] order = [.. cluster.Ids.OrderBy(id => id == cluster.Controller())];
        foreach (var id in order) await ReplaceAsync(id, null);
        foreach (var id in order) await ReplaceAsync(id, old);
        foreach (var id in order[..2]) await ReplaceAsync(id, null);
        var (code, text) = await RunAsync("actorbroker cluster upgrade -b $B", cluster[order[0]].Address.ToString());
        Assert.True(code == 1 && text.Contains($"broker {order[2]} supports 7", StringComparison.Ordinal), text);
        await ReplaceAsync(order[2], null);

        // A conversion that wrote a wrong file would otherwise go unnoticed, because both releases repair it.
        Assert.DoesNotContain(
            cluster.Nodes.SelectMany(node => node.Process.AllLogs.Split('\n')),
            line => line.Contains("corrupt", StringComparison.Ordinal) || line.Contains("rebuilding", StringComparison.Ordinal));

        await FinalizeAsync(cluster.Bootstrap);
        await load.UntilWrittenAsync();
        await AssertCannotStartAsync(cluster[order[0]].Process, old);
        await cluster.HealAsync(_healing);
        await load.UntilWrittenAsync();

        async Task ReplaceAsync(int id, string? executable)
        {
            output.WriteLine(
                $"{DateTime.UtcNow:T}: broker {id} gets the {(executable is null ? "new" : "old")} release; the controller is "
                + cluster.Controller());
            await RunSectionAsync(
                executable is null ? "## Replace the brokers" : "## Roll back", cluster[id].Process, executable, id, cluster.Bootstrap);
            await load.UntilWrittenAsync();
            Assert.DoesNotContain(cluster.Nodes, node => node.Process.HasExited);
        }
    }

    /// <summary>Runs the commands that give a broker another executable.</summary>
    /// <param name="id">Null for a single broker, which can't wait for other replicas.</param>
    private static async Task RunSectionAsync(string heading, BrokerProcess broker, string? executable, int? id, string bootstrap)
    {
        foreach (var line in CommandsOf(heading))
        {
            if (line is "systemctl stop actorbroker" or "systemctl restart actorbroker") Assert.Equal(0, await broker.StopAsync());
            if (line is "systemctl start actorbroker" or "systemctl restart actorbroker")
            {
                broker.Executable = executable;
                await broker.StartAgainAsync();
            }
            else if (line.Contains("$DATA", StringComparison.Ordinal))
            {
                var (code, text) = await RunAsync(line.Replace("$DATA", broker.Data, StringComparison.Ordinal), bootstrap);
                Assert.True(code == 0, text);
            }
            else if (id is not null && line.StartsWith("actorbroker", StringComparison.Ordinal))
                await RepeatAsync(line.Replace("$ID", $"{id}", StringComparison.Ordinal), bootstrap);
        }
    }

    private static async Task FinalizeAsync(string bootstrap)
    {
        Assert.Contains("is not finalized", await RepeatAsync("actorbroker cluster status -b $B", bootstrap), StringComparison.Ordinal);
        foreach (var line in CommandsOf("## Finalize")) await RepeatAsync(line, bootstrap);
        Assert.EndsWith(
            $"metadata.version: {_level}", await RepeatAsync("actorbroker cluster status -b $B", bootstrap), StringComparison.Ordinal);
    }

    /// <summary>Starts the broker with the old executable, which must exit, tries a downgrade, and starts the new one again.</summary>
    private static async Task AssertCannotStartAsync(BrokerProcess broker, string old)
    {
        var failure = await Assert.ThrowsAsync<ProcessFailedException>(() => RestartAsync(broker, old));
        Assert.Contains("meta.properties", failure.Message, StringComparison.Ordinal);
        var (code, text) = await RunAsync($"actorbroker log downgrade --data {broker.Data}", bootstrap: "");
        Assert.True(code == 1 && text.Contains($"metadata.version {_level}", StringComparison.Ordinal), text);
        broker.Executable = null;
        await broker.StartAgainAsync();
    }

    private static async Task RestartAsync(BrokerProcess broker, string? executable)
    {
        Assert.Equal(0, await broker.StopAsync());
        broker.Executable = executable;
        await broker.StartAgainAsync();
    }

    /// <summary>The commands in a section of the page, without their comments.</summary>
    private static string[] CommandsOf(string heading)
    {
        string[] commands =
        [
            .. File.ReadLines(Repository.Upgrading).SkipWhile(line => line != heading).Skip(1).TakeWhile(line => !line.StartsWith('#'))
                .Where(line => line.StartsWith("    ", StringComparison.Ordinal)).Select(line => line.Split('#')[0].Trim()),
        ];
        Assert.NotEmpty(commands);
        return commands;
    }

    /// <summary>Repeats a command until it succeeds, as the page says.</summary>
    private static async Task<string> RepeatAsync(string line, string bootstrap)
    {
        using var timeout = new CancellationTokenSource(_healing);
        while (true)
        {
            var (code, text) = await RunAsync(line, bootstrap);
            if (code == 0) return text;
            Assert.False(timeout.IsCancellationRequested, $"{line}: {text}");
            await Task.Delay(_retryInterval, CancellationToken.None);
        }
    }

    private static async Task<(int Code, string Text)> RunAsync(string line, string bootstrap)
    {
        var arguments = line.Replace("$B", bootstrap, StringComparison.Ordinal).Split(' ')[1..];
        string[] words = [.. Priority.Raised, Repository.Broker, .. arguments];
        await using var command = ChildProcess.Start(words[0], words[1..]);
        var code = await command.ExitAsync();
        return (code, command.Errors + string.Join('\n', await command.RestOfLinesAsync().ToListAsync()));
    }

    /// <summary>The clients of the chaos test use all kinds of messages between brokers.</summary>
    private async Task UnderLoadAsync(ChaosCluster cluster, Func<Load, Task> upgrade)
    {
        await HistoryClient.CreateTopicAsync(cluster.Bootstrap, Topic, Partitions);
        await cluster.HealAsync(_healing);
        await using var observer = new Observer(Topic, cluster.Nodes.ToDictionary(node => node.Id, node => node.Address));
        await using var load = Load.Start(cluster, Topic, Partitions, perSecond: 50, usesGateway: true);
        var bank = await Bank.OpenAsync(cluster.Bootstrap);
        var workers = new Workers(cluster.Bootstrap, Topic);
        var reminders = await Reminders.StartAsync(cluster.Bootstrap);
        await load.UntilWrittenAsync();

        await upgrade(load);

        var failed = await load.EndAsync();
        var end = await cluster.HealAsync(_healing);
        output.WriteLine(
            $"{await bank.AuditAsync()} transfers are committed, {await reminders.CheckAsync()} delayed records were delivered.");
        var deliveries = await workers.EndAsync(
            [.. load.Producers.SelectMany(producer => producer.Events).Where(e => e.Event == "acked").Select(e => e.Value!)]);
        await observer.DisposeAsync();
        foreach (var node in cluster.Nodes) Assert.Equal(0, await node.Process.StopAsync());
        var history = RecordedHistory.Of(Topic, load, observer, end, cluster) with
        {
            Deliveries = [.. deliveries],
            Shared = [new(Workers.Group, Topic, [])],
        };
        output.WriteLine($"{history.Produced.Length} sent, {history.Produced.Count(p => p.Acknowledged is not null)} acknowledged.");
        Assert.Empty(HistoryChecker.Check(history).Take(20));
        Assert.Empty(failed);
    }

    /// <summary>The folder with the executable of an earlier release. The first call on a machine builds it.</summary>
    private static async Task<string> ReleaseAsync(bool isOldest)
    {
        await using var script = ChildProcess.Start(Repository.PathOf(".ci", "last-release"), isOldest ? ["--oldest"] : []);
        Assert.True(await script.ExitAsync(TimeSpan.FromMinutes(10)) == 0, script.Errors);
        return (await script.NextLineAsync())!;
    }
}
