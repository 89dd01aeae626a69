using ActorBroker.Client;
using Akka.Actor;
using Akka.Persistence;

namespace ActorBroker.Tests.Broker.Client.Persistence;

/// <summary>The contract of SnapshotStore, by the messages that persistent actors send to it.</summary>
public sealed class SnapshotTests(PersistenceBroker broker) : PersistenceTest(broker)
{
    private static readonly DateTime Noon = new(2026, 1, 1, 12, 0, 0, DateTimeKind.Utc);

    [Fact]
    public async Task The_newest_snapshot_that_matches_is_loaded()
    {
        var store = StoreOf(Start());
        foreach (var number in new[] { 11, 13, 12 }) await store.SaveAsync(number, $"s{number}");
        Assert.Equal(new(At(13), "s13"), await store.LoadAsync(SnapshotSelectionCriteria.Latest));
        Assert.Equal("s12", (await store.LoadAsync(new(12)))!.Snapshot);
        Assert.Equal("s11", (await store.LoadAsync(new(13, At(12).Timestamp.AddTicks(-1))))!.Snapshot);
        Assert.Null(await store.LoadAsync(new(10)));
        Assert.Null(await store.LoadAsync(new(20, DateTime.MaxValue, minSequenceNr: 14)));
        Assert.Null(await store.LoadAsync(new(20, DateTime.MaxValue, 0, Noon.AddDays(1))));
        await store.SaveAsync(13, new Picky("replaced"));
        Assert.Equal(new Picky("replaced"), (await store.LoadAsync(SnapshotSelectionCriteria.Latest))!.Snapshot);
    }

