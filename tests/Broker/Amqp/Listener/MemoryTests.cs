using ActorBroker.Amqp.Channels;
using ActorBroker.Amqp.Wire;
using ActorBroker.Core.Quotas;
using static ActorBroker.Amqp.Wire.Method;
using static ActorBroker.Tests.Broker.Amqp.Listener.RawAmqp;

namespace ActorBroker.Tests.Broker.Amqp.Listener;

public sealed class MemoryTests
{
    private static readonly string[] Users = ["sasl.users.alice=secret", "sasl.users.bob=secret"];

    [Fact]
    public async Task Incomplete_messages_block_only_large_messages_of_their_user_and_none_is_lost()
    {
        await using var broker = await StartAsync([.. Users, "queued.max.request.bytes=3000000"]);
        using var hog = await OpenAsAsync(broker, "alice");
        using var blocked = await OpenAsAsync(broker, "alice");
        using var small = await OpenAsAsync(broker, "alice");
        using var bob = await OpenAsAsync(broker, "bob");
        await bob.DeclareAsync("q");
        var message = Message(new("", "q"), new('m', 900_000));
        await hog.SendAsync(message[..1000]);
        await UntilAsync(() => Used(broker, "requests") > 800_000);

        var sending = blocked.SendAsync(message);
        await blocked.NextAsync<ConnectionBlocked>();
        Assert.True(Metric(broker, "memory_limit_reached_total", "requests") > 0);
        await small.PublishAsync("q");
        Assert.Equal(1, (await small.DeclareAsync("q")).Messages);
        await bob.PublishAsync("q", bytes: 500_000);
        Assert.Equal(2, (await bob.DeclareAsync("q")).Messages);

        await hog.SendAsync(message[1000..]);
        await blocked.NextAsync<ConnectionUnblocked>();
        await sending;
        await UntilAsync(async () => (await bob.DeclareAsync("q")).Messages == 4);
        await UntilAsync(() => Used(broker, "requests") == 0);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Channels_and_consumers_above_the_share_are_rejected_and_their_memory_returns(bool opensChannels)
    {
        await using var broker = await StartAsync([.. Users, "memory.budget.bytes=8388608"]);
        using (var alice = await OpenAsAsync(broker, "alice"))
        {
            await alice.DeclareAsync("q");
            await alice.SendAsync(Enumerable.Range(2, 500).SelectMany(
                i => opensChannels ? Encode(new ChannelOpen(), (ushort)i) : Encode(new BasicConsume("q"))).ToArray());
            var close = await alice.SkipToAsync<ConnectionClose>();
            Assert.Equal(506, close.Code);
            Assert.Contains("memory.budget.bytes", close.Text, StringComparison.Ordinal);
        }

        await UntilAsync(() => broker.Host.Handlers.Memory.Pools.All(pool => pool.UsedBytes == 0));
    }

    [Fact]
    public async Task A_user_without_memory_gets_no_connection_while_another_user_does()
    {
        await using var broker = await StartAsync(Users);
        var pool = broker.Host.Handlers.Memory[MemoryUse.Connections];
        using var hog = pool.Open("alice");
        hog.Reserve(pool.MaxBytes);
        using var alice = await ConnectAsync(broker, Opening(Login("alice", "secret")));
        Assert.Equal(506, await alice.OutcomeAsync());
        using var bob = await OpenAsAsync(broker, "bob");
        Assert.Equal(200, await bob.OutcomeAsync());
    }

    [Fact]
    public async Task A_user_can_still_connect_when_its_unacknowledged_deliveries_have_reached_the_limit()
    {
        await using var broker = await StartAsync([.. Users, "memory.budget.bytes=33554432"]);
        var pool = broker.Host.Handlers.Memory[MemoryUse.Connections];
        var accounts = Enumerable.Range(0, 50).Select(_ => pool.Open("alice")).ToList();
        foreach (var deliveries in accounts.Select(account => new DeliveryMemory(account)))
            while (deliveries.TryMakeRoom()) deliveries.Add();
        using var alice = await OpenAsAsync(broker, "alice");
        Assert.Equal(200, await alice.OutcomeAsync());
        accounts.ForEach(account => account.Dispose());
    }

    [Fact]
    public async Task Messages_larger_than_the_pools_pass_one_at_a_time()
    {
        await using var broker = await StartAsync("memory.budget.bytes=8388608", "queued.max.request.bytes=100000");
        using var client = await OpenAsync(broker);
        await client.DeclareAsync("q");
        await client.PublishAsync("q", 10, 1_000_000);
        await client.SendAsync(new BasicConsume("q", NoAck: true));
        for (var i = 0; i < 10; i++) await client.SkipToAsync<BasicDeliver>();
        await UntilAsync(() => Used(broker, "requests") + Used(broker, "responses") == 0);
    }

    private static long Used(EmbeddedBroker broker, string pool) => Metric(broker, "memory_used_bytes", pool);

    private static Task<RawAmqp> OpenAsAsync(EmbeddedBroker broker, string user) => OpenAsync(broker, Opening(Login(user, "secret")));
}
