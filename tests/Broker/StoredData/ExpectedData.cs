using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Core.Metadata;
using ActorBroker.Positions;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Broker.StoredData;

/// <summary>What <c>tests/StoredData/Writer</c> has stored through the Kafka protocol. Some checks consume or produce, so each runs
/// once.</summary>
internal sealed class ExpectedData(StoredCluster cluster)
{
    private MetadataImage Image => cluster.First.Host.Metadata.Current;

    /// <summary>Returns the committed values of a topic with one partition.</summary>
    public async Task<string[]> ValuesAsync(string topic) => [.. (await RecordsAsync(topic)).Select(record => $"{record["value"]}")];

    /// <summary>Waits until a topic has as many values as expected, and compares them in any order.</summary>
    public async Task UntilValuesAsync(string topic, params string[] expected)
    {
        await UntilAsync(async () => (await ValuesAsync(topic)).Length >= expected.Length, $"{topic} has {expected.Length} records");
        Assert.Equal(expected.Order(), (await ValuesAsync(topic)).Order());
    }

    public async Task CheckRecordsAsync()
    {
        await UntilValuesAsync("plain", [.. Enumerable.Repeat(new string('x', 200), 5)]);
        var plain = await RecordsAsync("plain");
        Assert.Equal(["None", "Gzip", "Snappy", "Lz4", "Zstd"], plain.Select(record => $"{record["key"]}"));
        Assert.All(plain, record => Assert.Contains($"{record["key"]}", $"{record["headers"]}", StringComparison.Ordinal));
        await UntilValuesAsync("ledger", "committed");
        await UntilValuesAsync("trimmed", "kept");
        await UntilValuesAsync("reminders", "now");
        await UntilValuesAsync("table", "1", "1", "2", "");
        Assert.Null(Image.Topic("doomed"));
    }

    public async Task CheckSettingsAsync()
    {
        Assert.Equal("2001000", Image.ConfigsOf(ConfigResource.Topic("plain"))["max.message.bytes"]);
        Assert.Equal("compact", Image.ConfigsOf(ConfigResource.Topic("table"))["cleanup.policy"]);
        Assert.Contains("alice", await cluster.Cli.RunAsync("users list"), StringComparison.Ordinal);
        Assert.Contains("User:alice", await cluster.Cli.RunAsync("acls list --topic plain"), StringComparison.Ordinal);
        Assert.Contains("1048576", await cluster.Cli.RunAsync("quotas describe --user alice"), StringComparison.Ordinal);
    }

