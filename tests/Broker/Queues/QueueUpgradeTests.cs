using ActorBroker.Amqp;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Hosting;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Tests.Broker.Acceptance;
using ActorBroker.Tests.Broker.Amqp.Listener;
using ActorBroker.Tests.Broker.Hosting;
using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;
using static ActorBroker.Tests.Broker.Queues.QueueUser;

namespace ActorBroker.Tests.Broker.Queues;

/// <summary>A broker of this release in a cluster at metadata.version 6, before and after the upgrade is finalized.</summary>
public sealed class QueueUpgradeTests
{
    private readonly LogLines _log = new(0);

    [Theory]
    [InlineData("x-queue-type", "quorum")]
    [InlineData("x-max-priority", 9)]
    public async Task A_queue_that_is_declared_before_the_finalization_keeps_the_order_of_arrival(string argument, object value)
    {
        await using var broker = await StartAsync();
        await using var user = await ConnectAsync(broker);
        await user.DeclareAsync("old", (argument, value));
        Assert.Equal(["low", "high"], await OrderAsync("old"));

        await FinalizeAsync(broker);
        await user.DeclareAsync("old", (argument, value));
        await user.DeclareAsync("new", (argument, value));
        Assert.Equal(["low", "high"], await OrderAsync("old"));
        Assert.Equal(["high", "low"], await OrderAsync("new"));
        Assert.Equal(argument == "x-max-priority", _log.Has("Queue 'old' ignores x-max-priority"));
        Assert.False(_log.Has("Queue 'new' ignores"));

        async Task<string[]> OrderAsync(string queue)
        {
            await user.PublishAsync(queue, "low", priority: 1);
            await user.PublishAsync(queue, "high", priority: 9);
            return await user.DrainAsync(queue);
        }
    }

    [Theory]
    [InlineData("x-max-length-bytes", 100)]
    [InlineData("x-overflow", "reject-publish-dlx")]
    public async Task An_argument_of_level_7_is_rejected_until_the_finalization(string argument, object value)
    {
        await using var broker = await StartAsync();
        await using (var early = await ConnectAsync(broker))
        {
            var error = await Assert.ThrowsAsync<OperationInterruptedException>(() => early.DeclareAsync("q", (argument, value)));
            Assert.Equal(406, error.ShutdownReason!.ReplyCode);
            Assert.Contains("requires metadata.version 7", error.ShutdownReason.ReplyText, StringComparison.Ordinal);
        }

        await FinalizeAsync(broker);
        await using var user = await ConnectAsync(broker);
        await user.DeclareAsync("q", (argument, value));
    }

    [Fact]
    public async Task A_policy_is_rejected_until_the_finalization()
    {
        await using var broker = await StartAsync();
        var deletion = new ControllerCommand.ChangePolicy("/", "p", Policy: null);
        Assert.Equal(ErrorCode.UnsupportedVersion, (await broker.Host.Modules.Queues.ChangeAsync(deletion)).Error);
        await FinalizeAsync(broker);
        Assert.NotEqual(ErrorCode.UnsupportedVersion, (await broker.Host.Modules.Queues.ChangeAsync(deletion)).Error);
    }

    [Fact]
    public async Task A_length_limit_rejects_publishes_before_and_after_the_finalization()
    {
        await using var broker = await StartAsync();
        await using var user = await ConnectAsync(broker);
        await user.DeclareAsync("q", ("x-max-length", 2), ("x-overflow", "reject-publish"));
        await user.PublishAsync("q", "0", "1");
        await Assert.ThrowsAsync<PublishException>(() => user.PublishAsync("q", "rejected"));

        await FinalizeAsync(broker);
        await Assert.ThrowsAsync<PublishException>(() => user.PublishAsync("q", "rejected"));
        Assert.Equal(["0", "1"], await user.DrainAsync("q"));
    }

    [Fact]
    public async Task A_full_in_memory_queue_rejects_the_records_of_an_exchange_with_a_warning_until_the_finalization()
    {
        await using var broker = await StartAsync("queue.memory.bytes=450000", "transaction.state.log.num.partitions=1");
        using var kafka = await TestKafkaClient.ConnectAsync(broker);
        await kafka.CreateExchangeAsync(new() { Name = "x", NumPartitions = 1 });
        await using var user = await ConnectAsync(broker);
        await user.Channel.QueueBindAsync(await user.Channel.QueueDeclareAsync("q"), "x", "");
        foreach (var body in (string[])["stored", "rejected"]) await kafka.ProduceAsync("x", 0, body.PadRight(100_000));
        await _log.UntilAsync("rejected the record at offset 1");

        await FinalizeAsync(broker);
        await kafka.ProduceAsync("x", 0, "kept".PadRight(100_000));
        await _log.UntilAsync("In-memory queue 'q' is full; its records are held back starting at offset 2");
        await user.ConsumeAsync("q", autoAck: true);
        Assert.Equal(["stored", "kept"], (await user.ReceiveAsync(2)).Select(each => each.Body.TrimEnd()));
    }

    /// <summary>The controller learns from a heartbeat that the broker supports the level.</summary>
    private static async Task FinalizeAsync(EmbeddedBroker broker)
    {
        var host = broker.Host;
        Assert.Equal(MetadataVersion.V6, host.Metadata.Current.MetadataVersion);
        await UntilAsync(() => host.Metadata.Current.Brokers[host.Id].Versions.Contains(MetadataVersion.V7));
        var raise = new ControllerCommand.RaiseMetadataVersion(MetadataVersion.V7, ValidateOnly: false);
        await host.Controller.AskAsync(raise, BrokerCluster.MaxWait);
        Assert.Equal(MetadataVersion.V7, host.Metadata.Current.MetadataVersion);
    }

    private Task<EmbeddedBroker> StartAsync(params string[] configs) => EmbeddedBroker.StartAsync(
        RawAmqp.Options(configs).Load(),
        BrokerEnvironment.Real(new InMemoryFileSystem(TimeProvider.System), _log) with
        {
            AmqpListener = AmqpListener.Bind,
            RegisteredVersions = new(MetadataVersion.V1, MetadataVersion.V6),
        });
}
