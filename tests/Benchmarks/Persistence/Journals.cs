using System.Diagnostics;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Persistence;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Benchmarks.Harness;
using ActorBroker.Tests.Benchmarks.Sockets;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Persistence.Sql;
using Akka.Persistence.Sql.Query;
using Akka.Streams;
using Akka.Streams.Dsl;

namespace ActorBroker.Tests.Benchmarks.Persistence;

/// <summary>ActorBroker.Persistence against Akka.Persistence.Sql on PostgreSQL. Each has one server on this machine, which flushes before
/// it answers. Events have 100 bytes, and each entity waits for one write before its next.</summary>
internal static class Journals
{
    private const int EventsOfEntity = 100;
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan RunTime = TimeSpan.FromSeconds(3);

    /// <param name="storedEvents">The size of the journals in which entities are recovered.</param>
    public static async Task RunAsync(TextWriter output, int storedEvents)
    {
        using var broker = ServerProcess.Broker();
        using var postgres = new Postgres();
        var database = $"""connection-string = "{postgres.ConnectionString}", provider-name = "PostgreSQL.15" """;
        using var ours = ActorSystem.Create("ours", ConfigurationFactory.ParseString($"""
            akka.loglevel = ERROR
            akka.persistence.journal.plugin = akka.persistence.journal.actorbroker
            actorbroker.client.bootstrap.servers = "127.0.0.1:{broker.Port}"
            """).WithFallback(ActorBrokerPersistence.DefaultConfiguration));
        using var sql = ActorSystem.Create("sql", ConfigurationFactory.ParseString($$"""
            akka.loglevel = ERROR
            akka.persistence.journal.plugin = akka.persistence.journal.sql
            akka.persistence.journal.sql { {{database}}, circuit-breaker.call-timeout = 60s }
            akka.persistence.query.journal.sql { {{database}}, write-plugin = akka.persistence.journal.sql }
            akka.persistence.query.journal.fast-sql { {{database}}, write-plugin = akka.persistence.journal.sql }
            akka.persistence.query.journal.fast-sql.plugin-id = fast-sql
            akka.persistence.query.journal.fast-sql { refresh-interval = 10ms, journal-sequence-retrieval.query-delay = 10ms }
            """).WithFallback(SqlPersistence.DefaultConfiguration).WithFallback(
            SqlPersistence.DefaultQueryConfiguration.MoveTo("akka.persistence.query.journal.fast-sql")));

        output.WriteLine("Live query of all events, from the call of Persist:");
        output.WriteLine($"  ActorBroker  {await DelayAsync<ActorBrokerReadJournal>(ours, ActorBrokerReadJournal.Identifier, 2000)}");
        output.WriteLine($"  SQL          {await DelayAsync<SqlReadJournal>(sql, SqlReadJournal.Identifier, 6)}");
        output.WriteLine($"  SQL, 10 ms   {await DelayAsync<SqlReadJournal>(sql, "akka.persistence.query.journal.fast-sql", 200)}");

        var pairs = new Pairs(output, rounds: 3);
        foreach (var count in new[] { 1, 1000 })
            await pairs.RunAsync(
                $"{count} entities (bare: SQL)", "events/s", 5, () => PersistAsync(ours, count), () => PersistAsync(sql, count));

        var entities = storedEvents / EventsOfEntity;
        await FillAsync(ours, entities);
        output.WriteLine($"Recovery of an entity whose {EventsOfEntity} events are spread over {storedEvents:N0}:");
        output.WriteLine($"  ActorBroker  {await RecoverAsync(ours, entities)}");
        await postgres.ExecuteAsync($"""
            INSERT INTO journal (created, deleted, persistence_id, sequence_number, message, manifest, identifier, writer_uuid)
            SELECT 0, false, 'old-' || (n % {entities}), n / {entities} + 1, decode(repeat('00', 100), 'hex'), '', 4, 'w'
            FROM generate_series(0, {(entities * EventsOfEntity) - 1}) AS n
            """);
        await postgres.ExecuteAsync("VACUUM ANALYZE journal");
        await postgres.ExecuteAsync("CHECKPOINT");
        output.WriteLine($"  SQL          {await RecoverAsync(sql, entities)}");
    }

    private static async Task<Sample> PersistAsync(ActorSystem system, int count)
    {
        var entities = await Task.WhenAll(Enumerable.Range(0, count).Select(_ => StartAsync(system, $"{Guid.NewGuid()}")));
        var started = Stopwatch.GetTimestamp();
        var events = await Task.WhenAll(entities.Select(entity => entity.Ask<long>(RunTime, MaxWait)));
        var rate = events.Sum() / Stopwatch.GetElapsedTime(started).TotalSeconds;
        foreach (var entity in entities) system.Stop(entity);
        return new(rate);
    }

