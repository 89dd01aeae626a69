using ActorBroker.Core.Backups;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Tests.Unit.Core.Backups;

public class SegmentChainTests
{
    private static readonly TopicIdPartition Log = new(new(5), 0);

    [Fact]
    public void A_chain_never_leads_to_the_segments_of_an_abandoned_upload()
    {
        var common = SegmentChain.Begin(round: 1, Offset.Zero, nowMs: 0).Add(ContentOf(10, "common"), out var first);
        common.Add(ContentOf(20, "lost"), out var lost).Add(ContentOf(30, "same"), out var afterLost);
        var chain = common.Add(ContentOf(20, "kept"), out var kept).Add(ContentOf(30, "same"), out var last);

        Assert.Equal([first, kept, last], chain.Resolve([afterLost, lost, last, kept, first], out var missingBefore));
        Assert.True(missingBefore.IsNone);

        Assert.Equal([last], chain.Resolve([afterLost, lost, last, first], out missingBefore));
        Assert.Equal(new Offset(20), missingBefore);
        Assert.Equal(last, StoredSegment.Parse(last.Name));
    }

    [Fact]
    public void A_chain_with_compacted_records_is_incomplete_until_it_has_their_replacements()
    {
        using var builder = new RecordBatchBuilder();
        builder.Append(0, "key"u8.ToArray(), "value"u8.ToArray());
        var batch = builder.Build();
        RecordBatchPatch.AssignOffset(batch, new(1), new(0));
        Assert.False(SegmentContent.Of(batch, from: new(1), next: new(2), limit: new(2)).HasHoles);
        Assert.True(SegmentContent.Of(batch, from: new(0), next: new(2), limit: new(1)) is { HasHoles: true, Batches.Length: 0 });

        var content = SegmentContent.Of(batch, from: new(0), next: new(2), limit: new(2));
        var chain = SegmentChain.Begin(1, Offset.Zero, 0).Add(content, out _) with { LeaderEpoch = new(0), CompleteFrom = new(3) };

        Assert.True(content.HasHoles);
        Assert.False(chain.IsCompleteAt(BoundsTo(2), round: 1));
        Assert.True(chain.Add(ContentOf(3, "replacement"), out _).IsCompleteAt(BoundsTo(3), round: 1));

        var queue = chain with { CompleteFrom = new(2), CompleteAfterRound = 1 };
        Assert.False(queue.IsCompleteAt(BoundsTo(2), round: 1));
        Assert.True(queue.IsCompleteAt(BoundsTo(2), round: 2));

        static LogBounds BoundsTo(long end) => new(Log, new(0), Offset.Zero, new(end), new(end), SizeBytes: 0);
    }

    /// <summary>Appends, trims and renews at random, and cleans up with only the oldest points and the latest.</summary>
    [Fact]
    public void A_cleanup_keeps_every_segment_of_every_retained_point()
    {
        for (var seed = 0; seed < 100; seed++)
        {
            var random = new Random(seed);
            var chain = SegmentChain.Begin(0, Offset.Zero, 0);
            List<StoredSegment> stored = [];
            List<RecoveryPoint> points = [];
            var uploaded = 0;
            for (var round = 1; round <= 60; round++)
            {
                var end = chain.End + 1 + random.Next(5);
                if (random.Next(8) == 0) chain = SegmentChain.Begin(Math.Max(round - random.Next(3), chain.Generation), chain.Start, 0);
                chain = chain.Add(ContentOf(end.Value, $"{round}"), out var segment);
                stored.Add(segment);
                uploaded++;
                if (random.Next(4) == 0) chain = chain with { Start = chain.Start + random.NextInt64(chain.End - chain.Start + 1) };
                points = [.. points.TakeLast(9), new(new(round, round), [], [new(Log, chain, IsMirrored: false)], [])];

                var retention = new BackupRetention([.. points.Take(BackupRetention.OldestPoints), points[^1]]);
                stored.RemoveAll(each => !retention.IsNeeded(Log, each));

                foreach (var point in points)
                {
                    point.Logs[0].Chain.Resolve(stored, out var missingBefore);
                    Assert.True(missingBefore.IsNone, $"Seed {seed}, round {round}");
                }
            }
            Assert.True(stored.Count < uploaded, $"Seed {seed}");
        }
    }

