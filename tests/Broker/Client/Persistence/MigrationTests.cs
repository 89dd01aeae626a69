using ActorBroker.Client;
using ActorBroker.Persistence;
using ActorBroker.Protocol.Kafka;
using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Persistence.Sql.Query;
using Akka.Streams;
using Akka.Streams.Dsl;

namespace ActorBroker.Tests.Broker.Client.Persistence;

/// <summary>Migrations from and to Akka.Persistence.Sql on SQLite. The tool's actor system has the application's event adapter, which
/// splits events on reading and tags them on writing.</summary>
[Trait("Category", "Process")]
public sealed class MigrationTests(PersistenceBroker broker) : PersistenceTest(broker), IDisposable
{
    private static readonly string[] Ids = ["a", "b", "trimmed", "only a snapshot", "erased"];

    private static readonly MigrationOptions Sql = new()
    {
        JournalId = "akka.persistence.journal.sql",
        ReadJournalId = SqlReadJournal.Identifier,
        SnapshotStoreId = "akka.persistence.snapshot-store.sql",
    };

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorbroker-");

    private string Old => Path.Combine(_folder.FullName, "old.db");

    private string New => Path.Combine(_folder.FullName, "new.db");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task An_import_and_an_export_preserve_all_that_recoveries_and_projections_see()
    {
        var sql = StartSql(Old);
        await FillAsync(sql);
        var phases = new List<MigrationPhase>();
        var imported = await ImportAsync(Sql with { OnProgress = progress => phases.Add(progress.Phase) });
        Assert.True(imported.IsComplete);
        Assert.Equal([5, 10, 10, 2], new[] { imported.Entities, imported.CopiedEvents, imported.VerifiedEvents, imported.CopiedSnapshots });
        Assert.Equal(["erased", "trimmed"], imported.IdsMissingSnapshot.Order());
        Assert.Contains("2 entities have deleted events that no snapshot covers", imported.ToString());
        Assert.Equal(Enum.GetValues<MigrationPhase>(), phases.Distinct());
        var expected = await DescribeAsync(sql);
        Assert.Equal(expected, await DescribeAsync(Start()));

        Assert.True((await JournalMigration.ExportAsync(Tool(New), Sql)).IsComplete);
        Assert.Equal(expected, await DescribeAsync(StartSql(New)));
        var again = await ImportAsync(Sql);
        Assert.Equal(0, again.CopiedEvents + again.CopiedSnapshots);
    }

