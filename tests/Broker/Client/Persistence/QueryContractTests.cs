using System.Threading.Channels;
using Akka;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using Reactive.Streams;

namespace ActorBroker.Tests.Broker.Client.Persistence;

/// <summary>What Akka.Persistence.TCK expects of queries, observed by a subscriber that controls its demand.</summary>
public sealed class QueryContractTests(PersistenceBroker broker) : PersistenceTest(broker)
{
    private const string Completed = "completed";

    [Fact]
    public async Task A_finite_query_completes_after_exactly_the_demand_for_its_results()
    {
        var node = Start();
        var a = await node.EntityAsync("a");
        var b = await node.EntityAsync("b");
        await a.PersistAsync("red:1", "red:2", "red:3");
        await b.PersistAsync("blue:1", "x+y");
        await a.DoAsync(actor => actor.DeleteMessages(1));
        await b.DoAsync(actor => actor.SaveSnapshot("state"));
        var queries = node.Queries;

        await ExpectAllAsync(node, queries.CurrentAllEvents(), "red:2", "red:3", "blue:1", "x", "y");
        await ExpectAllAsync(node, queries.CurrentEventsByTag("red"), "red:2", "red:3");
        await ExpectAllAsync(node, queries.CurrentEventsByTag("red", Offset.FromEnd(1)), "red:3");
        await ExpectAllAsync(node, queries.CurrentEventsByPersistenceId("a", 0, long.MaxValue), "red:2", "red:3");
        await ExpectAllAsync(node, queries.CurrentEventsByPersistenceId("a", 0, 2), "red:2");
        await ExpectAllAsync(node, queries.EventsByPersistenceId("b", 0, 2), "blue:1", "x", "y");
        var ids = Subscribe(node, queries.CurrentPersistenceIds());
        Assert.Equal(["a", "b"], (await ids.TakeAsync(2)).Order());
        await ids.ExpectCompletionAsync();
    }

    [Fact]
    public async Task A_current_query_without_results_completes_without_demand()
    {
        var node = Start();
        var queries = node.Queries;
        await ExpectAllAsync(node, queries.CurrentAllEvents());
        await Subscribe(node, queries.CurrentPersistenceIds()).ExpectCompletionAsync();
        await (await node.EntityAsync("a")).PersistAsync("red:1", "2", "3");
        var cleaned = await node.EntityAsync("cleaned");
        await cleaned.PersistAsync("1", "2");
        await cleaned.DoAsync(actor => actor.DeleteMessages(2));

        await ExpectAllAsync(node, queries.CurrentEventsByTag("unused"));
        await ExpectAllAsync(node, queries.CurrentEventsByPersistenceId("a", 4, 3));
        await ExpectAllAsync(node, queries.CurrentEventsByPersistenceId("a", 4, long.MaxValue));
        foreach (var id in new[] { "a", "cleaned", "unknown" }) await ExpectAllAsync(node, queries.CurrentEventsByPersistenceId(id, 0, 0));
        foreach (var id in new[] { "cleaned", "unknown" })
            await ExpectAllAsync(node, queries.CurrentEventsByPersistenceId(id, 0, long.MaxValue));
    }

    [Fact]
    public async Task A_current_query_does_not_see_what_is_written_while_it_waits_for_demand()
    {
        var node = Start();
        var a = await node.EntityAsync("a");
        await a.PersistAsync([.. Enumerable.Range(1, 150).Select(i => $"red:{i}")]);
        await (await node.EntityAsync("b")).PersistAsync("other");
        var byTag = Subscribe(node, Events(node.Queries.CurrentEventsByTag("red")));
        var byId = Subscribe(node, Events(node.Queries.CurrentEventsByPersistenceId("a", 0, long.MaxValue)));
        var ids = Subscribe(node, node.Queries.CurrentPersistenceIds());
        Assert.Equal(["red:1"], await byTag.TakeAsync(1));
        Assert.Equal(["red:1"], await byId.TakeAsync(1));
        Assert.Equal(["a"], await ids.TakeAsync(1));
        await a.PersistAsync("red:late");
        await (await node.EntityAsync("c")).PersistAsync("late");

        foreach (var events in new[] { byTag, byId })
        {
            Assert.Equal(Enumerable.Range(2, 149).Select(i => $"red:{i}"), await events.TakeAsync(149));
            await events.ExpectCompletionAsync();
        }
        Assert.Equal(["b"], await ids.TakeAsync(1));
        await ids.ExpectCompletionAsync();
    }

