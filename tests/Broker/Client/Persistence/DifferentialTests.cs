using Akka.Persistence;
using Akka.Persistence.Query;

namespace ActorBroker.Tests.Broker.Client.Persistence;

/// <summary>The same random steps give the same answers from this plugin and from Akka.Persistence.Sql on SQLite.</summary>
[Trait("Category", "Process")]
public sealed class DifferentialTests(PersistenceBroker broker) : PersistenceTest(broker)
{
    private static readonly string[] Ids = ["a", "b", "c"];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Random_writes_deletions_snapshots_recoveries_and_queries_agree(int seed)
    {
        var folder = Directory.CreateTempSubdirectory("actorbroker-");
        var sql = StartSql($"{folder.FullName}/journal.db");
        // Small segments and frequent compactions let the steps meet sorted runs and removed events.
        var ours = Start("""akka.persistence.journal.actorbroker.topic-configs = ["segment.bytes=2000", "min.cleanable.dirty.ratio=0"]""");

        // The SQL plugin does not store the manifest of an event adapter.
        var expected = RunAsync(sql, seed).Select(line => line.Replace("lost manifest: ", "", StringComparison.Ordinal));
        Assert.Equal(await expected.ToListAsync(), await RunAsync(ours, seed).ToListAsync());
        await sql.System.Terminate();
        folder.Delete(recursive: true);
    }

    private static async IAsyncEnumerable<string> RunAsync(Node node, int seed)
    {
        var random = new Random(seed);
        var entities = new Dictionary<string, Entity>();
        var highest = Ids.ToDictionary(id => id, _ => 0);
        foreach (var id in Ids) entities[id] = await node.EntityAsync(id);
        for (var step = 0; step < 150; step++)
        {
            var id = Ids[random.Next(Ids.Length)];
            var low = random.Next(highest[id] + 1);
            var high = random.Next(highest[id] + 1);
            switch (random.Next(10))
            {
                case 0:
                    yield return $"{step} delete {(await entities[id].DoAsync(actor => actor.DeleteMessages(low))).GetType().Name}";
                    break;
                case 1:
                    yield return $"{step} save {(await entities[id].DoAsync(actor => actor.SaveSnapshot($"s{step}"))).GetType().Name}";
                    break;
                case 2:
                    yield return $"{step} {(await entities[id].DoAsync(actor => actor.DeleteSnapshots(new(low)))).GetType().Name}";
                    break;
                case 3 or 4:
                    var recovery =
                        random.Next(2) == 0 ? Recovery.Default : new(new SnapshotSelectionCriteria(low), high, random.Next(1, 9));
                    var (snapshot, events, last) = (entities[id] = await node.EntityAsync(id, recovery)).Recovered;
                    yield return $"{step} recover {snapshot?.Metadata.SequenceNr} {snapshot?.Snapshot} [{string.Join(' ', events)}] {last}";
                    break;
                case 5:
                    yield return await TextAsync(
                        ((ICurrentEventsByPersistenceIdQuery)node.AnyQueries).CurrentEventsByPersistenceId(id, low, high));
                    break;
                default:
                    var atomic = Enumerable.Range(0, random.Next(1, 4)).Select(
                        i => (object)$"{(random.Next(2) == 0 ? "red" : "blue")}:{step}.{i}").ToArray();
                    highest[id] += atomic.Length + 1;
                    yield return $"{step} persist {(await entities[id].PersistAsync(atomic, new Picky($"{step}"))).Count}";
                    break;
            }
        }
        // The SQL plugin hides events until its polling has seen that no sequence number is missing before them.
        await entities["a"].PersistAsync("red:last");
        var byTag = ((ICurrentEventsByTagQuery)node.AnyQueries).CurrentEventsByTag("red", Offset.NoOffset());
        await UntilAsync(
            async () => (await node.EventsAsync(byTag)).Exists(each => $"{each}".EndsWith("red:last", StringComparison.Ordinal)));
        yield return await TextAsync(byTag);
        yield return await TextAsync(((ICurrentAllEventsQuery)node.AnyQueries).CurrentAllEvents(Offset.NoOffset()));

        async Task<string> TextAsync(Akka.Streams.Dsl.Source<EventEnvelope, Akka.NotUsed> query) =>
            string.Join(' ', (await node.ListAsync(query)).Select(each => $"{each.PersistenceId}#{each.SequenceNr}={each.Event}"));
    }
}