    private static async Task<Percentiles> DelayAsync<TQueries>(ActorSystem system, string plugin, int count)
        where TQueries : IAllEventsQuery
    {
        var id = $"{Guid.NewGuid()}";
        var entity = await StartAsync(system, id);
        var events = system.ReadJournalFor<TQueries>(plugin).AllEvents(Offset.NoOffset()).Where(envelope => envelope.PersistenceId == id);
        var (stop, seen) = events.ViaMaterialized(KillSwitches.Single<EventEnvelope>(), Keep.Right)
            .ToMaterialized(Sink.Queue<EventEnvelope>(), Keep.Both).Run(system.Materializer());
        var delays = new double[count];
        for (var i = 0; i < count; i++)
        {
            var started = Stopwatch.GetTimestamp();
            var stored = entity.Ask<long>(TimeSpan.FromTicks(1), MaxWait);
            await seen.PullAsync().WaitAsync(MaxWait);
            delays[i] = Stopwatch.GetElapsedTime(started).TotalMicroseconds;
            await stored;
        }
        stop.Shutdown();
        return new(delays[(count / 4)..]);
    }

    /// <summary>Writes the records that the entities would write, each in a batch of its own as the plugin does.</summary>
    private static async Task FillAsync(ActorSystem system, int entities)
    {
        await using var client = new KafkaClient(ActorBrokerClient.Get(system).Options);
        var topic = (await client.RefreshAsync(["akka-events"], default)).RequireTopic("akka-events");
        var connection = await client.AnyAsync(default);
        for (var number = 1; number <= EventsOfEntity; number++)
            foreach (var some in Enumerable.Range(0, entities).Chunk(4000))
            {
                var batches = Array.ConvertAll(some, entity => new ProduceRequest.Partition(0, BatchOf(entity, number)));
                var response = await connection.SendAsync(
                    new ProduceRequest { Acks = -1, TimeoutMs = 30_000, TopicData = [new(topic.Name!, topic.TopicId, batches)] }, default);
                foreach (var result in response.Responses[0].PartitionResponses)
                    KafkaException.ThrowIfError(result.ErrorCode, result.ErrorMessage);
            }

        static byte[] BatchOf(int entity, int number)
        {
            using var batch = new RecordBatchBuilder();
            batch.Append(
                DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), Encoding.UTF8.GetBytes($"old-{entity}"), new byte[100],
                [
                    new("ab-sequence", Encoding.UTF8.GetBytes($"{number}")), new("akka-serializer", "4"u8.ToArray()),
                    new("akka-writer", new byte[36]),
                ]);
            return batch.Build();
        }
    }

    private static async Task<Percentiles> RecoverAsync(ActorSystem system, int entities)
    {
        var times = new double[1200];
        var random = new Random(1);
        for (var i = 0; i < times.Length; i++)
        {
            var started = Stopwatch.GetTimestamp();
            var entity = await StartAsync(system, $"old-{random.Next(entities)}", EventsOfEntity);
            times[i] = Stopwatch.GetElapsedTime(started).TotalMicroseconds;
            system.Stop(entity);
        }
        return new(times[200..]);
    }

    private static async Task<IActorRef> StartAsync(ActorSystem system, string id, int expectedEvents = 0)
    {
        var entity = system.ActorOf(Props.Create(() => new Entity(id)));
        var recovered = await entity.Ask<int>("recovered", MaxWait);
        return recovered == expectedEvents ? entity : throw new InvalidOperationException($"{id} has recovered {recovered} events");
    }

    /// <summary>Persists one event after the other for the time that it is asked to, and at least one.</summary>
    private sealed class Entity(string id) : UntypedPersistentActor
    {
        private static readonly byte[] Event = new byte[100];
        private int _recovered;

        public override string PersistenceId => id;

        public override Recovery Recovery => new(SnapshotSelectionCriteria.None);

        protected override void OnRecover(object message) => _recovered += message is byte[]? 1 : 0;

        protected override void OnCommand(object message)
        {
            if (message is TimeSpan time) PersistNext(Stopwatch.GetTimestamp(), time, LastSequenceNr);
            else Sender.Tell(_recovered);
        }

        private void PersistNext(long started, TimeSpan time, long first) => Persist(Event, _ =>
        {
            if (Stopwatch.GetElapsedTime(started) < time) PersistNext(started, time, first);
            else Sender.Tell(LastSequenceNr - first);
        });
    }
}
