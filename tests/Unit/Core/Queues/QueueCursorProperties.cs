using ActorBroker.Core.Queues;
using ActorBroker.Core.Shares;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Core.Queues;

public sealed class QueueCursorProperties
{
    [Fact]
    public void Each_leader_counts_and_loads_exactly_the_unfinished_records_of_a_log_with_gaps() =>
        Prop.ForAll(Gen.Choose(0, int.MaxValue).ToArbitrary(), seed =>
        {
            var (random, unfinished) = (new Random(seed), new SortedSet<long>());
            var log = LogOf(random, unfinished);
            for (var state = new ShareState(Offset.Zero, []); unfinished.Count > 0;)
            {
                var partition = SharePartition.Restore(state, QueueCursor.Settings, TimeSpan.Zero);
                var backlog = new Backlog(new(), isDurable: true);
                var cursor = new QueueCursor(partition, backlog, Offset.Zero);
                foreach (var batch in new RecordBatches(log))
                {
                    cursor.Count(batch.Header);
                    cursor.CountedTo(batch.Header.NextOffset);
                }

                var waiting = new Queue<long>(unfinished);
                while (random.Next(20) > 0 && waiting.TryDequeue(out var expected))
                {
                    Load(cursor, log, random.Next(1, 200));
                    var entry = backlog.RemoveFirst();
                    Assert.Equal((expected, (long)waiting.Count), (entry.Offset.Value, backlog.Count));
                    if (random.Next(3) > 0 && unfinished.Remove(expected)) backlog.Settle(entry, Settlement.Accept);
                    if (random.Next(3) == 0) cursor.Finish();
                }

                cursor.Finish();
                state = partition.Snapshot(TimeSpan.Zero);
            }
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

    private static byte[] LogOf(Random random, SortedSet<long> offsets)
    {
        List<byte> log = [];
        for (long next = random.Next(3); next < 50; next += random.Next(3))
        {
            using var batch = new RecordBatchBuilder(new() { BaseOffset = new(next) });
            for (var count = random.Next(1, 6); count > 0 && offsets.Add(next++); count--) batch.Append(0, OptionalBytes.Null, new byte[1]);
            log.AddRange(batch.Build());
        }

        return [.. log];
    }

    private static void Load(QueueCursor cursor, byte[] log, int maxBytes)
    {
        foreach (var batch in new RecordBatches(log))
        {
            using var records = RecordBatchReader.Open(batch.Bytes, 0);
            if (!cursor.TryLoad(records, maxBytes)) return;
            cursor.SkipTo(batch.Header.NextOffset);
        }
    }
}
