using System.Collections.Immutable;
using System.Threading.Channels;
using ActorBroker.Tests.Broker.Client.Support;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Fsm;

namespace ActorBroker.Tests.Broker.Client.Persistence;

/// <summary>What Akka.Persistence.TCK expects of the messages of a journal and a snapshot store. <see cref="JournalTests"/> and
/// <see cref="SnapshotTests"/> cover the rest.</summary>
public sealed class StoreContractTests(PersistenceBroker broker) : PersistenceTest(broker)
{
    [Fact]
    public async Task A_replay_obeys_every_combination_of_bounds_and_deletions()
    {
        var journal = new Journal(Start());
        await journal.WriteAsync([Write(1), Write(2), Write(3), new(ImmutableList.Create(Event(4), Event(5)))]);
        foreach (var deletedTo in new[] { 0, 3, long.MaxValue })
        {
            Assert.IsType<DeleteMessagesSuccess>(await journal.AskAsync(replyTo => new DeleteMessagesTo("a", deletedTo, replyTo)));
            foreach (var from in new[] { 1, 2, 3, 6 })
                foreach (var to in new[] { 2, 4, long.MaxValue })
                    foreach (var max in new[] { 0, 1, 2, int.MaxValue })
                    {
                        var expected = Enumerable.Range(1, 5).Where(n => n >= from && n <= to && n > deletedTo).Take(max);
                        Assert.Equal(expected.Select(Event), await journal.ReplayAsync(from, to, max, highest: 5));
                    }
        }
    }

    [Fact]
    public async Task Each_write_of_a_request_gets_its_own_result_in_order()
    {
        var journal = new Journal(Start());
        var results = await journal.WriteAsync([Write(1), new(Event(2).WithPayload(new Picky("unwritable"))), Write(3)]);
        Assert.Equal(Event(1), Assert.IsType<WriteMessageSuccess>(results[0]).Persistent);
        Assert.Equal(2, Assert.IsType<WriteMessageRejected>(results[1]).Persistent.SequenceNr);
        Assert.Equal(Event(3), Assert.IsType<WriteMessageSuccess>(results[2]).Persistent);
        Assert.Equal([Event(1), Event(3)], await journal.ReplayAsync(1, long.MaxValue, long.MaxValue, highest: 3));
    }

    [Fact]
    public async Task The_events_and_snapshots_of_Akkas_own_actors_survive()
    {
        var node = Start();
        var entity = await node.EntityAsync("a");
        await entity.PersistAsync(new PersistentFSM.StateChangeEvent("open", TimeSpan.FromSeconds(5)));
        var change = Assert.IsType<PersistentFSM.StateChangeEvent>(Assert.Single((await node.EntityAsync("a")).Recovered.Events));
        Assert.Equal("open", change.StateIdentifier);
        Assert.Equal(TimeSpan.FromSeconds(5), change.Timeout);

        object[] snapshots =
        [
            new AtLeastOnceDeliverySnapshot(7, [new(6, entity.Actor.Path, "unconfirmed")]),
            new AtLeastOnceDeliverySnapshot(8, []),
            new JournalTests.WithActor(entity.Actor),
        ];
        foreach (var snapshot in snapshots) Assert.Equal(snapshot, await RoundTripAsync(snapshot));
        var state = await RoundTripAsync(new PersistentFSM.PersistentFSMSnapshot<string>("open", "data", TimeSpan.FromDays(1)));
        Assert.Equal("data", Assert.IsType<PersistentFSM.PersistentFSMSnapshot<string>>(state).Data);

        async Task<object?> RoundTripAsync(object snapshot)
        {
            Assert.IsType<SaveSnapshotSuccess>(await entity.DoAsync(actor => actor.SaveSnapshot(snapshot)));
            return (await node.EntityAsync("a")).Recovered.Snapshot?.Snapshot;
        }
    }

    [Fact]
    public async Task The_last_of_a_burst_of_snapshots_with_one_sequence_number_wins()
    {
        var store = Akka.Persistence.Persistence.Instance.Apply(Start().System).SnapshotStoreFor(null);
        var load = new LoadSnapshot("a", SnapshotSelectionCriteria.Latest, long.MaxValue);
        Assert.Null((await store.Ask<LoadSnapshotResult>(load, Node.MaxWait)).Snapshot);
        var saves = Enumerable.Range(0, 10).Select(i => new SaveSnapshot(new("a", 0, DateTime.UtcNow), i)).ToList();
        var results = await Task.WhenAll(saves.Select(save => store.Ask<SaveSnapshotSuccess>(save, Node.MaxWait)));
        Assert.Equal(saves.Select(save => save.Metadata), results.Select(result => result.Metadata));
        Assert.Equal(9, (await store.Ask<LoadSnapshotResult>(load, Node.MaxWait)).Snapshot.Snapshot);
    }

    private static IPersistentRepresentation Event(int number) =>
        new Persistent(new Picky($"{number}"), number, "a", "its manifest", sender: ActorRefs.NoSender, writerGuid: "its writer");

    private static AtomicWrite Write(int number) => new(Event(number));

    private sealed class Journal
    {
        private readonly Channel<object> _responses = Channel.CreateUnbounded<object>();
        private readonly IActorRef _journal;
        private readonly IActorRef _replyTo;

        public Journal(Node node)
        {
            _journal = Akka.Persistence.Persistence.Instance.Apply(node.System).JournalFor(null);
            _replyTo = node.System.ActorOf(Handler<object>.Props(response => _responses.Writer.TryWrite(response)));
        }

        public Task<object> AskAsync(Func<IActorRef, object> request)
        {
            _journal.Tell(request(_replyTo));
            return NextAsync();
        }

        /// <returns>The result of each event.</returns>
        public async Task<List<object>> WriteAsync(AtomicWrite[] writes)
        {
            Assert.IsType<WriteMessagesSuccessful>(await AskAsync(replyTo => new WriteMessages(writes, replyTo, 1)));
            var results = new List<object>();
            while (results.Count < writes.Sum(write => write.Size)) results.Add(await NextAsync());
            return results;
        }

        public async Task<List<IPersistentRepresentation>> ReplayAsync(long from, long to, long max, long highest)
        {
            var events = new List<IPersistentRepresentation>();
            var response = await AskAsync(replyTo => new ReplayMessages(from, to, max, "a", replyTo));
            for (; response is ReplayedMessage replayed; response = await NextAsync()) events.Add(replayed.Persistent);
            Assert.Equal(highest, Assert.IsType<RecoverySuccess>(response).HighestSequenceNr);
            return events;
        }

        private Task<object> NextAsync() => _responses.Reader.ReadAsync().AsTask().WaitAsync(Node.MaxWait);
    }
}
