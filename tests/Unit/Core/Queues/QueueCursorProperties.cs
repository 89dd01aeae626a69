using ActorBroker.Core.Queues;
using ActorBroker.Core.Quotas;
using ActorBroker.Protocol;
using ActorBroker.Tests.Unit.Core.Positions;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Core.Queues;

public sealed class QueueCursorProperties
{
    [Fact]
    [Trait("Category", "Property")]
    public void Each_leader_counts_and_loads_exactly_the_unfinished_records_of_a_log_with_gaps() =>
        Prop.ForAll(Gen.Choose(0, int.MaxValue).ToArbitrary(), seed =>
        {
            var random = new Random(seed);
            var unfinished = new SortedSet<long>();
            var log = TestPull.LogOf(random, unfinished);
            var end = new Offset(unfinished.Max + 1 + random.Next(2));
            var store = new TestStore();
            for (var epoch = 0; unfinished.Count > 0; epoch++)
            {
                var stored = store.Read(epoch);
                var finished = new QueuePosition(new(stored.Stored.State, "", Epoch.None));
                var backlog = new Backlog(new(), isDurable: true);
                var cursor = new FifoCursor(finished, backlog, Offset.Zero);
                cursor.Count(new TestPull(log, end, cursor.Counted), loadBytes: 0);
                var waiting = new Queue<long>(unfinished);
                while (random.Next(20) > 0 && waiting.TryDequeue(out var expected))
                {
                    cursor.Load(new TestPull(log, end, cursor.Next), random.Next(1, 100));
                    var entry = backlog.RemoveFirst();
                    Assert.Equal((expected, (long)waiting.Count), (entry.Offset.Value, backlog.Count));
                    if (random.Next(3) > 0 && unfinished.Remove(expected)) backlog.Settle(entry, Settlement.Accept);
                    if (random.Next(3) == 0) cursor.UpdatePosition();
                }
                cursor.UpdatePosition();
                Assert.Equal(ErrorCode.None, store.Update(new(0, new(epoch), stored.Last.Sequence + 1, finished.BeginWrite(default))));
            }
        }).Check(Runs.Of(300));

    /// <summary>The lanes respond in any order, and retention deletes records at any time.</summary>
    [Fact]
    [Trait("Category", "Property")]
    public void Each_record_is_delivered_in_order_or_counted_as_deleted() => Prop.ForAll(Gen.Choose(0, int.MaxValue).ToArbitrary(), seed =>
    {
        var random = new Random(seed);
        var unseen = new SortedSet<long>();
        var log = TestPull.LogOf(random, unseen);
        var end = new Offset(unseen.Max + 1);
        var finished = new QueuePosition(new(new(Offset.Zero, []), "", Epoch.None));
        var backlog = new Backlog(new(), isDurable: true);
        Dictionary<QueueLane, QueuePull> pulls = [];
        var memory = MemoryBudget.Unlimited().Open(MemoryUse.ReadAhead, "alice");
        var reads = new QueueReads(new(), new FifoCursor(finished, backlog, Offset.Zero), backlog, memory, pull => pulls[pull.Lane] = pull);
        var logStart = Offset.Zero;
        var deleted = 0L;
        while (finished.Start < end)
        {
            if (random.Next(10) == 0) reads.BeginCount();
            if (random.Next(30) == 0) logStart = Offset.Min(logStart + random.Next(10), end);
            reads.Continue(hasConsumers: true);
            if (pulls.Count > 0 && pulls.Remove(pulls.Keys.ElementAt(random.Next(pulls.Count)), out var pull))
            {
                var lost = reads.SkipDeleted(pull.Lane, logStart);
                deleted += lost;
                if (lost > 0 || pull.From < logStart) reads.Skipped(pull.Lane);
                else reads.Pulled(pull.Lane, new TestPull(log, end, pull.From, maxBatches: random.Next(1, 4)));
            }
            if (backlog.TryPeek(out var first) && backlog.TryLoad(first, out var record))
            {
                var accepts = record is null || random.Next(3) > 0;
                Assert.All(unseen.Where(offset => offset < first.Offset.Value), offset => Assert.True(offset < logStart.Value));
                if (accepts && record is not null) Assert.True(unseen.Remove(record.Offset.Value));
                backlog.Settle(backlog.RemoveFirst(), accepts ? Settlement.Accept : Settlement.Requeue);
            }
            reads.Cursor.UpdatePosition();
        }
        Assert.InRange(deleted, unseen.Count, logStart.Value);
        Assert.Equal(0, backlog.Count);
    }).Check(Runs.Of(300));

    [Fact]
    public void Different_labels_and_hosts_have_different_legal_names()
    {
        string[] parts = ["", "a", "-", "--", ".", "_", ":", "/", "é", new('x', 120), QueueNames.Of("/", "a:"), "__consumer_offsets"];
        var labels = parts.SelectMany(_ => parts, string.Concat).Distinct().ToList();
        var names = labels.SelectMany(_ => labels, QueueNames.Of).ToList();
        Assert.Equal(names.Count, names.Distinct().Count());
        Assert.All(names, name => Assert.True(TopicNames.Problem(name) is null && name is not ['_', '_', ..], name));
    }
}
