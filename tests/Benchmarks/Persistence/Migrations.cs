using System.Diagnostics;
using System.Security.Cryptography;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Persistence;
using ActorBroker.Protocol;
using ActorBroker.Tests.Benchmarks.Sockets;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Persistence.Sql;
using Akka.Streams;

namespace ActorBroker.Tests.Benchmarks.Persistence;

/// <summary>Imports a journal from PostgreSQL with docs/samples/JournalMigration, kills that process midway, runs it again, and checks that
/// every entity recovers the same state. Entities have 100 interleaved events of 96 bytes, and every tenth event has a tag. Some entities
/// have a snapshot, and some of those have deleted half or all of their events.</summary>
internal static class Migrations
{
    private const int EventsOfEntity = 100;
    private const string Name = "bank";

    private static readonly TimeSpan Timeout = TimeSpan.FromHours(1);

    private static readonly string Tool =
        Repository.PathOf("docs", "samples", "JournalMigration", "bin", "Release", "net11.0", "JournalMigration.dll");

    /// <param name="exports">Whether to export the result to an empty database too, and check that.</param>
    /// <exception cref="InvalidOperationException">The tool failed, or an entity differs.</exception>
    public static async Task RunAsync(TextWriter output, int events, bool exports)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(events, 10_000); // A smaller import may end before it can be killed.
        string[] ids = [.. Enumerable.Range(0, events / EventsOfEntity).Select(i => $"account-{i}")];
        using var broker = ServerProcess.Broker();
        using var postgres = new Postgres();
        var brokers = $"127.0.0.1:{broker.Port}";
        using var sql = SqlSystem(postgres.ConnectionString);
        using var ours = ActorSystem.Create("ours", ConfigurationFactory.ParseString($$"""
            akka.loglevel = ERROR
            actorbroker.client.bootstrap.servers = "{{brokers}}"
            akka.persistence.journal { plugin = {{ActorBrokerPersistence.JournalId}}, actorbroker.topic = {{Name}}-events }
            akka.persistence.snapshot-store { plugin = {{ActorBrokerPersistence.SnapshotStoreId}}, actorbroker.topic = {{Name}}-snapshots }
            """).WithFallback(ActorBrokerPersistence.DefaultConfiguration));
        var stored = await FillAsync(sql, postgres, ids);
        var expected = await RecoverAsync(sql, ids);
        await RecoverAsync(ours, ids[..1]); // This creates the topics, so that their growth can be watched.

        var copied = await KillMidwayAsync(ours, ["import", brokers, Name, postgres.ConnectionString], stored);
        output.WriteLine($"Killed the import after {copied:N0} of {stored:N0} events.");
        var elapsed = await RunToolAsync(output, ["import", brokers, Name, postgres.ConnectionString]);
        output.WriteLine(
            $"The second run copied the other {stored - copied:N0} events and verified all in {elapsed.TotalSeconds:F1} s: "
            + $"{(stored - copied) / elapsed.TotalSeconds:N0} copied events/s, including its start and both comparisons.");
        RequireSame(output, "ActorBroker", expected, await RecoverAsync(ours, ids));
        await RequireTagsAsync(ours, postgres);
        if (!exports) return;

