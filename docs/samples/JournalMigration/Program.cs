using ActorBroker.Persistence;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Persistence.Sql;
using Akka.Persistence.Sql.Query;
using Npgsql;

if (args is not [("import" or "export") and var direction, var brokers, var name, var database])
{
    Console.Error.WriteLine("Usage: JournalMigration import|export BOOTSTRAP_SERVERS NAME CONNECTION_STRING");
    return 2;
}

// Add your application's serializers and their bindings here, and its partitions and topic-configs.
var connection = $"""connection-string = {database.ToHocon()}, provider-name = "PostgreSQL.15" """;
var config = ConfigurationFactory.ParseString($$"""
    akka.loglevel = WARNING
    actorbroker.client.bootstrap.servers = {{brokers.ToHocon()}}
    akka.persistence {
      journal.actorbroker.topic = {{$"{name}-events".ToHocon()}}
      snapshot-store.actorbroker.topic = {{$"{name}-snapshots".ToHocon()}}
      journal.plugin = akka.persistence.journal.sql
      journal.sql { {{connection}}, circuit-breaker.call-timeout = 60s }
      snapshot-store.sql { {{connection}}, circuit-breaker.call-timeout = 60s }
      # These settings let the query read larger pages, and wait less at the gaps that deleted events have left.
      query.journal.sql { {{connection}}, max-buffer-size = 5000, refresh-interval = 100ms }
      query.journal.sql.journal-sequence-retrieval.query-delay = 200ms
      query.journal.sql { tag-read-mode = Csv, default.journal.table-name = migration_events }
    }
    """);
var system = ActorSystem.Create("migration", config.WithFallback(SqlPersistence.DefaultConfiguration));

var options = new MigrationOptions
{
    JournalId = "akka.persistence.journal.sql",
    ReadJournalId = SqlReadJournal.Identifier,
    SnapshotStoreId = "akka.persistence.snapshot-store.sql",
    OnProgress = Console.WriteLine,
};
await using var postgres = NpgsqlDataSource.Create(database);
try
{
    // The journal creates missing tables before its first response.
    await Persistence.Instance.Apply(system).JournalFor(options.JournalId)
        .Ask<RecoverySuccess>(replyTo => new ReplayMessages(1, 0, 0, "none", replyTo), options.Timeout, CancellationToken.None);
    if (await HasCsvTagsAsync())
    {
        Console.Error.WriteLine("The journal stores tags as CSV, and this tool's view would drop them. README.md says what to change.");
        return 2;
    }
    await CreateViewAsync();
    var result = direction == "import"
        ? await JournalMigration.ImportAsync(system, options, await ReadAllIdsAsync())
        : await JournalMigration.ExportAsync(system, options);
    foreach (var id in result.IdsMissingSnapshot) Console.Error.WriteLine($"No snapshot covers the deleted events of '{id}'.");
    if (!result.IsComplete) Console.WriteLine("The source received writes during this run. Run it again.");
    return result.IsComplete ? 0 : 3;
}
catch (JournalMismatchException e)
{
    Console.Error.WriteLine(e.Message);
    return 1;
}
finally
{
    await system.Terminate();
    await using var drop = postgres.CreateCommand("DROP VIEW IF EXISTS migration_events");
    await drop.ExecuteNonQueryAsync();
}

// Verification reads through the view too, so it would not notice tags that are only in the journal's own column.
async Task<bool> HasCsvTagsAsync()
{
    var mode = system.Settings.Config.GetString("akka.persistence.journal.sql.tag-write-mode");
    if (string.Equals(mode, "Csv", StringComparison.OrdinalIgnoreCase)) return true;
    await using var column = postgres.CreateCommand(
        "SELECT EXISTS (SELECT FROM pg_attribute WHERE attrelid = 'journal'::regclass AND attname = 'tags')");
    if (await column.ExecuteScalarAsync() is false) return false;
    await using var rows = postgres.CreateCommand("""
        SELECT EXISTS (
          SELECT FROM journal j
          WHERE NOT j.deleted AND btrim(j.tags, ';') <> '' AND NOT EXISTS (SELECT FROM tags t WHERE t.ordering_id = j.ordering))
        """);
    rows.CommandTimeout = (int)options.Timeout.TotalSeconds;
    return await rows.ExecuteScalarAsync() is true;
}

// In the default tag mode, the plugin's queries scan the whole tag table for each event. This view looks the tags up by their index.
async Task CreateViewAsync()
{
    await using var create = postgres.CreateCommand("""
        CREATE OR REPLACE VIEW migration_events AS
        SELECT ordering, created, deleted, persistence_id, sequence_number, message, manifest, identifier, writer_uuid,
          (SELECT string_agg(tag, ';') FROM tags WHERE ordering_id = ordering) AS tags
        FROM journal
        """);
    await create.ExecuteNonQueryAsync();
}

// The plugin's query omits entities whose events are all deleted. Their snapshots and sequence numbers must be copied too.
async Task<List<string>> ReadAllIdsAsync()
{
    var ids = new List<string>();
    foreach (var table in new[] { "journal", "journal_metadata", "snapshot" })
    {
        await using var exists = postgres.CreateCommand($"SELECT to_regclass('{table}') IS NOT NULL");
        if (await exists.ExecuteScalarAsync() is false && table != "journal") continue;
        await using var select = postgres.CreateCommand($"SELECT DISTINCT persistence_id FROM {table}");
        await using var rows = await select.ExecuteReaderAsync();
        while (await rows.ReadAsync()) ids.Add(rows.GetString(0));
    }
    return ids;
}
