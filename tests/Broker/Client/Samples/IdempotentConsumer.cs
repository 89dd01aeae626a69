using ActorBroker.Client;
using ActorBroker.Tests.Broker.Client.Support;
using Microsoft.Data.Sqlite;
using StackExchange.Redis;

namespace ActorBroker.Tests.Broker.Client.Samples;

/// <summary>
/// A consumer that stops between its work and its commit gets the last records again. These consumers store the id of each order, so the second time
/// has no effect.
/// </summary>
public sealed class IdempotentConsumer : Sample
{
    [Fact]
    public async Task With_a_unique_key_in_SQLite()
    {
        await using var database = new SqliteConnection("Data Source=:memory:");
        await database.OpenAsync(Limit);
        await ExecuteAsync("CREATE TABLE revenue (order_id TEXT PRIMARY KEY, cents INTEGER)");

        await ReadTwiceAsync(order => ExecuteAsync(
            "INSERT INTO revenue VALUES ($id, $cents) ON CONFLICT DO NOTHING", ("$id", order.Id), ("$cents", order.Cents)));

        Assert.Equal(1200L, await ExecuteAsync("SELECT SUM(cents) FROM revenue"));

        async Task<object?> ExecuteAsync(string sql, params (string Name, object Value)[] parameters)
        {
            await using var command = database.CreateCommand();
            command.CommandText = sql;
            foreach (var (name, value) in parameters) command.Parameters.AddWithValue(name, value);
            return await command.ExecuteScalarAsync(Limit);
        }
    }

    [SkippableFact]
    [Trait("Category", "Process")]
    public async Task With_a_set_in_Redis()
    {
        Skip.IfNot(RedisServer.IsInstalled, "redis-server is not installed");
        using var server = await RedisServer.StartAsync(Limit);
        await using var redis = await ConnectionMultiplexer.ConnectAsync(server.Address);
        var counted = new RedisRecords(redis.GetDatabase(), "counted");
        var revenue = 0;

        await ReadTwiceAsync(order => counted.ProcessOnceAsync(
            order.Id,
            () =>
            {
                revenue += order.Cents;
                return Task.CompletedTask;
            },
            Limit));

        Assert.Equal(1200, revenue);
    }

    /// <summary>Two orders, and a service that crashes before it commits them.</summary>
    private async Task ReadTwiceAsync(Func<Order, Task> process)
    {
        var orders = Client.CreateProducer<Order>();
        foreach (var order in new Order[] { new("1", 500), new("2", 700) }) await orders.SendAsync(new("orders", order.Id, order), Limit);
        for (var run = 0; run < 2; run++)
        {
            await using var consumer = Client.CreateConsumer<Order>("revenue", options => options with { AutoCommit = false });
            consumer.Subscribe("orders");
            await foreach (var record in consumer.ReadAsync(Limit).Take(2)) await process(record.Value!);
        }
    }

    private sealed record Order(string Id, int Cents);

    /// <summary>Keeps the ids for a week, which is how long the topic keeps its records.</summary>
    private sealed class RedisRecords(IDatabase redis, string name) : IProcessedRecords
    {
        public async ValueTask<bool> ContainsAsync(string id, CancellationToken cancellation) => await redis.KeyExistsAsync($"{name}:{id}");

        public async ValueTask AddAsync(string id, CancellationToken cancellation) =>
            await redis.StringSetAsync($"{name}:{id}", 1, TimeSpan.FromDays(7));
    }
}
