using System.Text;
using RabbitMQ.Client;

namespace ActorBroker.Tests.Interop.Amqp.Management;

/// <summary>Runs the guide "Migrating from RabbitMQ" against a real RabbitMQ, and compares the management APIs of both brokers.</summary>
public sealed class MigrationTests(ManagedBroker broker) : IClassFixture<ManagedBroker>
{
    private const string Prompt = "    $ ";
    private const int Waiting = 200;

    /// <summary>One test has both parts, because starting RabbitMQ takes most of the time.</summary>
    [SkippableFact]
    public async Task The_guide_moves_definitions_and_messages_and_both_APIs_respond_alike()
    {
        Skip.IfNot(RabbitServer.IsInstalled, RabbitServer.Missing);
        using var rabbit = await RabbitServer.StartAsync(withManagement: true);
        using var theirs = new ManagedApi(rabbit.ManagementUri, rabbit.Uri);
        using var ours = new ManagedApi(broker.Http, broker.Amqp);
        await CreateShopAsync(rabbit, theirs);
        await FollowGuideAsync(rabbit);
        await SwitchClientAsync();

        var differences = await new ApiComparison(theirs, ours).RunAsync();
        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    private async Task SwitchClientAsync()
    {
        await using var connection = await broker.ConnectAsync("shop");
        await using var channel = await connection.CreateChannelAsync();
        await DeclareShopAsync(channel);
        await PublishAsync(channel, Waiting);
        for (var number = 0; number <= Waiting; number++)
        {
            var got = (await channel.BasicGetAsync("Shop:Shipping", autoAck: true))!;
            Assert.Equal(($"{number}", $"id-{number}"), (Encoding.UTF8.GetString(got.Body.Span), got.BasicProperties.MessageId));
        }
    }

    private static async Task CreateShopAsync(RabbitServer rabbit, ManagedApi api)
    {
        Assert.Equal(201, (await api.SendAsync("PUT vhosts/shop {}")).Status);
        await using var connection = await new ConnectionFactory { Uri = rabbit.Uri, VirtualHost = "shop" }.CreateConnectionAsync();
        await using var channel = await connection.CreateChannelAsync(new(true, true));
        await DeclareShopAsync(channel);
        await channel.QueueBindAsync("Shop:Shipping", "Shop:OrderPlaced", "");
        for (var number = 0; number < Waiting; number++) await PublishAsync(channel, number);
    }

    /// <summary>An application repeats its declarations at each start, so they must be equivalent to the imported ones.</summary>
    private static async Task DeclareShopAsync(IChannel channel)
    {
        await channel.ExchangeDeclareAsync("Shop:OrderPlaced", "fanout", durable: true);
        await channel.QueueDeclareAsync("Shop:Error", durable: true, exclusive: false, autoDelete: false);
        await channel.QueueDeclareAsync(
            "Shop:Shipping", durable: true, exclusive: false, autoDelete: false,
            new Dictionary<string, object?>
            {
                ["x-queue-type"] = "quorum",
                ["x-dead-letter-exchange"] = "",
                ["x-dead-letter-routing-key"] = "Shop:Error",
            });
    }

    private static async Task PublishAsync(IChannel channel, int number) => await channel.BasicPublishAsync(
        "Shop:OrderPlaced", "", mandatory: true, new BasicProperties { MessageId = $"id-{number}", Persistent = true },
        Encoding.UTF8.GetBytes($"{number}"));

    /// <summary>Runs each command after a prompt. If the page shows its output, the command must print exactly that.</summary>
    private async Task FollowGuideAsync(RabbitServer rabbit)
    {
        using var folder = new TempFolder();
        var environment = rabbit.Variables;
        environment["ACTORBROKER_SERVER"] = Repository.Broker;
        environment["ACTORBROKER_BOOTSTRAP_SERVERS"] = broker.Bootstrap;
        environment["PATH"] = $"{Path.GetDirectoryName(Repository.Script("actorbroker"))}:{environment["PATH"]}";
        var text = await File.ReadAllTextAsync(Repository.Page("from-rabbitmq.md"));
        var page = text.Replace("\\\n", "", StringComparison.Ordinal).Split('\n');
        foreach (var (at, line) in page.Index().Where(line => line.Item.StartsWith(Prompt, StringComparison.Ordinal)))
        {
            var command = line[Prompt.Length..].Replace("actorbroker.example.com:5672", broker.Amqp.Authority, StringComparison.Ordinal);
            var printed = await ChildProcess.RunAsync("bash", ["-c", $"cd {folder.FullName} && {command}"], environment: environment);
            var shown = page.Skip(at + 1).TakeWhile(next => next.StartsWith("    ", StringComparison.Ordinal))
                .TakeWhile(next => !next.StartsWith(Prompt, StringComparison.Ordinal)).Select(next => next[4..]).ToList();
            if (shown.Count > 0) Assert.Equal(shown, printed);
        }
    }
}
