using System.Buffers.Binary;
using ActorBroker.Client;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Client.Producing;

/// <summary>Random records, answers, errors, broken connections, moves of leaders and timeouts.</summary>
public sealed class AccumulatorProperties
{
    private static readonly ErrorCode[] Rejections =
        [ErrorCode.NotEnoughReplicas, ErrorCode.RequestTimedOut, ErrorCode.InvalidRecord, ErrorCode.KafkaStorageError,
            ErrorCode.NotLeaderOrFollower];

    /// <summary>The same as the broker's log, which has the rules of KIP-98: a gap or a repeated sequence would show.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Property")]
    public void Each_record_is_stored_once_and_in_order_or_has_an_error()
    {
        var delivered = 0;
        var failed = 0;
        var acts = Arb.From(Gen.ListOf(Gen.Choose(0, 9999), 300).Select(each => each.ToList()), Halves);
        Check.One(Runs.Of(2000), Prop.ForAll(acts, list =>
        {
            var counts = Run(list);
            delivered = delivered + counts.Delivered;
            failed = failed + counts.Failed;
        }));
        // Otherwise the test proves nothing.
        Assert.True(delivered > 100_000 && failed > 1000, $"Only {delivered} delivered and {failed} failed");
    }

    [Fact]
    public void A_batch_that_a_former_leader_has_appended_keeps_its_sequence_after_the_one_before_it_has_expired()
    {
        var accumulator = new Accumulator(new() { BatchBytes = 1, DeliveryTimeout = TimeSpan.FromSeconds(3) }, new Random(0));
        var cluster = new ModelCluster(accumulator);
        accumulator.Update(new() { Name = "t", Partitions = [new() { Index = 0, LeaderId = new(1) }] }, default);
        for (var value = 0; value < 3; value++)
        {
            cluster.Now = TimeSpan.FromSeconds(value);
            Add(accumulator, value, arg: 0, cluster.Now);
            accumulator.Flush(cluster.Now);
            cluster.Act(updatesMetadata: false);
            if (value == 0) cluster.Answer(); // From now on, several batches are in flight.
        }
        cluster.Answer(ErrorCode.NotLeaderOrFollower);
        cluster.Answer(ErrorCode.NotLeaderOrFollower);

        cluster.Now = TimeSpan.FromSeconds(4.5);
        cluster.Act(updatesMetadata: false);
        cluster.Answer();
        Assert.Equal(0, accumulator.BufferedBytes);
        Assert.Equal([0, 1, 2], cluster.Logs.First());
    }

    private static (int Delivered, int Failed) Run(List<int> acts)
    {
        // Half of the runs have full batches that the broker accepts, and no pause before a retry.
        var options = new ProducerOptions { BatchBytes = 300, DeliveryTimeout = TimeSpan.FromSeconds(3), MaxRequestBytes = 500 };
        if (acts.Sum() % 2 == 0) options = options with { BatchBytes = 120, RetryBackoff = TimeSpan.Zero };
        var accumulator = new Accumulator(options, new Random(acts.Count));
        var cluster = new ModelCluster(accumulator);
        accumulator.Update(
            new() { Name = "t", Partitions = [new() { Index = 0, LeaderId = new(1) }, new() { Index = 1, LeaderId = new(1) }] }, default);
        var sent = new List<(int Value, Delivery Delivery)>();
        foreach (var act in acts)
        {
            var arg = act / 100;
            switch (act % 100)
            {
                case < 15:
                    Send(arg);
                    break;
                case < 20:
                    for (var n = 0; n < 40; n++) Send(arg % 2); // Only full batches are in flight together.
                    break;
                case < 65:
                    cluster.Answer();
                    break;
                case < 67:
                    cluster.Answer(Rejections[arg % Rejections.Length]);
                    break;
                case < 77:
                    cluster.Break(processed: arg % 5, answered: arg / 5 % 3);
                    break;
                case < 90:
                    cluster.ReportLate(arg);
                    break;
                case < 99:
                    cluster.Now += TimeSpan.FromMilliseconds(arg * 3);
                    break;
                default:
                    cluster.MoveLeader(arg % 2);
                    break;
            }
            cluster.Act(updatesMetadata: arg % 2 == 0);
        }
        for (var steps = 0; accumulator.BufferedBytes > 0 || cluster.HasRequests; steps++)
        {
            Assert.True(steps < 1000, "Records are neither sent nor failed");
            cluster.Now += TimeSpan.FromMilliseconds(10);
            cluster.Act(updatesMetadata: true);
            cluster.Answer();
            cluster.ReportLate(0);
        }

        var logs = cluster.Logs.ToArray();
        foreach (var log in logs) Assert.Equal(log.Order().Distinct(), log);
        var delivered = 0;
        foreach (var (value, delivery) in sent)
        {
            Assert.True(delivery.Batch.IsCompleted);
            var offset = delivery.OffsetAsync();
            if (offset.IsFaulted) continue;
            Assert.Equal(value, logs[delivery.Partition.Partition][(int)offset.Result.Value]);
            delivered++;
        }
        return (delivered, sent.Count - delivered);

        void Send(int arg) => sent.Add((sent.Count, Add(accumulator, sent.Count, arg, cluster.Now)));
    }

    private static Delivery Add(Accumulator accumulator, int value, int arg, TimeSpan now)
    {
        var bytes = new byte[arg == 7 ? ModelCluster.MaxBatchBytes : 4]; // A few records are too large for the broker.
        BinaryPrimitives.WriteInt32LittleEndian(bytes, value);
        var record = new ProducerRecord("t", null, bytes, arg % 3 == 2 ? null : arg % 3);
        var topic = accumulator.Topic("t")!;
        if (accumulator.Append(topic, record, record.MaxBytes, 0) is { } delivery) return delivery;
        accumulator.Open(topic, record, record.MaxBytes, now);
        return accumulator.Append(topic, record, record.MaxBytes, 0)!.Value;
    }

    private static IEnumerable<List<int>> Halves(List<int> acts)
    {
        for (var size = acts.Count / 2; size > 0; size /= 2)
            for (var at = 0; at + size <= acts.Count; at += size)
                yield return [.. acts.Take(at), .. acts.Skip(at + size)];
    }
}