        await postgres.ExecuteAsync("CREATE DATABASE exported");
        var database = postgres.ConnectionString.Replace("Database=postgres", "Database=exported", StringComparison.Ordinal);
        await sql.Terminate(); // PostgreSQL accepts only 100 connections.
        Npgsql.NpgsqlConnection.ClearAllPools();
        elapsed = await RunToolAsync(output, ["export", brokers, Name, database]);
        output.WriteLine($"Exported and verified {stored:N0} events in {elapsed.TotalSeconds:F1} s: {stored / elapsed.TotalSeconds:N0}/s.");
        using var exported = SqlSystem(database);
        RequireSame(output, "the exported journal", expected, await RecoverAsync(exported, ids));
    }

    private static ActorSystem SqlSystem(string database) => ActorSystem.Create("sql", ConfigurationFactory.ParseString($$"""
        akka.loglevel = ERROR
        database { connection-string = "{{database}}", provider-name = "PostgreSQL.15", circuit-breaker.call-timeout = 60s }
        akka.persistence.journal { plugin = akka.persistence.journal.sql, sql = ${database} }
        akka.persistence.snapshot-store { plugin = akka.persistence.snapshot-store.sql, sql = ${database} }
        """).WithFallback(SqlPersistence.DefaultConfiguration));

    /// <returns>The number of events that are not deleted.</returns>
    private static async Task<long> FillAsync(ActorSystem sql, Postgres postgres, string[] ids)
    {
        await RecoverAsync(sql, ids[..1]); // The plugins create their tables.
        await postgres.ExecuteAsync($"""
            INSERT INTO journal (created, deleted, persistence_id, sequence_number, message, manifest, identifier, writer_uuid)
            SELECT {new DateTime(2020, 1, 1).Ticks} + n * 12345::bigint, false, 'account-' || (n % {ids.Length}), n / {ids.Length} + 1,
              decode(repeat(md5(n::text), 6), 'hex'), '', 4, 'writer'
            FROM generate_series(0, {(ids.Length * EventsOfEntity) - 1}) AS n;
            INSERT INTO tags (ordering_id, tag, sequence_nr, persistence_id)
            SELECT ordering, 'tenth', sequence_number, persistence_id FROM journal WHERE sequence_number % 10 = 0;
            ANALYZE
            """);
        long stored = ids.Length * EventsOfEntity;
        for (var i = 0; i < ids.Length; i += 20)
        {
            var deleteTo = i / 20 % 3 * EventsOfEntity / 2;
            var account = sql.ActorOf(Props.Create(() => new Account(ids[i])));
            await account.Ask<DeleteMessagesSuccess>(new SnapshotAndDelete(deleteTo), Timeout);
            sql.Stop(account);
            stored -= deleteTo;
        }
        return stored;
    }

    /// <returns>The number of events in the topic after the kill.</returns>
    private static async Task<long> KillMidwayAsync(ActorSystem ours, string[] arguments, long events)
    {
        await using var client = new KafkaClient(ActorBrokerClient.Get(ours).Options);
        var latest = new Dictionary<TopicPartition, long> { [new($"{Name}-events", 0)] = OffsetQueries.Latest };
        using var tool = Process.Start("dotnet", [Tool, .. arguments]);
        try
        {
            var waited = Stopwatch.StartNew();
            while (await CountAsync() < events * 2 / 5)
            {
                if (tool.HasExited || waited.Elapsed > Timeout) throw new InvalidOperationException("The import did not reach the middle.");
                await Task.Delay(5);
            }
        }
        finally
        {
            tool.Kill();
            await tool.WaitForExitAsync();
        }
        var copied = await CountAsync();
        return copied < events ? copied : throw new InvalidOperationException("The import had copied everything. Use more events.");

        async Task<long> CountAsync() => (await OffsetQueries.ListAsync(client, latest, default)).Single().Value.Value;
    }

    private static async Task<TimeSpan> RunToolAsync(TextWriter output, string[] arguments)
    {
        await output.FlushAsync(); // The tool writes to the same console.
        var elapsed = Stopwatch.StartNew();
        using var tool = Process.Start("dotnet", [Tool, .. arguments]);
        try
        {
            await tool.WaitForExitAsync().WaitAsync(Timeout);
        }
        finally
        {
            tool.Kill();
        }
        return tool.ExitCode == 0 ? elapsed.Elapsed : throw new InvalidOperationException($"The tool exited with {tool.ExitCode}.");
    }

    private static async Task<State[]> RecoverAsync(ActorSystem system, string[] ids)
    {
        var states = new State[ids.Length];
        await Parallel.ForAsync(0, ids.Length, new ParallelOptions { MaxDegreeOfParallelism = 16 }, async (i, cancellation) =>
        {
            var account = system.ActorOf(Props.Create(() => new Account(ids[i])));
            states[i] = await account.Ask<State>("state", TimeSpan.FromMinutes(2), cancellation);
            system.Stop(account);
        });
        return states;
    }

    /// <summary>The tool compares tags too, but would not notice if its own queries of the source returned none.</summary>
    private static async Task RequireTagsAsync(ActorSystem ours, Postgres postgres)
    {
        await using var source = Npgsql.NpgsqlDataSource.Create(postgres.ConnectionString);
        await using var count = source.CreateCommand("SELECT count(*) FROM tags JOIN journal ON ordering_id = ordering WHERE NOT deleted");
        var expected = await count.ExecuteScalarAsync();
        var actual = await ours.ReadJournalFor<ActorBrokerReadJournal>(ActorBrokerReadJournal.Identifier).CurrentEventsByTag("tenth")
            .RunAggregate(0L, (sum, _) => sum + 1, ours.Materializer());
        if (!actual.Equals(expected)) throw new InvalidOperationException($"{actual} events have the tag, instead of {expected}.");
    }

    private static void RequireSame(TextWriter output, string where, State[] expected, State[] actual)
    {
        foreach (var (before, after) in expected.Zip(actual))
            if (before != after || before.LastSequenceNr != EventsOfEntity)
                throw new InvalidOperationException($"An entity recovered {before} from PostgreSQL, and {after} from {where}.");
        output.WriteLine($"All {expected.Length:N0} entities recover the same state from {where}.");
    }

    private sealed record State(string PersistenceId, long LastSequenceNr, string Hash);

    private sealed record SnapshotAndDelete(long ToSequenceNr);

    /// <summary>Its state is a hash of all its events in their order.</summary>
    private sealed class Account(string id) : UntypedPersistentActor
    {
        private byte[] _hash = [];
        private long _deleteTo;
        private IActorRef _asker = ActorRefs.Nobody;

        public override string PersistenceId => id;

        protected override void OnRecover(object message)
        {
            if (message is SnapshotOffer offer) _hash = (byte[])offer.Snapshot;
            else if (message is byte[] bytes) _hash = SHA256.HashData([.. _hash, .. bytes]);
        }

        protected override void OnCommand(object message)
        {
            switch (message)
            {
                case "state":
                    Sender.Tell(new State(id, LastSequenceNr, Convert.ToHexString(_hash)));
                    break;
                case SnapshotAndDelete request:
                    _asker = Sender;
                    _deleteTo = request.ToSequenceNr;
                    SaveSnapshot(_hash);
                    break;
                case SaveSnapshotSuccess:
                    DeleteMessages(_deleteTo);
                    break;
                default:
                    _asker.Tell(message);
                    break;
            }
        }
    }
}
