using System.Text;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Queues;
using ActorBroker.Core.Quotas;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Unit.Core.Positions;

namespace ActorBroker.Tests.Unit.Core.Queues;

/// <summary>Durable queues that read the same log, and share one pool of the memory budget.</summary>
public sealed class ReadAheadTests
{
    private const int PoolBytes = 50 << 20;

    private readonly MemoryPool _pool = new(MemoryUse.ReadAhead, PoolBytes, null);

    [Fact]
    [Trait("Category", "Slow")]
    public void A_thousand_queues_with_255_priorities_stay_within_their_share_and_keep_their_order()
    {
        var log = LogOf(count: 512, bodyBytes: 500);
        var settings = new QueueSettings { MaxPriority = 255 };
        var queues = Enumerable.Range(0, 1000).Select(_ => new DurableQueue(settings, log, _pool.Open("alice"))).ToList();
        foreach (var queue in queues) queue.Read();

        Assert.All(queues, queue => Assert.Equal(512, queue.Backlog.Count));
        Assert.InRange(queues.Sum(queue => queue.KeptBytes), 1, (PoolBytes / 2) + (1000 * (16 << 10)));
        Assert.InRange(_pool.UsedBytes, queues.Sum(queue => queue.KeptBytes), (PoolBytes / 2) + (1000 * (64 << 10)));
        var other = new DurableQueue(new(), log, _pool.Open("bob"));
        other.Read();
        Assert.Equal(512, other.Backlog.Levels[0]!.New.Count);

        var delivered = queues[^1].Take(512);
        Assert.Equal(Enumerable.Range(0, 512).OrderByDescending(offset => offset % 256), delivered.Select(each => (int)each.Offset.Value));
    }

    [Fact]
    public void Queues_without_consumers_leave_a_part_of_the_share_to_those_with_consumers()
    {
        var log = LogOf(count: 512, bodyBytes: 500);
        for (var i = 0; i < 200; i++) new DurableQueue(new(), log, _pool.Open("alice")).Read(hasConsumers: false);

        var busy = new DurableQueue(new(), log, _pool.Open("alice"));
        busy.Read();
        Assert.Equal(512, busy.Backlog.Levels[0]!.New.Count);
    }

    [Fact]
    public void Requeued_messages_count_until_they_are_acknowledged()
    {
        var queue = new DurableQueue(new(), LogOf(count: 5000, bodyBytes: 1), _pool.Open("alice"));
        foreach (var entry in queue.Take(5000)) queue.Backlog.Settle(entry, Settlement.Requeue);
        queue.Read(hasConsumers: false);
        Assert.InRange(_pool.UsedBytes, 5000 * 64, 2 * 5000 * 64);

        foreach (var entry in queue.Take(5000)) queue.Backlog.Settle(entry, Settlement.Accept);
        queue.Read(hasConsumers: false);
        Assert.InRange(_pool.UsedBytes, 0, 2000);
    }

    [Fact]
    public void A_user_that_has_overdrawn_the_pool_has_few_messages_in_flight_until_it_frees_memory()
    {
        var hog = _pool.Open("alice");
        hog.Reserve(4L * PoolBytes);
        var queue = new DurableQueue(new(), LogOf(count: 1000, bodyBytes: 1), _pool.Open("alice"));
        queue.Take(InFlightLimit.Overdrawn);
        queue.Read();
        Assert.False(queue.Backlog.TryPeek(out _));

        hog.Dispose();
        queue.Read();
        Assert.Equal(1000 - InFlightLimit.Overdrawn, queue.Backlog.Levels[0]!.New.Count);
    }

    /// <summary>The priority of a record is its offset modulo 256.</summary>
    private static (byte[] Bytes, Offset End) LogOf(int count, int bodyBytes)
    {
        using var batch = new RecordBatchBuilder();
        for (var i = 0; i < count; i++)
            batch.Append(0, OptionalBytes.Null, new byte[bodyBytes], [new("amqp-priority", Encoding.UTF8.GetBytes($"{i % 256}"))]);
        return ([.. batch.Build()], new(count));
    }

    private sealed class DurableQueue
    {
        private readonly Dictionary<QueueLane, QueuePull> _pulls = [];
        private readonly (byte[] Bytes, Offset End) _log;
        private readonly QueueReads _reads;

        public DurableQueue(QueueSettings settings, (byte[] Bytes, Offset End) log, MemoryAccount memory)
        {
            _log = log;
            Backlog = new(settings, isDurable: true);
            var position = new QueuePosition(new(new(Offset.Zero, []), "", Epoch.None), Backlog.Levels.Length);
            _reads = new(settings, QueueCursor.For(settings, position, Backlog, Offset.Zero), Backlog, memory, Pull);
        }

        public Backlog Backlog { get; }

        /// <summary>The size of the records that the backlog has in memory.</summary>
        public long KeptBytes =>
            Backlog.Levels.ToArray().OfType<BacklogLevel>().SelectMany(level => level.New).Sum(entry => entry.Record?.MaxBytes ?? 0);

        /// <summary>Completes one read in each lane that wants one.</summary>
        public void Read(bool hasConsumers = true)
        {
            _reads.Cursor.UpdatePosition();
            _reads.Continue(hasConsumers);
            foreach (var pull in _pulls.Values) _reads.Pulled(pull.Lane, new TestPull(_log.Bytes, _log.End, pull.From));
            _pulls.Clear();
            _reads.Continue(hasConsumers);
        }

        public List<QueueEntry> Take(int count)
        {
            List<QueueEntry> taken = [];
            for (var reads = 0; taken.Count < count; reads++)
            {
                Assert.InRange(reads, 0, 4 * count);
                Read();
                while (taken.Count < count && Backlog.TryPeek(out var first) && Backlog.TryLoad(first, out _))
                    taken.Add(Backlog.RemoveFirst());
            }

            return taken;
        }

        private void Pull(QueuePull pull) => _pulls[pull.Lane] = pull;
    }
}
