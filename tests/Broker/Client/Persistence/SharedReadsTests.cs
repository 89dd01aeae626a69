using ActorBroker.Persistence;
using ActorBroker.Persistence.Queries;
using ActorBroker.Persistence.Topics;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using Xunit.Abstractions;

namespace ActorBroker.Tests.Broker.Client.Persistence;

public sealed class SharedReadsTests(PersistenceBroker broker, ITestOutputHelper output) : PersistenceTest(broker)
{
    private const int Queries = 300;

    [Theory]
    [Trait("Category", "Process")]
    [InlineData("id", 1)]
    [InlineData("id", 4)]
    [InlineData("tag", 1)]
    public async Task Live_queries_share_their_connections_and_fetch_each_event_once(string kind, int partitions)
    {
        using var relay = new LossyRelay();
        await using var behind = await relay.StartBrokerAsync();
        var node = Start($"""
            actorbroker.client.bootstrap.servers = "{relay.Address}"
            {ActorBrokerPersistence.JournalId}.partitions = {partitions}
            """);
        var ids = Enumerable.Range(0, Queries).Select(i => $"e{i}").ToList();
        var entities = await Task.WhenAll(ids.Select(id => node.EntityAsync(id)));
        await Task.WhenAll(entities.Select((entity, i) => entity.PersistAsync($"{ids[i]}:old")));
        var connections = relay.Connections;
        var openBefore = relay.OpenConnections;
        var bytes = relay.ResponseBytes;

        var stop = KillSwitches.Shared("queries");
        var queries = ids.ConvertAll(id => node.Pull(
            (kind == "id" ? node.Queries.EventsByPersistenceId(id, 0, long.MaxValue) : node.Queries.EventsByTag(id))
            .Via(stop.Flow<EventEnvelope>())));
        for (var i = 0; i < Queries; i++) Assert.Equal($"{ids[i]}:old", (await queries[i]()).Event);
        var text = new string('x', 1000);
        await Task.WhenAll(entities.Select((entity, i) => entity.PersistAsync($"{ids[i]}:{text}")));
        for (var i = 0; i < Queries; i++) Assert.Equal($"{ids[i]}:{text}", (await queries[i]()).Event);

        // The queries have one connection for the key index, and their shared reader has two.
        await UntilAsync(() => relay.OpenConnections >= openBefore + 3);
        output.WriteLine($"{Queries} queries: {relay.Connections - connections} connections, {relay.ResponseBytes - bytes} bytes");
        Assert.InRange(relay.Connections - connections, 1, 12);
        Assert.InRange(relay.ResponseBytes - bytes, Queries * text.Length, 6 * Queries * text.Length);
        var open = relay.OpenConnections;
        stop.Shutdown();
        await UntilAsync(() => relay.OpenConnections < open);
        await node.System.Terminate();
    }

    [Fact]
    public async Task A_live_query_that_falls_just_behind_a_shared_reader_opens_no_connections()
    {
        using var relay = new LossyRelay();
        await using var behind = await relay.StartBrokerAsync();
        var node = Start($"actorbroker.client.bootstrap.servers = \"{relay.Address}\"");
        var entity = await node.EntityAsync("a");
        var journal = PluginTopic.OfJournal(node.System.Settings.Config.GetConfig(ActorBrokerPersistence.JournalId));
        var reads = new SharedReads(ActorBrokerPersistence.TopicOf(node.System, journal.ForQueries()));
        using var query = new EntityEvents(new(reads.Topic), reads, "a", 0, long.MaxValue, isLive: true);
        async Task<IEnumerable<long>> NextAsync() =>
            (await query.ReadAsync(CancellationToken.None).WaitAsync(Node.MaxWait))!.Select(stored => stored.SequenceNr);
        await entity.PersistAsync("first");
        Assert.Equal([1], await NextAsync());
        Assert.Empty(await NextAsync()); // There is no shared reader yet, so the next read would open one.

        await entity.PersistAsync("second");
        await entity.PersistAsync("third");
        using var ahead = new TopicScan(reads, [2], isLive: true);
        Assert.Single((await ahead.ReadAsync(CancellationToken.None).WaitAsync(Node.MaxWait))!);
        var connections = relay.Connections;

        Assert.Equal([2, 3], await NextAsync());
        Assert.Equal(connections, relay.Connections);
        await node.System.Terminate();
    }

    [Fact]
    public async Task A_stalled_query_delays_no_other_and_later_gets_every_event_once()
    {
        var node = Start();
        var entity = await node.EntityAsync("a");
        await entity.PersistAsync("first");
        Func<Task<EventEnvelope>>[] Both() =>
            [node.Pull(node.Queries.EventsByPersistenceId("a", 0, long.MaxValue)), node.Pull(node.Queries.AllEvents())];
        var stalled = Both();
        var fast = Both();
        foreach (var next in stalled.Concat(fast)) Assert.Equal(1, (await next()).SequenceNr);

        var large = new byte[500_000];
        var last = 2 * RecordWindow.MaxBytes / large.Length;
        for (var number = 2; number <= last; number++)
        {
            await entity.PersistAsync(large);
            foreach (var next in fast) Assert.Equal(number, (await next()).SequenceNr);
        }
        foreach (var next in stalled)
            for (var number = 2; number <= last; number++) Assert.Equal(number, (await next()).SequenceNr);
        await entity.PersistAsync("together again");
        foreach (var next in stalled.Concat(fast)) Assert.Equal("together again", (await next()).Event);
    }

    [Fact]
    public void A_window_evicts_its_oldest_records_instead_of_growing()
    {
        var window = new RecordWindow([0]);
        for (var offset = 0; offset < 100; offset++) window.Add(new(0, offset + 1, [new(0, offset, "a", null)], RecordWindow.MaxBytes / 8));
        Assert.Equal(RecordWindow.MaxBytes, window.SizeBytes);
        Assert.False(window.Covers([91]));
        Assert.True(window.Covers([92]));
        Assert.False(window.Covers([1_000_000]));
        Assert.Equal(92, window.Read(new([92], "a"))![0].Offset);
    }
}