    public async Task CheckGroupsAsync()
    {
        await using var client = await ActorBrokerClient.ConnectAsync(cluster.First.BootstrapServers);
        foreach (var (group, offset) in new[] { ("readers-classic", 2), ("readers-consumer", 2), ("tellers", 3) })
            Assert.Equal(offset, (await client.Admin.ListGroupOffsetsAsync(group))[new TopicPartition("plain", 0)]);

        var tasks = await cluster.Cli.RunAsync("consume tasks --share-group workers --max-messages 2 --timeout-ms 90000");
        Assert.Equal(["released", "waiting"], tasks.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries));
        Assert.Contains("tasks", await cluster.Cli.RunAsync("dlq show failed-tasks"), StringComparison.Ordinal);
    }

    /// <summary>The inboxes still contain what was routed, so a lost position would repeat it before the new records.</summary>
    public async Task CheckExchangesAsync()
    {
        await ProduceAsync("sales", "eu.paid:5", "us.paid:6", "asia.paid:7", "eu.open:8");
        await UntilAsync(async () => (await ValuesAsync("invoices")).Intersect(["5", "6", "7"]).Count() == 3);
        await UntilAsync(async () => (await ValuesAsync("unsorted")).Contains("8"));
        await UntilValuesAsync("invoices", "1", "2", "3", "5", "6", "7");
        await UntilValuesAsync("unsorted", "4", "8");

        Assert.Equal(TopicKind.ExchangeInbox, Image.RoleOf("sales").Kind);
        Assert.Equal(["reports?all&format=pdf"], BindingsOf("files"));
        Assert.Null(Image.Exchange("obsolete"));
        if (cluster.Level < 7)
        {
            var forActor = Assert.Single(Image.Exchange("mail")!.Bindings).Target.Name;
            Assert.StartsWith("actor-user-mailer.", forActor, StringComparison.Ordinal);
            await UntilValuesAsync(forActor, "unsent");
        }
        if (cluster.Level < 4) return;
        Assert.Equal(["invoices?*.paid", "queue:refunds?*.refunded"], BindingsOf("sales"));
        Assert.Equal(["audit?kept", "exchange:work?job"], BindingsOf("events"));
    }

    /// <summary>Requires that the sink's old files were removed, because it would replace them if it repeated their records.</summary>
    public async Task CheckSinksAsync()
    {
        await ProduceAsync("orders", "k:3");
        await UntilAsync(() => SinkLines().Length > 0);
        Assert.Equal([2], SinkLines().Select(line => (int)JsonNode.Parse(line)!["offset"]!));

        var options = Image.Sink("billing")!.Options;
        Assert.EndsWith("/missing?a=1&b=2", options["url"], StringComparison.Ordinal);
        Assert.Equal("7", options["batch.records"]);
        await UntilAsync(async () => (await cluster.Cli.RunAsync("positions list")).Split('\n')
            .Any(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is ["sink", "billing", "orders", "0", "0", ..]));

        string[] SinkLines() =>
            [.. Directory.GetFiles(cluster.PathOf("sinks"), "*.jsonl", SearchOption.AllDirectories).SelectMany(File.ReadLines)];
    }

    /// <summary>Waits until the migration has left nothing behind.</summary>
    public async Task CheckMigratedAsync()
    {
        await UntilAsync(() => Image.Configs.Keys.Count(resource => resource.Type == ConfigResourceType.Group) == 1);
        Assert.Equal(cluster.Level < 7 ? MetadataVersions.Supported.Max : (MetadataVersion)cluster.Level, Image.MetadataVersion);
        Assert.DoesNotContain(
            Image.Configs.Values.SelectMany(configs => configs.Keys),
            key => key == "sinks" || key.StartsWith("exchange.", StringComparison.Ordinal));
        Assert.Empty(Image.ConfigsOf(ConfigResource.AllBrokers));
    }

    public async Task CheckNoOldGroupsAsync()
    {
        Assert.DoesNotMatch("(queue|exchange|sink)-", await cluster.Cli.RunAsync("groups list"));
        var queue = await cluster.First.Host.Modules.Positions.AskAsync(
            new PositionMessages.ListGroupPositions("queue-jobs"),
            error => new PositionMessages.GroupPositionsListed(error, []));
        Assert.Equal((ErrorCode.None, 0), (queue.Error, queue.Positions.Length));
    }

    /// <summary>The old release's last transaction for an exchange has committed, so its ID is empty only once it has been fenced. Without
    /// that, an open transaction would hold up the migration until its timeout.</summary>
    public async Task CheckOldTransactionsAreFencedAsync()
    {
        var all = JsonNode.Parse(await cluster.Cli.RunAsync("transactions list --json"))!.AsArray();
        var old = all.Where(each => $"{each!["transactionalId"]}".StartsWith("exchange-sales-", StringComparison.Ordinal));
        Assert.Equal(["Empty", "Empty"], old.Select(each => $"{each!["transactionState"]}"));
    }

    private Task<string> ProduceAsync(string topic, params string[] lines) =>
        cluster.Cli.RunAsync($"produce {topic} --key-separator :", string.Join('\n', lines));

    private IEnumerable<string> BindingsOf(string name) =>
        Image.Exchange(name) is { } exchange ? exchange.Bindings.Select(binding => binding.ToText(exchange.Type)) : [];

    /// <summary>The command fails while a transaction is open, or a partition has no leader.</summary>
    private async Task<List<JsonNode>> RecordsAsync(string topic)
    {
        var output = "";
        await UntilAsync(async () =>
        {
            var (exit, io) = await cluster.Cli.TryAsync($"search {topic} --json");
            output = io.Out;
            return exit == 0;
        }, $"{topic} can be read to its end");
        var records = output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonNode.Parse(line)!);
        return [.. records.OrderBy(record => (long)record["offset"]!)];
    }
}
