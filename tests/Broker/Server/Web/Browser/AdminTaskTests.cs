using System.Text.RegularExpressions;
using ActorBroker.Amqp;
using ActorBroker.Messages;
using ActorBroker.Tests.Broker.Hosting;
using Akka.Actor;
using Akka.Configuration;
using RabbitMQ.Client;
using static Microsoft.Playwright.Assertions;

namespace ActorBroker.Tests.Broker.Server.Web.Browser;

/// <summary>A person administers topics, consumers, clients and security.</summary>
[Trait("Category", "Process")]
[Collection(nameof(BrowserFixture))]
public sealed class AdminTaskTests(BrowserFixture browser)
{
    [SkippableFact]
    public async Task A_person_trims_configures_replicates_and_deletes_a_topic()
    {
        await browser.RunAsync("topics create logs --replica-assignment 1");
        await browser.RunAsync("produce logs", "a\nb\nc\n");
        await browser.RunAsync("groups reset-offsets auditor --topic logs --to-earliest --execute");
        await using var visit = await browser.OpenAsync("#/topics/logs");
        await visit.ClickAsync("Delete records…");
        await Visit.FillAsync(visit.Dialog, ("which", "offset"), ("offset", "2"));
        await Expect(visit.Dialog.Locator(".output")).ToContainTextAsync("auditor");
        await Visit.FillAsync(visit.Dialog, ("confirm", "other"));
        await visit.Dialog.Locator(".danger").ClickAsync();
        Assert.Equal(["a", "b", "c"], await browser.ValuesAsync("logs"));
        await visit.SubmitAsync("topics delete-records logs --before-offset 2 --execute", ("confirm", "logs"));
        Assert.Equal(["c"], await browser.ValuesAsync("logs"));

        await visit.ClickAsync("Replication…");
        await visit.SubmitAsync("topics alter logs --replication-factor 3", ("replicas", "3"));
        await browser.Cluster.UntilAsync(image => image.Topic("logs")!.Partitions[0].Isr.Length == 3);
        await visit.SeesAsync("Replicas3");
        await visit.ClickAsync("Move leader…");
        await visit.SubmitAsync("topics elect-leaders logs --partition 0", ("to", "2"));
        await browser.Cluster.UntilAsync(image => image.Topic("logs")!.Partitions[0].Leader.Value == 2);

        await visit.ClickAsync("Configs");
        var config = visit.Row("max.message.bytes");
        await Expect(config).ToContainTextAsync("default");
        await visit.ClickAsync("Edit…", config);
        await visit.SubmitAsync("configs alter topic logs --add max.message.bytes=5000", ("value", "5000"));
        await Expect(config).ToContainTextAsync("4.9 KiB this topic");

        await visit.ClickAsync("Delete topic…");
        await Expect(visit.Dialog).ToContainTextAsync("and 1 record. These consumers may not have read all of them: auditor.");
        await visit.SubmitAsync("topics delete logs", ("confirm", "logs"));
        await browser.Cluster.UntilAsync(image => image.Topic("logs") is null);
    }

    /// <summary>The name of the group looks like a flag.</summary>
    [SkippableFact]
    public async Task A_person_previews_and_resets_the_offsets_of_a_group_and_deletes_it()
    {
        for (var i = 0; i < 3; i++) await browser.RunAsync($"topics create many-{i} --partitions 1");
        await browser.RunAsync(
            "groups reset-offsets --group=--all-groups --topic many-0 --topic many-1 --topic many-2 --topic orders "
            + "--to-earliest --execute");
        await using var visit = await browser.OpenAsync("#/groups/--all-groups");
        await visit.ClickAsync("Reset offsets…");
        await Expect(visit.Dialog.Locator("[name=topic] option")).ToHaveTextAsync(["all", "many-0", "many-1", "many-2", "orders"]);
        await Visit.FillAsync(visit.Dialog, ("topic", "orders"), ("to", "to-offset"), ("value", "30"));
        await Expect(visit.Dialog.Locator(".output")).ToContainTextAsync("NEW-OFFSET");
        Assert.Equal(120, (int)(await browser.QueryAsync("groups describe --group=--all-groups --state"))[0]!["lag"]!);
        await visit.SubmitAsync("groups reset-offsets --topic orders --to-offset 30 --execute -- --all-groups");
        await visit.SeesAsync("Records behind30");

        await visit.ClickAsync("Delete…");
        await visit.SubmitAsync("groups delete -- --all-groups");
        Assert.DoesNotContain("--all-groups", await browser.RunAsync("groups list"));
    }