    [Fact]
    public void A_clock_that_jumps_ahead_does_not_wipe_out_the_history()
    {
        var backup = new BackupImage(new(1), "b", "s3://bucket", IntervalMs: 10, RetentionMs: 100, BytesPerSecond: 0);
        List<PointName> points = [.. Enumerable.Range(0, 15).Select(i => new PointName(i * 10, i * 10))];

        Assert.Equal(4, BackupRetention.CountExpired(points, backup, MetadataImage.Empty, nowMs: 140));
        Assert.Equal(5, BackupRetention.CountExpired(points, backup, MetadataImage.Empty, nowMs: 1_000_000));
    }

    [Fact]
    public void A_point_from_the_far_future_does_not_stop_the_expiry()
    {
        var backup = new BackupImage(new(1), "b", "s3://bucket", IntervalMs: 10, RetentionMs: 100, BytesPerSecond: 0);
        List<PointName> points = [.. Enumerable.Range(0, 15).Select(i => new PointName(i, i == 2 ? 1_000_000 : i * 10))];

        Assert.Equal(4, BackupRetention.CountExpired(points, backup, MetadataImage.Empty, nowMs: 140));
    }

    [Fact]
    public void A_clock_that_is_far_behind_expires_nothing()
    {
        var backup = new BackupImage(new(1), "b", "s3://bucket", IntervalMs: 50, RetentionMs: 100, BytesPerSecond: 0);
        List<PointName> points = [.. Enumerable.Range(0, 10).Select(i => new PointName(i, 1000 + (i * 10))), new(10, 5)];

        Assert.Equal(0, BackupRetention.CountExpired(points, backup, MetadataImage.Empty, nowMs: 5));
    }

    [Fact]
    public void A_cut_keeps_the_records_that_were_consumed_while_its_ends_were_read()
    {
        LogBounds before = new(Log, new(0), Start: new(3), HighWatermark: new(5), End: new(5), SizeBytes: 0);
        var during = before with { Start = new(4), End = new(6) };

        Assert.Equal([during with { Start = new(3) }], CutRules.WithEarlierStarts([during], [before]));
        Assert.Equal([during], CutRules.WithEarlierStarts([during], []));
    }

    [Theory]
    [InlineData(5)]
    [InlineData(1_000_000)]
    public void A_time_that_a_wrong_clock_has_made_ambiguous_is_rejected_unless_it_is_that_of_a_point(long wrongMs)
    {
        List<PointName> points = [new(1, 100), new(2, 200), new(3, wrongMs), new(4, 400)];
        var ambiguousMs = wrongMs < 100 ? 150 : 450;

        var rejection = Assert.Throws<InvalidDataException>(() => PointSelection.Until(points, ambiguousMs));

        Assert.Contains("ambiguous", rejection.Message, StringComparison.Ordinal);
        Assert.Equal(points, PointSelection.Until(points, 2_000_000));
        Assert.All(points, point => Assert.Equal(point, PointSelection.Until(points, point.TimeMs)[^1]));
    }

    [Fact]
    public void Any_change_to_the_bytes_of_a_recovery_point_is_detected()
    {
        var chain = SegmentChain.Begin(1, Offset.Zero, 2).Add(ContentOf(10, "a"), out _) with { LeaderEpoch = new(3) };
        var point = new RecoveryPoint(new(4, 5), [new MetadataEvent.ClusterCreated("c")], [new(Log, chain, true)], [new(6, "loss")]);
        var bytes = point.ToBytes();
        Assert.Equal(point.Logs[0], Assert.Single(RecoveryPoint.FromBytes(point.Name, bytes).Logs));

        Assert.Throws<InvalidDataException>(() => RecoveryPoint.FromBytes(new(4, 6), bytes));
        for (var i = 0; i < bytes.Length; i++)
        {
            byte[] flipped = [.. bytes];
            flipped[i] ^= 1;
            Assert.Throws<InvalidDataException>(() => RecoveryPoint.FromBytes(point.Name, flipped));
            Assert.Throws<InvalidDataException>(() => RecoveryPoint.FromBytes(point.Name, bytes[..i]));
        }
    }

    private static SegmentContent ContentOf(long to, string text) =>
        new(System.Text.Encoding.UTF8.GetBytes(text), new(to), BatchIdentity.None, HasHoles: false);
}