    [Fact]
    public async Task Snapshots_are_deleted_by_their_metadata_or_by_criteria()
    {
        var store = StoreOf(Start());
        for (var number = 1; number <= 5; number++) await store.SaveAsync(number, $"s{number}");
        (object Request, string? Newest)[] steps =
        [
            (new DeleteSnapshot(new("a", 5, Noon)), "s5"),
            (new DeleteSnapshot(At(5)), "s4"),
            (new DeleteSnapshot(new("a", 4, DateTime.MinValue)), "s3"),
            (new DeleteSnapshots("a", new(3, At(3).Timestamp.AddTicks(-1), minSequenceNr: 2)), "s3"),
            (new DeleteSnapshot(At(3)), "s1"),
            (new DeleteSnapshots("a", SnapshotSelectionCriteria.Latest), null),
        ];
        foreach (var (request, newest) in steps)
        {
            Assert.True(await store.Actor.Ask(request, Node.MaxWait) is DeleteSnapshotSuccess or DeleteSnapshotsSuccess);
            Assert.Equal(newest, (await store.LoadAsync(SnapshotSelectionCriteria.Latest))?.Snapshot);
        }
        await store.SaveAsync(1, "again");
        Assert.Equal("again", (await store.LoadAsync(SnapshotSelectionCriteria.Latest))!.Snapshot);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5 << 20)]
    public async Task A_snapshot_may_be_empty_or_larger_than_a_record(int size)
    {
        var store = StoreOf(Start());
        var bytes = new byte[size];
        new Random(1).NextBytes(bytes);
        await store.SaveAsync(1, bytes);
        var loaded = (byte[])(await store.LoadAsync(SnapshotSelectionCriteria.Latest))!.Snapshot;
        Assert.True(bytes.AsSpan().SequenceEqual(loaded));
    }

    [Fact]
    public async Task Nodes_that_save_at_the_same_time_lose_no_snapshot_up_to_the_limit()
    {
        const string Limit = "akka.persistence.snapshot-store.actorbroker.max-snapshots-per-id = 20";
        Store[] stores = [StoreOf(Start(Limit)), StoreOf(Start(Limit))];
        await Task.WhenAll(Enumerable.Range(1, 20).Select(number => stores[number % 2].SaveAsync(number, number)));
        for (var number = 1; number <= 20; number++) Assert.Equal(number, (await stores[0].LoadAsync(new(number)))!.Snapshot);
        await stores[0].SaveAsync(21, 21);
        Assert.Null(await stores[1].LoadAsync(new(1)));
    }

    [Fact]
    public async Task A_save_that_a_crash_has_interrupted_is_not_loaded_and_its_parts_are_deleted_with_the_snapshots()
    {
        using var relay = new LossyRelay();
        await using var behind = await relay.StartBrokerAsync();
        var config = $"""
            actorbroker.client.bootstrap.servers = "{relay.Address}"
            akka.persistence.snapshot-store.actorbroker.max-snapshots-per-id = 1
            """;
        var dying = Start(config);
        await StoreOf(dying).SaveAsync(1, "whole");
        relay.StallAfter(2_500_000);
        StoreOf(dying).Actor.Tell(new SaveSnapshot(At(1), new byte[5 << 20]));
        await UntilAsync(() => relay.HasStalled);
        await dying.System.Terminate();

        var store = StoreOf(Start(config));
        Assert.Equal("whole", (await store.LoadAsync(SnapshotSelectionCriteria.Latest))!.Snapshot);
        await store.Actor.Ask<DeleteSnapshotsSuccess>(new DeleteSnapshots("a", SnapshotSelectionCriteria.Latest), Node.MaxWait);

        await using var client = await ActorBrokerClient.ConnectAsync(relay.Address);
        await using var consumer = client.CreateConsumer<byte[]>(new ConsumerOptions());
        await consumer.AssignAsync([new($"{Topic}-snapshots", 0)]);
        await client.Admin.RemoveTopicKindAsync($"{Topic}-snapshots"); // Otherwise only the plugin may write to the topic.
        var end = await client.CreateProducer<byte[]>().SendAsync(new($"{Topic}-snapshots", "end", null));
        var records = await consumer.ReadAsync().TakeWhile(record => record.Offset < end.Offset).ToListAsync();
        Assert.Equal(2, records.Count(record => record.Value?.Length > 1_000_000));
        Assert.All(records.GroupBy(record => record.Key), ofKey => Assert.Null(ofKey.Last().Value));
    }

    [Fact]
    public async Task A_snapshot_that_cannot_be_written_or_read_is_a_failure()
    {
        var node = Start();
        var entity = await node.EntityAsync("a");
        Assert.IsType<SaveSnapshotFailure>(await entity.DoAsync(actor => actor.SaveSnapshot(new Picky("unwritable"))));
        await entity.PersistAsync("1");
        await entity.DoAsync(actor => actor.SaveSnapshot(new Picky("unreadable")));
        await Assert.ThrowsAsync<ActorBroker.Persistence.UnreadableRecordException>(() => node.EntityAsync("a"));
    }

    [Fact]
    public async Task A_snapshot_that_is_null_is_refused_because_no_recovery_could_read_it()
    {
        var node = Start();
        var entity = await node.EntityAsync("a");
        await entity.PersistAsync("1");
        Assert.IsType<SaveSnapshotFailure>(await entity.DoAsync(actor => actor.SaveSnapshot(null)));
        Assert.Equal(["1"], (await node.EntityAsync("a")).Recovered.Events);
    }

    private static SnapshotMetadata At(int number) => new("a", number, Noon.AddTicks(number));

    private static Store StoreOf(Node node) => new(Akka.Persistence.Persistence.Instance.Apply(node.System).SnapshotStoreFor(null));

    private sealed record Store(IActorRef Actor)
    {
        public async Task SaveAsync(int number, object snapshot) =>
            Assert.IsType<SaveSnapshotSuccess>(await Actor.Ask(new SaveSnapshot(At(number), snapshot), Node.MaxWait));

        public async Task<SelectedSnapshot?> LoadAsync(SnapshotSelectionCriteria criteria) =>
            (await Actor.Ask<LoadSnapshotResult>(new LoadSnapshot("a", criteria, long.MaxValue), Node.MaxWait)).Snapshot;
    }
}