    [Fact]
    public async Task A_second_run_copies_the_events_snapshots_and_deletions_since_the_first()
    {
        var sql = StartSql(Old);
        await FillAsync(sql);
        var first = await ImportAsync(Sql with
        {
            OnProgress = progress =>
            {
                // The callback is synchronous, and the write must happen between the phases.
                if (progress is { Phase: MigrationPhase.Copying, CopiedEvents: 10 }) Task.Run(WriteMeanwhileAsync).Wait();
            },
        });
        Assert.False(first.IsComplete);
        Assert.Equal(2, first.EntitiesBehind);

        await (await sql.EntityAsync("b")).DoAsync(actor => actor.SaveSnapshot("b"));
        await (await sql.EntityAsync("trimmed")).DoAsync(actor => actor.DeleteMessages(long.MaxValue));
        await (await sql.EntityAsync("only a snapshot")).DoAsync(actor => actor.DeleteSnapshots(SnapshotSelectionCriteria.Latest));
        Assert.True((await ImportAsync(Sql)).IsComplete);
        Assert.Equal(await DescribeAsync(sql), await DescribeAsync(Start()));

        async Task WriteMeanwhileAsync()
        {
            await (await sql.EntityAsync("b")).PersistAsync("red:meanwhile");
            await (await sql.EntityAsync("new")).PersistAsync("meanwhile");
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task An_interrupted_import_continues_without_duplicates(int partitions)
    {
        var layout = $"{ActorBrokerPersistence.JournalId}.partitions = {partitions}";
        var sql = StartSql(Old);
        // The first page of 1,000 events is copied, and the second one fails.
        foreach (var id in Ids) await (await sql.EntityAsync(id)).PersistAsync([Enumerable.Range(0, 210).Cast<object>().ToArray()]);
        await (await sql.EntityAsync("b")).PersistAsync(new Picky("large" + new string('x', 10_000)));
        var small = $"{layout}\n{ActorBrokerPersistence.JournalId}.topic-configs = [\"max.message.bytes=5000\"]";
        var failure = await Assert.ThrowsAsync<KafkaException>(() => ImportAsync(Sql, small));
        Assert.Contains("Event 211 of 'b'", failure.Message);

        var rest = await ImportAsync(Sql, layout);
        Assert.Equal(51, rest.CopiedEvents);
        Assert.Equal(1051, rest.VerifiedEvents);
        Assert.Equal((await DescribeAsync(sql)).Order(), (await DescribeAsync(Start(layout))).Order());
    }

    [Theory]
    [InlineData("new event", "its highest sequence number is 6 in the target, but 5")]
    [InlineData("new entity", "its highest sequence number is 1 in the target, but 0")]
    [InlineData("different event", "event 6 has a different payload")]
    [InlineData("deletion", "event 1 is missing from the target")]
    [InlineData("snapshot", "newer than any in the source")]
    public async Task A_target_that_has_diverged_is_rejected_before_anything_is_written(string change, string reason)
    {
        var sql = StartSql(Old);
        await FillAsync(sql);
        await ImportAsync(Sql);
        var ours = Start();
        var entity = await ours.EntityAsync(change == "new entity" ? "stranger" : "a");
        if (change == "deletion") await entity.DoAsync(actor => actor.DeleteMessages(1));
        else if (change == "snapshot") await entity.DoAsync(actor => actor.SaveSnapshot("newer"));
        else await entity.PersistAsync("only here");
        if (change == "different event") await (await sql.EntityAsync("a")).PersistAsync("only there");
        await (await sql.EntityAsync("b")).PersistAsync("not copied");
        var before = await DescribeAsync(ours);

        Assert.Contains(reason, (await Assert.ThrowsAsync<JournalMismatchException>(() => ImportAsync(Sql))).Message);
        Assert.Equal(before, await DescribeAsync(ours));
    }

    [Fact]
    public async Task An_export_to_the_old_journal_rolls_back_and_names_the_metadata_that_it_cannot_store()
    {
        var sql = StartSql(Old);
        await FillAsync(sql);
        await ImportAsync(Sql);
        var ours = Start();
        await (await ours.EntityAsync("erased")).PersistAsync("red:after the cut-over");

        var failure = await Assert.ThrowsAsync<JournalMismatchException>(() => JournalMigration.ExportAsync(Tool(Old), Sql));
        Assert.Contains("has Manifest 'adapted' in the source", failure.Message);
        Assert.True((await JournalMigration.ExportAsync(Tool(Old), Sql with { IgnoredMetadata = EventMetadata.Manifest })).IsComplete);
        var recovered = (await sql.EntityAsync("erased")).Recovered;
        Assert.Equal(["lost manifest: red:after the cut-over"], recovered.Events);
        Assert.Equal(3, recovered.LastSequenceNr);
    }

    [Fact]
    public async Task Manifests_are_preserved_from_a_journal_that_stores_them()
    {
        var other = Start($"{ActorBrokerPersistence.JournalId}.topic = {Topic}-other");
        await (await other.EntityAsync("a")).PersistAsync("red:1", "x+y");
        var tool = Start($$"""
            other-journal { class = "{{typeof(ActorBrokerJournal).AssemblyQualifiedName}}", topic = {{Topic}}-other }
            """);
        var options = new MigrationOptions
        {
            JournalId = "other-journal",
            ReadJournalId = ActorBrokerReadJournal.Identifier,
            SnapshotStoreId = null,
        };
        Assert.Equal(2, (await JournalMigration.ImportAsync(tool.System, options, [])).CopiedEvents);
        Assert.Equal(["red:1", "x", "y"], (await Start().EntityAsync("a")).Recovered.Events);
    }

    [Fact]
    public async Task A_journal_without_a_global_order_is_copied_entity_by_entity()
    {
        var sql = StartSql(Old);
        await FillAsync(sql);
        var provider = $"{SqlReadJournal.Identifier}.class = \"{typeof(QueriesById).AssemblyQualifiedName}\"";
        Assert.True((await ImportAsync(Sql, provider)).IsComplete);
        Assert.Equal((await DescribeAsync(sql)).Order(), (await DescribeAsync(Start())).Order());
    }

    [Fact]
    public async Task A_projection_that_is_behind_continues_at_its_next_event_as_the_guide_shows()
    {
        var sql = StartSql(Old);
        await FillAsync(sql);
        await ImportAsync(Sql);
        var ours = Start();
        var oldQueries = (SqlReadJournal)sql.AnyQueries;
        var all = await sql.ListAsync(oldQueries.CurrentEventsByTag("red", Offset.NoOffset()));
        for (var processed = 0; processed < all.Count; processed++)
        {
            var oldOffset = processed == 0 ? Offset.NoOffset() : all[processed - 1].Offset;
            var next = await oldQueries.CurrentEventsByTag("red", oldOffset)
                .RunWith(Sink.First<EventEnvelope>(), sql.System.Materializer());
            var offset = await ours.Queries.CurrentEventsByTag("red")
                .TakeWhile(each => each.PersistenceId != next.PersistenceId || each.SequenceNr != next.SequenceNr)
                .RunAggregate(Offset.NoOffset(), (_, each) => each.Offset, ours.System.Materializer());
            var rest = await ours.ListAsync(ours.Queries.CurrentEventsByTag("red", offset));
            Assert.Equal(all.Skip(processed).Select(each => each.Timestamp), rest.Select(each => each.Timestamp));
        }
    }

    [Fact]
    public async Task An_empty_source_or_an_unknown_plugin_is_an_error()
    {
        await Assert.ThrowsAsync<InvalidOperationException>(() => JournalMigration.ImportAsync(Tool(Old), Sql, []));
        await Assert.ThrowsAsync<ConfigurationException>(() => ImportAsync(Sql with { JournalId = "akka.persistence.journal.typo" }));
    }

    [Fact]
    public async Task A_wrong_snapshot_store_is_rejected_and_the_target_keeps_its_snapshots()
    {
        await FillAsync(StartSql(Old));
        await ImportAsync(Sql);
        var wrong = $"{Sql.SnapshotStoreId}.connection-string = \"Data Source={New}\"";
        Assert.Contains("has no snapshots", (await Assert.ThrowsAsync<InvalidOperationException>(() => ImportAsync(Sql, wrong))).Message);
        Assert.Equal("all that is left", (await Start().EntityAsync("only a snapshot")).Recovered.Snapshot?.Snapshot);
    }

    [Theory]
    [InlineData("trimmed", "the source is missing snapshot 3")]
    [InlineData("a", "newer than any in the source")]
    public async Task A_snapshot_that_the_source_cannot_replace_is_deleted_only_on_request(string id, string reason)
    {
        var sql = StartSql(Old);
        await FillAsync(sql);
        var entity = await sql.EntityAsync(id);
        await entity.DoAsync(actor => actor.SaveSnapshot("newest"));
        await ImportAsync(Sql);
        await entity.DoAsync(actor => actor.DeleteSnapshot(actor.LastSequenceNr));

        Assert.Contains(reason, (await Assert.ThrowsAsync<JournalMismatchException>(() => ImportAsync(Sql))).Message);
        var ours = Start();
        Assert.Equal("newest", (await ours.EntityAsync(id)).Recovered.Snapshot?.Snapshot);
        Assert.True((await ImportAsync(Sql with { AllowSnapshotLoss = true })).IsComplete);
        Assert.Equal(await DescribeAsync(sql), await DescribeAsync(ours));
    }

    [Fact]
    public async Task An_import_in_small_pages_verifies_every_event_and_leaves_only_the_latest_snapshot()
    {
        var sql = StartSql(Old);
        await FillAsync(sql);
        Assert.Equal(10, (await ImportAsync(Sql with { PageSize = 2 })).VerifiedEvents);
        await (await sql.EntityAsync("a")).DoAsync(actor => actor.SaveSnapshot("newest"));
        await ImportAsync(Sql);
        var ours = Start();
        Assert.Equal("newest", (await ours.EntityAsync("a")).Recovered.Snapshot?.Snapshot);
        Assert.Null((await ours.EntityAsync("a", new Recovery(new SnapshotSelectionCriteria(4)))).Recovered.Snapshot);
    }

    [Theory]
    [InlineData("journal", "different payload")]
    [InlineData("snapshot-store", "latest snapshot differs")]
    public async Task A_serializer_that_drops_data_fails_the_verification(string plugin, string reason)
    {
        var entity = await StartSql(Old).EntityAsync("a");
        await entity.PersistAsync(plugin == "journal" ? new Note { Text = "lost" } : "1");
        if (plugin != "journal") await entity.DoAsync(actor => actor.SaveSnapshot(new Note { Text = "lost" }));
        var lossy = $"""
            akka.actor.serializers.lossy = "{typeof(LossySerializer).AssemblyQualifiedName}"
            akka.persistence.{plugin}.actorbroker.serializer = lossy
            """;
        Assert.Contains(reason, (await Assert.ThrowsAsync<JournalMismatchException>(() => ImportAsync(Sql, lossy))).Message);
    }

    [Fact]
    public async Task A_custom_comparer_is_final()
    {
        await (await StartSql(Old).EntityAsync("a")).PersistAsync("1");
        var never = EqualityComparer<object>.Create((_, _) => false);
        await Assert.ThrowsAsync<JournalMismatchException>(() => ImportAsync(Sql with { PayloadComparer = never }));
    }

    [Fact]
    public async Task An_export_or_a_rejected_import_leaves_the_topics_as_they_are()
    {
        await using var client = await ActorBrokerClient.ConnectAsync(Broker.BootstrapServers);
        var missing = await Assert.ThrowsAsync<ConfigurationException>(() => JournalMigration.ExportAsync(Tool(New), Sql));
        Assert.Contains("does not exist", missing.Message);
        await Assert.ThrowsAsync<TopicNotFoundException>(() => client.Admin.DescribeConfigsAsync(ConfigResourceType.Topic, Topic));

        const string Lag = "max.compaction.lag.ms";
        var both = $"topic-configs = [\"{Lag}=5000\"]";
        var ours = Start($"{ActorBrokerPersistence.JournalId}.{both}\n{ActorBrokerPersistence.SnapshotStoreId}.{both}");
        await (await ours.EntityAsync("a")).PersistAsync("only here");
        Assert.True((await JournalMigration.ExportAsync(Tool(New), Sql with { IgnoredMetadata = EventMetadata.Manifest })).IsComplete);
        await Assert.ThrowsAsync<JournalMismatchException>(() => ImportAsync(Sql));
        foreach (var topic in new[] { Topic, $"{Topic}-snapshots" })
            Assert.Equal("5000", (await client.Admin.DescribeConfigsAsync(ConfigResourceType.Topic, topic))[Lag].Value);
    }

    private ActorSystem Tool(string database, string hocon = "") =>
        Start(OurConfig(hocon).WithFallback(SqlConfig(database)), Node.OurQueries).System;

    private Task<MigrationProgress> ImportAsync(MigrationOptions options, string hocon = "") =>
        JournalMigration.ImportAsync(Tool(Old, hocon), options, unlistedIds: Ids);

    private static async Task FillAsync(Node node)
    {
        var entities = new Dictionary<string, Entity>();
        foreach (var id in Ids) entities[id] = await node.EntityAsync(id);
        await entities["a"].PersistAsync("red:1", "split+event");
        await entities["b"].PersistAsync(new Picky("with a serializer manifest"), 42);
        await entities["a"].DoAsync(actor => actor.SaveSnapshot("old"));
        await entities["a"].PersistAsync("blue:3");
        await entities["a"].DoAsync(actor => actor.SaveSnapshot(new Picky("latest")));
        foreach (var id in Ids[2..]) await entities[id].PersistAsync("red:deleted", "red:2");
        await entities["a"].PersistAsync([new object[] { "4", "red:5" }]);
        await entities["trimmed"].PersistAsync("3");
        await entities["b"].PersistAsync("red:last");
        await entities["trimmed"].DoAsync(actor => actor.DeleteMessages(1));
        await entities["only a snapshot"].DoAsync(actor => actor.SaveSnapshot("all that is left"));
        foreach (var id in Ids[3..]) await entities[id].DoAsync(actor => actor.DeleteMessages(2));
    }

    /// <summary>What the application sees: each entity's recovery, and all events in their global order.</summary>
    private static async Task<List<string>> DescribeAsync(Node node)
    {
        var lines = await node.ListAsync(((ICurrentAllEventsQuery)node.AnyQueries).CurrentAllEvents(Offset.NoOffset())
            .Select(each => $"{each.PersistenceId} {each.SequenceNr} {each.Timestamp} {each.Event} [{string.Join(' ', each.Tags)}]"));
        foreach (var id in Ids)
        {
            var (offer, events, highest) = (await node.EntityAsync(id)).Recovered;
            lines.Add(
                $"{id}: {offer?.Snapshot} {offer?.Metadata.SequenceNr} {offer?.Metadata.Timestamp.Ticks} "
                + $"[{string.Join(' ', events)}] {highest}");
        }
        return lines;
    }

    /// <summary>It has no value equality and no binding.</summary>
    public sealed class Note
    {
        public string Text { get; set; } = "";
    }

    public sealed class LossySerializer(ExtendedActorSystem system) : Akka.Serialization.Serializer(system)
    {
        public override int Identifier => 4712;

        public override bool IncludeManifest => false;

        public override byte[] ToBinary(object obj) => [0];

        public override object FromBinary(byte[] bytes, Type type) => new Note();
    }

    /// <summary>Only the queries that a migration requires.</summary>
    public sealed class QueriesById(ExtendedActorSystem system, Config config)
        : IReadJournalProvider, ICurrentPersistenceIdsQuery, ICurrentEventsByPersistenceIdQuery
    {
        private readonly SqlReadJournal _sql = new(system, config);

        public IReadJournal GetReadJournal() => this;

        public Source<string, NotUsed> CurrentPersistenceIds() => _sql.CurrentPersistenceIds();

        public Source<EventEnvelope, NotUsed> CurrentEventsByPersistenceId(string persistenceId, long fromSequenceNr, long toSequenceNr) =>
            _sql.CurrentEventsByPersistenceId(persistenceId, fromSequenceNr, toSequenceNr);
    }
}
