using ActorBroker;
using ActorBroker.Client;
using Microsoft.Data.Sqlite;
using StackExchange.Redis;

await using var broker = await EmbeddedBroker.StartAsync();
await using var client = await ActorBrokerClient.ConnectAsync(broker.Gateway);
var orders = client.CreateProducer<Order>();
foreach (var order in new Order[] { new("1", 500), new("2", 700) }) await orders.SendAsync(new("orders", order.Id, order));

if (args is [var redisAddress]) await WithRedisAsync(redisAddress);
else await WithSqliteAsync();

// The order's id is the primary key, so the database ignores a second row for the same order.
async Task WithSqliteAsync()
{
    await using var database = new SqliteConnection("Data Source=:memory:");
    await database.OpenAsync();
    await ExecuteAsync("CREATE TABLE revenue (order_id TEXT PRIMARY KEY, cents INTEGER)");
    await ReadTwiceAsync(order => ExecuteAsync(
        "INSERT INTO revenue VALUES ($id, $cents) ON CONFLICT DO NOTHING", ("$id", order.Id), ("$cents", order.Cents)));
    Console.WriteLine($"The revenue in SQLite is {await ExecuteAsync("SELECT SUM(cents) FROM revenue")} cents.");

    async Task<object?> ExecuteAsync(string sql, params (string Name, object Value)[] parameters)
    {
        await using var command = database.CreateCommand();
        command.CommandText = sql;
        foreach (var (name, value) in parameters) command.Parameters.AddWithValue(name, value);
        return await command.ExecuteScalarAsync();
    }
}

// ProcessOnceAsync skips the work if the store has the id.
async Task WithRedisAsync(string address)
{
    await using var redis = await ConnectionMultiplexer.ConnectAsync(address);
    var counted = new RedisRecords(redis.GetDatabase(), $"counted-{Guid.NewGuid()}"); // Each run of the sample starts without ids.
    var revenue = 0;
    await ReadTwiceAsync(order => counted.ProcessOnceAsync(order.Id, () =>
    {
        revenue += order.Cents;
        return Task.CompletedTask;
    }));
    Console.WriteLine($"The revenue with Redis is {revenue} cents.");
}

// The service stops before it commits the two orders, so its second run gets them again.
async Task ReadTwiceAsync(Func<Order, Task> process)
{
    var received = 0;
    for (var run = 0; run < 2; run++)
    {
        await using var consumer = client.CreateConsumer<Order>("revenue", options => options with { AutoCommit = false });
        consumer.Subscribe("orders");
        await foreach (var record in consumer.ReadAsync().Take(2))
        {
            received++;
            await process(record.Value!);
        }
    }
    Console.WriteLine($"Received {received} records.");
}

internal sealed record Order(string Id, int Cents);

/// <summary>Keeps the ids for a week, which is how long the topic keeps its records.</summary>
internal sealed class RedisRecords(IDatabase redis, string name) : IProcessedRecords
{
    public async ValueTask<bool> ContainsAsync(string id, CancellationToken cancellation) => await redis.KeyExistsAsync($"{name}:{id}");

    public async ValueTask AddAsync(string id, CancellationToken cancellation) =>
        await redis.StringSetAsync($"{name}:{id}", 1, TimeSpan.FromDays(7));
}