    [Fact]
    public async Task A_live_query_continues_after_an_offset_and_keeps_new_results_until_they_are_requested()
    {
        var node = Start();
        var a = await node.EntityAsync("a");
        await a.PersistAsync("red:1", "red:2");
        var offset = (await node.ListAsync(node.Queries.CurrentAllEvents()))[0].Offset;
        Source<EventEnvelope, NotUsed>[] queries =
            [node.Queries.AllEvents(offset), node.Queries.EventsByTag("red", offset), node.Queries.EventsByPersistenceId("a", 2, 99)];
        var subscribers = Array.ConvertAll(queries, query => Subscribe(node, Events(query)));
        var ids = Subscribe(node, node.Queries.PersistenceIds());
        foreach (var subscriber in subscribers) Assert.Equal(["red:2"], await subscriber.TakeAsync(1));
        Assert.Equal(["a"], await ids.TakeAsync(1));

        await a.PersistAsync("red:3", "red:4");
        await (await node.EntityAsync("b")).PersistAsync("1", "2");
        await (await node.EntityAsync("c")).PersistAsync("1");
        foreach (var subscriber in subscribers) Assert.Equal(["red:3", "red:4"], await subscriber.TakeAsync(2));
        Assert.Equal(["b", "c"], await ids.TakeAsync(2));
        foreach (var query in queries)
            Assert.InRange(new DateTime((await node.Pull(query)()).Timestamp), DateTime.UtcNow.AddMinutes(-9), DateTime.UtcNow);
    }

    private static Source<object, NotUsed> Events(Source<EventEnvelope, NotUsed> query) => query.Select(envelope => envelope.Event);

    private static async Task ExpectAllAsync(Node node, Source<EventEnvelope, NotUsed> query, params object[] expected)
    {
        var subscriber = Subscribe(node, Events(query));
        Assert.Equal(expected, await subscriber.TakeAsync(expected.Length));
        await subscriber.ExpectCompletionAsync();
    }

    private static Subscriber<T> Subscribe<T>(Node node, Source<T, NotUsed> source)
        where T : notnull
    {
        var subscriber = new Subscriber<T>();
        source.RunWith(Sink.FromSubscriber(subscriber), node.System.Materializer());
        return subscriber;
    }

    private sealed class Subscriber<T> : ISubscriber<T>
        where T : notnull
    {
        private readonly TaskCompletionSource<ISubscription> _subscription = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly Channel<object> _signals = Channel.CreateUnbounded<object>();

        public async Task<List<object>> TakeAsync(int count)
        {
            if (count > 0) (await _subscription.Task.WaitAsync(Node.MaxWait)).Request(count);
            var taken = new List<object>();
            while (taken.Count < count) taken.Add(await NextAsync());
            return taken;
        }

        public async Task ExpectCompletionAsync() => Assert.Equal(Completed, await NextAsync());

        public void OnSubscribe(ISubscription subscription) => _subscription.SetResult(subscription);

        public void OnNext(T element) => _signals.Writer.TryWrite(element);

        public void OnError(Exception cause) => _signals.Writer.Complete(cause);

        public void OnComplete() => _signals.Writer.TryWrite(Completed);

        private Task<object> NextAsync() => _signals.Reader.ReadAsync().AsTask().WaitAsync(Node.MaxWait);
    }
}
