using EasyNetQ.Management.Client;
using EasyNetQ.Management.Client.Model;

namespace ActorBroker.Tests.Interop.Amqp.Management;

/// <summary>The real clients of RabbitMQ's management API.</summary>
public sealed class ManagementClientTests(ManagedBroker broker) : IClassFixture<ManagedBroker>
{
    [Fact]
    public async Task EasyNetQ_manages_queues_exchanges_bindings_and_connections()
    {
        const string Host = "easy", Queue = "Shop:Shipping";
        using var client = new ManagementClient(broker.Http, "guest", "guest");
        await client.CreateVhostAsync(Host);
        Assert.True(await client.IsAliveAsync(Host));
        await client.CreateExchangeAsync(Host, "sales", new ExchangeInfo("topic"));
        await client.CreateQueueAsync(Host, Queue, new QueueInfo(Arguments: new Dictionary<string, object?> { ["x-max-length"] = 9 }));
        await client.CreateQueueBindingAsync(Host, "sales", Queue, new BindingInfo("*.paid"));
        Assert.True((await client.PublishAsync(Host, "sales", new PublishInfo("eu.paid", "hello"))).Routed);
        await UntilAsync(async () => (await client.GetQueueAsync(Host, Queue)).MessagesReady == 1);
        Assert.Equal(Queue, Assert.Single(await client.GetQueuesAsync(Host)).Name);
        Assert.Equal(Queue, Assert.Single((await client.GetQueuesByPageAsync(Host, new PageCriteria(1, 10))).Items).Name);
        Assert.Equal("topic", (await client.GetExchangeAsync(Host, "sales")).Type);
        Assert.Contains((await client.GetDefinitionsAsync()).Queues, queue => queue.Name == Queue);
        Assert.Contains(await client.GetVhostsAsync(), host => host.Name == Host);
        Assert.Equal(broker.Amqp.Port, Assert.Single((await client.GetOverviewAsync()).Listeners).Port);
        var message = Assert.Single(await client.GetMessagesFromQueueAsync(Host, Queue, new(5, AckMode.AckRequeueFalse)));
        Assert.Equal(("sales", "eu.paid", "hello"), (message.Exchange, message.RoutingKey, message.Payload));

        await using var connection = await broker.ConnectAsync(Host);
        // RabbitMQ.Client 7 doesn't wait for connection.open-ok, so only an open channel proves that the handshake has ended.
        await using var channel = await connection.CreateChannelAsync();
        var listed = Assert.Single(await client.GetConnectionsAsync());
        Assert.Equal("worker", listed.ClientProperties["connection_name"]);
        await client.CloseConnectionAsync(listed.Name);
        await UntilAsync(() => connection.CloseReason is { ReplyCode: 320 });

        await client.DeleteBindingAsync(Assert.Single(await client.GetBindingsWithSourceAsync(Host, "sales")));
        Assert.Equal("", Assert.Single(await client.GetBindingsForQueueAsync(Host, Queue)).Source);
        await client.PurgeAsync(Host, Queue);
        await client.DeleteQueueAsync(Host, Queue);
        await client.DeleteExchangeAsync(Host, "sales");
        await Assert.ThrowsAsync<UnexpectedHttpStatusCodeException>(() => client.GetQueueAsync(Host, Queue));
    }

    [SkippableFact]
    public async Task Rabbitmqadmin_declares_publishes_lists_exports_and_imports()
    {
        Skip.IfNot(RabbitServer.IsInstalled, RabbitServer.Missing);
        using var folder = new TempFolder();
        await RunAsync("declare exchange name=sales type=topic");
        await RunAsync("declare queue name=orders queue_type=quorum");
        await RunAsync("declare binding source=sales destination=orders routing_key=*.paid");
        Assert.Equal(["Message published"], await RunAsync("publish exchange=sales routing_key=eu.paid payload=hello"));
        Assert.Contains("hello", (await RunAsync("get queue=orders"))[1], StringComparison.Ordinal);
        Assert.Equal(["name\tmessages", "orders\t1"], await RunAsync("-V / list queues"));
        Assert.Contains("sales\ttopic", await RunAsync("list exchanges"));
        Assert.StartsWith("4.", (await RunAsync("show overview"))[1], StringComparison.Ordinal);
        await RunAsync($"-V / export {folder["definitions.json"]}");
        await RunAsync("delete binding source=sales destination_type=queue destination=orders properties_key=*.paid");
        await RunAsync("purge queue name=orders");
        await RunAsync("delete queue name=orders");
        await RunAsync($"-V / import {folder["definitions.json"]}");
        Assert.Contains("sales\torders\t*.paid", await RunAsync("list bindings"));

        Task<IReadOnlyList<string>> RunAsync(string command) =>
            ChildProcess.RunAsync("python3", [RabbitServer.AdminScript, "-P", $"{broker.Http.Port}", "-f", "tsv", .. command.Split(' ')]);
    }
}