    [SkippableFact]
    public async Task A_person_finds_a_client_on_another_broker_and_closes_its_connection()
    {
        await using var visit = await browser.OpenAsync("#/clients?filter=checkout");
        await using var client = browser.ClientOf("alice", clientId: "checkout");
        var connection = await client.AnyAsync(default);
        await Expect(visit.Row("checkout").First).ToContainTextAsync("aliceKafka");
        await visit.ClickAsync("Close…", visit.Row("checkout"));
        await visit.SubmitAsync("connections close");
        await UntilAsync(() => connection.IsBroken);
    }

    [SkippableFact]
    public async Task A_person_finds_an_akka_remote_client_and_closes_its_connection()
    {
        await using var visit = await browser.OpenAsync("#/clients?protocol=akka");
        var config = ConfigurationFactory.ParseString("""
            akka { loglevel = OFF, actor.provider = remote, remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 } }
            """);
        using var system = ActorSystem.Create("kiosk", config.WithFallback(GatewaySerializer.Config));
        var port = browser.Cluster[2].Host.Endpoints[^1].Port;
        var gateway = system.ActorSelection($"akka.tcp://actorbroker@127.0.0.1:{port}/user/gateway");
        await gateway.Ask<LoggedIn>(new Login("alice", "secret"), BrokerCluster.MaxWait);

        var row = visit.Row("aliceAkka.Remote");
        await Expect(row).ToContainTextAsync("kiosk");
        await visit.ScreenshotAsync("akka client");
        await visit.ClickAsync("Close…", row);
        await visit.SubmitAsync("connections close");
        await Expect(row).ToHaveCountAsync(0);
    }

    [SkippableFact]
    public async Task The_monitors_of_brokers_are_hidden_but_a_client_that_poses_as_one_is_not()
    {
        await using var visit = await browser.OpenAsync("#/clients?brokers=true&filter=-monitor");
        await visit.SeesAsync("broker-1-monitor");
        await using var impostor = browser.ClientOf("bob", clientId: "broker-9-monitor");
        await impostor.RefreshAsync(["orders"], default);

        await visit.GoAsync("#/clients?filter=-monitor");

        await Expect(visit.Row("broker-9-monitor").First).ToContainTextAsync("bobKafka");
        await Expect(visit.Row("broker-1-monitor")).ToHaveCountAsync(0);
    }

    [SkippableFact]
    public async Task A_person_finds_a_throttled_amqp_client_and_tells_it_why_it_is_disconnected()
    {
        await browser.RunAsync("queues declare scans");
        await browser.RunAsync("quotas alter --user scanner --add producer_byte_rate=100");
        await browser.Cluster.UntilAsync(image => image.Version >= browser.Cluster[1].Host.Metadata.Current.Version);
        var factory = new ConnectionFactory
        {
            Uri = browser.Cluster[2].AmqpUri(),
            UserName = "scanner",
            Password = "secret",
            AutomaticRecoveryEnabled = false,
        };
        await using var connection = await factory.CreateConnectionAsync("warehouse");
        await using var channel = await connection.CreateChannelAsync();
        await channel.BasicPublishAsync("", "scans", new byte[1300]);

        await using var visit = await browser.OpenAsync("#/clients?protocol=http");
        await visit.SeesAsync("adminHTTP");
        await visit.GoAsync("#/clients?protocol=amqp");
        var row = visit.Row("warehouse");
        await Expect(row).ToContainTextAsync("scannerAMQPRabbitMQ");
        const int InColumn = 5;
        const int ThrottledColumn = 7;
        await Expect(row.Locator("td").Nth(InColumn)).ToContainTextAsync("B/s");
        await Expect(row.Locator("td").Nth(ThrottledColumn)).ToHaveTextAsync(new Regex("[1-9]"));
        await visit.ScreenshotAsync("throttled client");
        await visit.ClickAsync("Close…", row);
        await visit.SubmitAsync("connections close", ("reason", "maintenance"));
        await UntilAsync(() => connection.CloseReason is not null);
        Assert.Contains("maintenance", connection.CloseReason!.ReplyText);
        await browser.RunAsync("queues delete scans");
    }

