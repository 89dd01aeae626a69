using ActorBroker.Amqp;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Acceptance;
using ActorBroker.Tests.Broker.Queues;
using RabbitMQ.Client.Exceptions;

namespace ActorBroker.Tests.Broker.Kinds;

/// <summary>A Kafka client has auto-created a topic before its owner has started.</summary>
public sealed class AdoptionTests
{
    [Theory]
    [InlineData(AclOperation.Alter)]
    [InlineData(AclOperation.Delete)]
    public async Task A_queue_adopts_the_topic_with_its_records_only_if_the_user_may_alter_and_delete_it(AclOperation denied)
    {
        var options = new EmbeddedBrokerOptions
        {
            Configs = { ["authorizer.class.name"] = "acls", ["allow.everyone.if.no.acl.found"] = "true", ["num.partitions"] = "1" },
        };
        await using var broker = await EmbeddedBroker.StartAsync(options.WithAmqp());
        using var kafka = await TestKafkaClient.ConnectAsync(broker);
        await kafka.DescribeAsync("orders", create: true);
        await kafka.ProduceAsync("orders", 0, "early");
        var all = new Acl(AclResourceType.Topic, "orders", AclPatternType.Literal, "User:*", "*", AclOperation.All, AclPermission.Allow);
        await kafka.AskAsync(new CreateAclsRequest([all, all with { Operation = denied, PermissionType = AclPermission.Deny }]));
        await using (var restricted = await QueueUser.ConnectAsync(broker))
        {
            var refusal = await Assert.ThrowsAsync<OperationInterruptedException>(() => restricted.DeclareAsync("orders"));
            Assert.Contains("Alter and Delete", refusal.Message, StringComparison.Ordinal);
        }
        var exchange = await kafka.AskAsync(new CreateExchangeRequest(new() { Name = "orders" }, Type: default, null, []));
        Assert.Contains("Alter and Delete", exchange.ErrorMessage, StringComparison.Ordinal);

        await kafka.AskAsync(new DeleteAclsRequest([AclFilter.All]));
        await using var user = await QueueUser.ConnectAsync(broker);
        await user.DeclareAsync("orders");
        await user.ConsumeAsync("orders");
        Assert.Equal("early", (await user.ReceiveAsync(1))[0].Body);
    }

    [Fact]
    public async Task A_library_replaces_the_topic_only_while_it_is_empty()
    {
        await using var broker = await KindsBroker.StartAsync();
        await broker.Kafka.DescribeAsync("empty", create: true);
        await broker.Kafka.DescribeAsync("used", create: true);
        await broker.Kafka.ProduceAsync("used", 0, "kept");
        await broker.Kafka.CreateAsync("explicit");
        await using var client = new KafkaClient(broker.Client.Options);
        foreach (var name in (string[])["empty", "used", "explicit"])
        {
            var topic = new CreateTopicsRequest.Topic { Name = name, NumPartitions = 3, Kind = TopicKind.Changelog, Owner = "shop" };
            await new OwnedTopics(client).EnsureAsync(name, () => Task.FromResult(topic), CancellationToken.None);
        }

        var rows = (await broker.RunAsync("topics list --kinds")).Io.Lines.Take(4);
        Assert.Equal(
            ["TOPIC KIND OWNER", "empty changelog shop", "explicit plain -", "retention-witness plain -"],
            rows.Select(row => string.Join(' ', row.Split(' ', StringSplitOptions.RemoveEmptyEntries))));
        Assert.Contains("Kind: changelog  Owner: shop", (await broker.RunAsync("topics describe empty")).Io.Lines);
        Assert.Equal(3, broker.Image.Topic("empty")!.Partitions.Length);
        Assert.Equal(["kept"], await broker.Kafka.ReadValuesAsync("used", 0));
    }

    [Fact]
    public async Task A_snapshot_store_is_copied_only_into_a_new_or_empty_one()
    {
        await using var broker = await KindsBroker.StartAsync();
        await using var owner = new EntityOwner(broker, "snapshots");
        await owner.AddStateAsync();
        await broker.Kafka.TryCreateAsync(new() { Name = "empty", Kind = TopicKind.Snapshots });
        foreach (var target in (string[])["new", "empty"])
        {
            Assert.Equal(0, (await broker.RunAsync($"topics copy snapshots {target}")).Exit);
            Assert.Equal(TopicKind.Snapshots, broker.Image.RoleOf(target).Kind);
            Assert.Contains("new or empty snapshot store", (await broker.RunAsync($"topics copy snapshots {target}")).Io.Error);
        }
    }
}
