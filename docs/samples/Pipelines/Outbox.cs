using ActorBroker.Client;
using Microsoft.Data.Sqlite;

namespace Pipelines;

/// <summary>No transaction spans a database and a broker. So the shop stores each order and its event in one SQL transaction, and a relay
/// sends the events later. The relay may send an event twice, which the warehouse recognizes by the order's id.</summary>
internal static class Outbox
{
    public static async Task RunAsync(ActorBrokerClient client, string folder)
    {
        var shop = Path.Combine(folder, "shop.db");
        var warehouse = Path.Combine(folder, "warehouse.db");
        Query(shop, """
            CREATE TABLE orders (id INTEGER PRIMARY KEY, apples INTEGER);
            CREATE TABLE outbox (position INTEGER PRIMARY KEY AUTOINCREMENT, id INTEGER, apples INTEGER)
            """);
        Query(warehouse, "CREATE TABLE reserved (id INTEGER PRIMARY KEY, apples INTEGER)");

        for (var id = 1; id <= 5; id++)
            await SurviveAsync(() => PlaceAsync(shop, new(id, Apples: 10 * id), crashes: id == 2));
        await SurviveAsync(() => RelayAsync(client, shop, crashAt: 4));
        var logEnd = await RelayAsync(client, shop, crashAt: null);

        await using var consumer = client.CreateConsumer<Order>("warehouse", options => options with { AutoCommit = false });
        consumer.Subscribe("orders");
        var events = new List<long>();
        await foreach (var record in consumer.ReadAsync().Take((int)logEnd))
        {
            var order = record.Value!;
            Query(warehouse, "INSERT INTO reserved VALUES ($1, $2) ON CONFLICT DO NOTHING", order.Id, order.Apples);
            await consumer.CommitAsync();
            events.Add(order.Id);
        }

        Console.WriteLine($"  the topic contains events for orders {string.Join(' ', events)}");
        Console.WriteLine($"  the shop has {Summary(Query(shop, "SELECT id, apples FROM orders ORDER BY id"))}");
        Console.WriteLine($"  the warehouse has {Summary(Query(warehouse, "SELECT id, apples FROM reserved ORDER BY id"))}");
    }

    private static async Task PlaceAsync(string shop, Order order, bool crashes)
    {
        await using var database = Open(shop);
        await using var transaction = await database.BeginTransactionAsync();
        Query(database, "INSERT INTO orders VALUES ($1, $2)", order.Id, order.Apples);
        if (crashes) throw new CrashException($"the shop crashed between order {order.Id} and its event");
        Query(database, "INSERT INTO outbox (id, apples) VALUES ($1, $2)", order.Id, order.Apples);
        await transaction.CommitAsync();
    }

    /// <summary>Deletes an event only after the broker has stored it, so a crash can repeat an event but can't lose it.</summary>
    /// <returns>The offset after the last event.</returns>
    private static async Task<long> RelayAsync(ActorBrokerClient client, string shop, long? crashAt)
    {
        var producer = client.CreateProducer<Order>();
        var logEnd = 0L;
        foreach (var row in Query(shop, "SELECT position, id, apples FROM outbox ORDER BY position"))
        {
            var position = row[0];
            var order = new Order(Id: row[1], Apples: row[2]);
            logEnd = (await producer.SendAsync(new("orders", $"{order.Id}", order))).Offset + 1;
            if (order.Id == crashAt) throw new CrashException($"the relay crashed after it had sent order {order.Id}");
            Query(shop, "DELETE FROM outbox WHERE position = $1", position);
        }
        return logEnd;
    }

    private static async Task SurviveAsync(Func<Task> run)
    {
        try
        {
            await run();
        }
        catch (CrashException crash)
        {
            Console.WriteLine($"  {crash.Message}");
        }
    }

    private static string Summary(List<long[]> orders) =>
        $"orders {string.Join(' ', orders.Select(row => row[0]))} with {orders.Sum(row => row[1])} apples";

    /// <summary>A pool would keep the file open after the sample.</summary>
    private static SqliteConnection Open(string file)
    {
        var database = new SqliteConnection($"Data Source={file};Pooling=false");
        database.Open();
        return database;
    }

    private static List<long[]> Query(string file, string sql, params long[] parameters)
    {
        using var database = Open(file);
        return Query(database, sql, parameters);
    }

    private static List<long[]> Query(SqliteConnection database, string sql, params long[] parameters)
    {
        using var command = database.CreateCommand();
        command.CommandText = sql;
        foreach (var (index, value) in parameters.Index()) command.Parameters.AddWithValue($"${index + 1}", value);
        using var reader = command.ExecuteReader();
        var rows = new List<long[]>();
        while (reader.Read()) rows.Add([.. Enumerable.Range(0, reader.FieldCount).Select(reader.GetInt64)]);
        return rows;
    }

    private sealed record Order(long Id, long Apples);

    private sealed class CrashException(string message) : Exception(message);
}