    [SkippableFact]
    public async Task A_person_finds_out_why_a_producer_is_denied_and_allows_it()
    {
        await browser.RunAsync("topics create invoices --partitions 1");
        await using var visit = await browser.OpenAsync("#/security?view=users");
        await visit.ClickAsync("Add a user…");
        await visit.SubmitAsync("users set carol", ("user", "carol"), ("password", "secret"));
        await visit.SeesAsync("carol");
        await visit.ClickAsync("ACLs", visit.Main.Locator(".tabs"));
        await visit.ClickAsync("Add an ACL…");
        await visit.SubmitAsync(
            "acls add --allow-principal User:carol --operation Describe --topic invoices",
            ("principal", "carol"), ("operation", "Describe"), ("name", "invoices"));
        await browser.Cluster.UntilAsync(image => image.Version >= browser.Cluster[1].Host.Metadata.Current.Version);
        Assert.Equal(1, (await ProduceAsync()).Exit);

        await visit.ClickAsync("Why was this denied?");
        await visit.ClickAsync("Allow…", visit.Row("Write on topic invoices"));
        await visit.SubmitAsync("acls add --allow-principal User:carol --operation Write --topic invoices");
        await UntilAsync(async () => (await ProduceAsync()).Exit == 0);
        await Visit.FillAsync(visit.Main, ("user", "carol"), ("operation", "Write"), ("resource", "invoices"));
        await visit.ClickAsync("Check");
        await visit.SeesAsync("Allowed.");

        await visit.GoAsync("#/security?view=acls&filter=carol");
        await visit.ClickAsync("Remove…", visit.Row("Write"));
        await visit.SubmitAsync("acls remove --allow-principal User:carol --operation Write --topic invoices");
        await Expect(visit.Row("Write")).ToHaveCountAsync(0);
        await visit.ClickAsync("Quotas");
        await visit.ClickAsync("Set a quota…");
        await visit.SubmitAsync("quotas alter --user carol --add producer_byte_rate=2048", ("name", "carol"), ("value", "2048"));
        await visit.ClickAsync("Remove…", visit.Row("user carol"));
        await visit.SubmitAsync("quotas alter --user carol --delete producer_byte_rate");
        await visit.ClickAsync("Users");
        await visit.ClickAsync("Delete…", visit.Row("carol"));
        await visit.SubmitAsync("users delete carol");
        await Expect(visit.Row("carol")).ToHaveCountAsync(0);

        Task<(int Exit, Support.TestIo Io)> ProduceAsync() =>
            browser.TryRunAsync("carol", ["produce", "invoices", "--producer-property", "enable.idempotence=false"], "x\n");
    }

    [SkippableFact]
    public async Task An_alarm_ends_when_a_person_excludes_its_consumer_and_the_history_shows_its_lag()
    {
        await browser.RunAsync("groups reset-offsets nightly --topic orders --to-offset 39 --execute");
        await using var visit = await browser.OpenAsync("#/alarms");
        await visit.ClickAsync("Details", visit.Row("Group 'nightly'"));
        await visit.SeesAsync("Records behind latest 3, highest 3");
        await visit.ClickAsync("7 d");
        await Expect(visit.Main.Locator("canvas")).ToHaveCountAsync(2);

        await visit.GoAsync("#/alarms");
        await visit.ClickAsync("Change lag rules…");
        await visit.SubmitAsync(
            "configs alter broker --add 'alarms.lag.excluded.consumers=[night*]'", ("rule", "excluded"), ("names", "night*"));
        await Expect(visit.Row("Group 'nightly'")).ToHaveCountAsync(0);
    }

    [SkippableFact]
    public async Task A_person_skips_the_records_of_a_sink_deletes_it_and_previews_the_reset_of_an_application()
    {
        await browser.RunAsync($"sinks create export --topic hostile --url {WebFixture.DeadServer}");
        await using var visit = await browser.OpenAsync("#/sinks/export");
        await visit.SeesAsync("the request to");
        await visit.ClickAsync("Reset offsets…");
        await visit.SubmitAsync("sinks reset-offsets export --to-latest --execute", ("to", "to-latest"));
        await Expect(visit.Row("hostile-0")).ToContainTextAsync("hostile-0001");
        await visit.ClickAsync("Delete…");
        await visit.SubmitAsync("sinks delete export");

        await visit.GoAsync("#/streams/shop");
        await visit.ClickAsync("Reset…");
        await Expect(visit.Dialog.Locator(".output")).ToContainTextAsync("delete-topic shop-counts-changelog");
    }
}
