using ActorBroker.Journal;
using ActorBroker.Journal.Compaction;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Producers;
using ActorBroker.Journal.Recovery;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Unit.Journal.Support;
using static ActorBroker.Tests.Unit.Journal.Compaction.CompactionKit;
using static ActorBroker.Tests.Unit.Journal.Support.Seeds;

namespace ActorBroker.Tests.Unit.Journal.Compaction;

public sealed class CompactionTests
{
    private const long Day = 24 * 3600 * 1000L;

    /// <summary>Each batch has a segment of its own.</summary>
    private static readonly LogConfig Small = new()
    {
        SegmentBytes = 100,
        CleanupCompact = true,
        CleanupDelete = false,
        MinCleanableDirtyRatio = 0,
    };

    private readonly TestDisk _disk = new();

    [Fact]
    public void Only_the_last_record_of_each_key_stays_with_its_offset()
    {
        using var log = Filled(Small, Batch(("a", "1"), ("b", "1")), Batch(("a", "2")), Batch(("c", "1")), Batch(("a", "3")));
        Assert.True(log.Compact());
        // The active segment is not compacted, so its record does not replace another one.
        Assert.Equal([new(new(1), "b", "1"), new(new(2), "a", "2"), new(new(3), "c", "1"), new(new(4), "a", "3")], log.Records());
        Assert.Equal(4, log.Compaction.CleanedUpTo.Value);
        Assert.False(log.Compact());
    }

    [Fact]
    public void Compaction_and_a_restart_do_not_postpone_retention()
    {
        var config = Small with { CleanupDelete = true, RetentionMs = Day };
        using (var compacted = Filled(config, Batch(("a", "1"), ("b", "1")), Batch(("a", "2")), Batch(("c", "1"))))
        {
            Assert.True(compacted.Compact(TestBatch.Time + Day));
            compacted.Close(clean: true);
        }

        using var log = _disk.Open(config);
        log.Commit();
        log.ApplyRetention(TestBatch.Time + Day + 1);
        Assert.Empty(log.Records());
    }

    [Fact]
    public void A_tombstone_stays_for_delete_retention_ms_after_its_first_compaction()
    {
        using var log = Filled(Small, Batch(("a", "1")), Batch(("a", null)), Batch(("x", "1")));
        Assert.True(log.Compact());
        Assert.Equal(["a", "x"], log.Records().Select(record => record.Key));
        log.Append(Batch(("y", "1")));
        log.Commit();
        Assert.True(log.Compact(TestBatch.Time + Day - 1));
        Assert.Equal(["a", "x", "y"], log.Records().Select(record => record.Key));
        log.Append(Batch(("z", "1")));
        log.Commit();
        Assert.True(log.Compact(TestBatch.Time + Day));
        Assert.Equal(["x", "y", "z"], log.Records().Select(record => record.Key));
    }

    [Fact]
    public void With_both_policies_a_log_is_compacted_and_its_old_segments_are_deleted()
    {
        using var log = Filled(
            Small with { CleanupDelete = true, RetentionMs = 1000 },
            Batch(("a", "1"), ("b", "1")), Batch(("a", "2")), Batch(("c", "1")));
        Assert.True(log.Compact());
        Assert.Equal(["b", "a", "c"], log.Records().Select(record => record.Key));
        log.ApplyRetention(TestBatch.Time + 1001);
        Assert.Empty(log.Records());
        log.Append(Batch(("a", "3")));
        log.Append(Batch(("a", "4")));
        log.Append(Batch(("a", "5")));
        log.Commit();
        Assert.True(log.Compact());
        Assert.Equal(["4", "5"], log.Records().Select(record => record.Value));
    }

    [Fact]
    public void Small_segments_become_one()
    {
        using var log = Filled(Small, [.. Enumerable.Range(0, 50).Select(i => Batch(("a", $"{i}")))]);
        log.Config = Small with { SegmentBytes = 100_000 };
        Assert.True(log.Compact());
        Assert.Equal(2, log.SegmentCount);
        Assert.Equal(["48", "49"], log.Records().Select(record => record.Value));
        log.ApplyRetention(TestBatch.Time + Small.FileDeleteDelayMs);
        Assert.Equal(["00000000000000000000.1.log", "00000000000000000049.log"], _disk.Names());
        Assert.Empty(_disk.Names(".deleted"));
    }

    [Theory]
    [InlineData(0.5, 0, long.MaxValue, false)] // Half of the log is dirty, but not more.
    [InlineData(0.4, 0, long.MaxValue, true)]
    [InlineData(0.4, 1001, long.MaxValue, false)] // The records are 1000 ms old.
    [InlineData(0.4, 1000, long.MaxValue, true)]
    [InlineData(0.5, 0, 1000, false)]
    [InlineData(0.5, 0, 999, true)]
    public void A_log_is_compacted_by_its_ratio_and_the_age_of_its_records(double minRatio, long minLagMs, long maxLagMs, bool isDue)
    {
        using var log = Filled(Small, Batch(("a", "1")), Batch(("b", "1")));
        Assert.True(log.Compact());
        log.Append(Batch(("c", "1")));
        log.Commit();
        log.Config = Small with
        {
            MinCleanableDirtyRatio = minRatio,
            MinCompactionLagMs = minLagMs,
            MaxCompactionLagMs = maxLagMs,
        };
        Assert.Equal(isDue, log.FindDirty(TestBatch.Time + 1000) is not null);
    }

    [Fact]
    public void Records_that_may_still_be_lost_replace_no_others()
    {
        using var log = Filled(Small, Batch(("a", "1")), Batch(("a", "2")), Batch(("a", "3")), Batch(("a", "4")));
        log.HighWatermark = new(2);
        Assert.True(log.Compact());
        Assert.Equal(["2", "3", "4"], log.Records().Select(record => record.Value));
        log.Append(Batch(("a", "5")));
        log.HighWatermark = log.LogEndOffset;
        Assert.True(log.Compact());
        Assert.Equal(["4", "5"], log.Records().Select(record => record.Value)); // The segment with 5 is active.
    }

    [Fact]
    public void Batches_keep_their_codec_and_producers_their_last_sequences()
    {
        using (var log = _disk.Open(Small))
        {
            for (var i = 0; i < 8; i++)
                log.Append(Batch(
                    new RecordBatchOptions { Codec = CompressionCodec.Zstd, ProducerId = 7, ProducerEpoch = 1, BaseSequence = 2 * i },
                    ("a", $"{i}"), (i == 0 ? "only" : "b", "1")));
            log.Append(Batch(("a", "x")));
            log.Append(Batch(("b", "x")));
            log.Append(Batch(("c", "x")));
            log.Commit();
            log.Config = Small with { SegmentBytes = 100_000 };
            Assert.True(log.Compact());
            var batches = log.ReadAll().Select(batch => TestBatch.Header(batch)).ToArray();
            Assert.Equal((CompressionCodec.Zstd, 1, 0), (batches[0].Attributes.Codec, batches[0].RecordCount, batches[0].BaseSequence));
            // The batches 1 and 2 are gone; the last five have only their sequences.
            Assert.Equal(
                Enumerable.Range(3, 5).Select(i => (0, 7L, 2 * i, 2 * i + 1)),
                batches[1..6].Select(batch => (batch.RecordCount, batch.ProducerId, batch.BaseSequence, batch.LastSequence)));
        }
        foreach (var name in _disk.Names(".snapshot")) _disk.Files.DeleteFile(Path.Combine(TestDisk.Folder, name));
        using var reopened = _disk.Open(Small);
        Assert.True(reopened.Producers.Check(TestBatch.Header(TestBatch.Idempotent(7, 1, sequence: 16))).MayAppend);
        Assert.False(reopened.Producers.Check(TestBatch.Header(TestBatch.Idempotent(7, 1, sequence: 17))).MayAppend);
    }

    /// <summary>Seed 862133423 of the simulation: a follower that had fetched compacted batches became leader, and answered
    /// OUT_OF_ORDER_SEQUENCE_NUMBER to the retry of a stored batch. A client would then store its old values again.</summary>
    [Fact]
    public void A_follower_that_fetches_compacted_batches_recognizes_each_batch_that_may_be_in_flight()
    {
        var sent = Enumerable.Range(0, RecentBatches.Capacity)
            .Select(i => Batch(new RecordBatchOptions { ProducerId = 7, ProducerEpoch = 1, BaseSequence = i }, ("a", $"{i}"))).ToArray();
        using var leader = Filled(Small, [.. sent, Batch(("a", "x")), Batch(("b", "x"))]);
        Assert.True(leader.Compact());
        using var follower = new TestDisk().Open(Small);
        foreach (var batch in leader.ReadAll())
        {
            Assert.True(follower.TryStageFromLeader(batch, TestBatch.Time));
            follower.WriteStaged(TestBatch.Time);
        }
        Assert.Equal(["a", "b"], follower.Records().Select(record => record.Key));
        Assert.All(sent, batch => Assert.True(follower.Producers.Check(TestBatch.Header(batch)).IsDuplicate));
    }

    [Fact]
    public void A_reader_of_an_old_segment_goes_on_during_and_after_compactions()
    {
        using var log = Filled(Small, Batch(("a", "1")), Batch(("a", "2")), Batch(("a", "3")));
        using var range = log.Read(0);
        var before = range.ToArray();
        for (var i = 0; i < 3; i++)
        {
            Assert.True(log.Compact());
            log.Append(Batch(("a", "x")));
            log.Commit();
        }
        Assert.Equal(before, range.ToArray());
    }

    [Fact]
    public void A_compacted_segment_is_not_used_if_the_log_was_truncated_meanwhile()
    {
        using var log = Filled(Small, Batch(("a", "1")), Batch(("a", "2")), Batch(("a", "3")));
        var before = log.Records();
        using (var compaction = new LogCompaction(log, log.FindDirty(TestBatch.Time)!.Value, 1000, TestBatch.Time))
        {
            CompactedSegment? compacted = null;
            while (compacted is null) compacted = compaction.Continue()!.Value.Compacted;
            log.TruncateTo(new(2), TestBatch.Time);
            Assert.True(compaction.IsOutdated);
            Assert.False(log.Replace(compacted, TestBatch.Time));
        }
        Assert.Empty(_disk.Names(".cleaned"));
        Assert.Equal(before[..2], log.Records());
    }

    [Theory]
    [InlineData(1)] // The compaction still reads keys.
    [InlineData(3)] // It already writes the new segment.
    public void A_compaction_ends_without_a_failure_if_records_that_it_must_still_read_are_deleted(int steps)
    {
        using var log = Filled(Small, Batch(("a", "1")), Batch(("a", "2")), Batch(("a", "3")));
        log.Config = Small with { SegmentBytes = 100_000 };
        using (var compaction = new LogCompaction(log, log.FindDirty(TestBatch.Time)!.Value, 1000, TestBatch.Time))
        {
            for (var i = 0; i < steps; i++) Assert.NotNull(compaction.Continue());
            Assert.True(log.AdvanceLogStart(new(2), TestBatch.Time));
            log.ApplyRetention(TestBatch.Time + Small.FileDeleteDelayMs);
            Assert.Null(compaction.Continue());
        }
        Assert.Empty(_disk.Names(".cleaned"));
        Assert.Equal(["3"], log.Records().Select(record => record.Value));
    }

    [Fact]
    public void Replaced_files_are_removed_after_their_delay_although_the_compaction_goes_on()
    {
        using var log = Filled(Small, [.. Enumerable.Range(0, 6).Select(i => Batch(("a", $"{i}")))]);
        var now = TestBatch.Time;
        using var compaction = new LogCompaction(log, log.FindDirty(now)!.Value, 1000, now);
        while (compaction.Continue() is { } step)
        {
            if (step.Compacted is not { } compacted) continue;
            Assert.True(log.Replace(compacted, now));
            Assert.Single(_disk.Names(".log.deleted"));
            now += Small.FileDeleteDelayMs;
        }
        Assert.Equal(5, log.Compaction.CleanedUpTo.Value);
    }

    [Fact]
    public void A_compaction_is_outdated_if_the_log_was_truncated_before_its_start()
    {
        using var log = Filled(Small, Batch(("a", "1")), Batch(("a", "2")), Batch(("a", "3")));
        var range = log.FindDirty(TestBatch.Time)!.Value;
        log.TruncateTo(new(1), TestBatch.Time);
        log.Append(Batch(("b", "1")));
        log.Append(Batch(("b", "2"))); // These segments have the offsets of the range, but are not committed.
        using var compaction = new LogCompaction(log, range, 1000, TestBatch.Time);
        Assert.True(compaction.IsOutdated);
    }

    /// <summary>kafka-python 2.0 fails if it receives no record.</summary>
    [Fact]
    public void A_reader_gets_records_although_the_segment_at_its_offset_has_none_left()
    {
        var options = new RecordBatchOptions { ProducerId = 7, ProducerEpoch = 1, BaseSequence = 0 };
        using var log = Filled(Small, Batch(options, ("a", "1")), Batch(("a", "2")), Batch(("a", "3")), Batch(("b", "1")));
        Assert.True(log.Compact());
        Assert.Equal(4, log.SegmentCount);
        // The first segment still has the producer's last sequence, which followers need.
        using var first = log.Read(0);
        Assert.Equal(0, first.FirstOffset.Value);
        using var second = log.Read(0, skipsEmpty: true);
        Assert.Equal(2, second.FirstOffset.Value);
        // Below the high watermark there is no other batch, so the reader gets the empty one and its next offset.
        using var last = log.Read(1, upTo: 2, skipsEmpty: true);
        Assert.Equal(1, last.FirstOffset.Value);
    }

    [Fact]
    public void A_reader_does_not_skip_a_missing_segment_together_with_batches_without_records()
    {
        var options = new RecordBatchOptions { ProducerId = 7, ProducerEpoch = 1, BaseSequence = 0 };
        using (var filled = Filled(Small, Batch(options, ("a", "1")), Batch(("b", "1")), Batch(("a", "2")), Batch(("c", "1"))))
        {
            Assert.True(filled.Compact());
            filled.Close(clean: true);
        }
        _disk.Files.DeleteFile(_disk.PathOf(1));
        using var log = _disk.Open(Small);
        using var empty = log.Read(0, skipsEmpty: true);
        Assert.Equal(0, empty.FirstOffset.Value);
        Assert.Throws<LogStorageException>(() => log.Read(1, skipsEmpty: true));
    }

    [Fact]
    public void A_reader_skips_a_segment_with_several_batches_without_records()
    {
        var sent = Enumerable.Range(0, 3)
            .Select(i => Batch(new RecordBatchOptions { ProducerId = 7, ProducerEpoch = 1, BaseSequence = i }, ("a", "1"))).ToArray();
        using var log = Filled(Small, [.. sent, Batch(("a", "2")), Batch(("b", "1"))]);
        log.Config = Small with { SegmentBytes = sent.Sum(batch => batch.Length) };
        Assert.True(log.Compact());
        using var all = log.Read(0);
        Assert.Equal(3 * RecordBatchHeader.SizeBytes, all.LengthBytes);
        using var records = log.Read(0, skipsEmpty: true);
        Assert.Equal(3, records.FirstOffset.Value);
    }

    [Fact]
    public void A_damaged_batch_is_never_written_again()
    {
        using var log = Filled(Small, Batch(("a", "1")), Batch(("a", "2")), Batch(("a", "3")));
        _disk.Files.FlipBit(_disk.PathOf(0), 8 * 70);
        Assert.Equal(LogStorageFailure.Corrupt, Assert.Throws<LogStorageException>(() => log.Compact()).Failure);
        Assert.Empty(_disk.Names(".cleaned"));
    }

    /// <summary>The records between have been compacted before the follower fetched them.</summary>
    [Theory]
    [InlineData(1000L)]
    [InlineData(3L * int.MaxValue)]
    public void A_follower_stores_records_after_a_large_gap(long gap)
    {
        using var log = _disk.Open(Small);
        var batches = new[] { 0, gap, gap + 5 }.Select(
            offset => Batch(new RecordBatchOptions { BaseOffset = new(offset), LeaderEpoch = Epoch.Zero }, ("a", "1"))).ToArray();
        foreach (var batch in batches)
        {
            Assert.True(log.TryStageFromLeader(batch, TestBatch.Time));
            log.WriteStaged(TestBatch.Time);
        }
        Assert.Equal(batches, log.ReadAll());
        using var range = log.Read(gap - 1);
        Assert.Equal(gap, range.FirstOffset.Value);
        if (gap > int.MaxValue) return;
        // The segments have no gap between them, so nothing is missing when the topic is not compacted any more.
        log.Config = Small with { CleanupCompact = false };
        Assert.Equal(batches, log.ReadAll());
    }

    [Fact]
    public void A_follower_whose_log_ends_within_an_accepted_loss_stores_the_rest_of_it()
    {
        using var log = _disk.Open();
        log.AppendMany(5);
        var next = Batch(new RecordBatchOptions { BaseOffset = new(9), LeaderEpoch = Epoch.Zero }, ("a", "1"));
        var overlapping = Batch(new RecordBatchOptions { BaseOffset = new(4), LeaderEpoch = Epoch.Zero }, ("a", "1"), ("b", "2"));
        Assert.False(log.TryStageFromLeader(overlapping, TestBatch.Time));
        Assert.False(log.TryStageFromLeader(RecordBatchHeader.EmptyBatch(new(3), new(5), Epoch.Zero), TestBatch.Time));

        Assert.True(log.TryStageFromLeader((byte[])[.. RecordBatchHeader.EmptyBatch(new(3), new(9), Epoch.Zero), .. next], TestBatch.Time));
        log.WriteStaged(TestBatch.Time);

        Assert.Equal([RecordBatchHeader.EmptyBatch(new(5), new(9), Epoch.Zero), next], log.ReadAll()[5..]);
    }

    [Fact]
    public void A_search_by_time_finds_a_record_whose_segment_is_replaced_meanwhile()
    {
        var config = Small with { SegmentBytes = 1000 };
        using (var log = _disk.Open(config))
        {
            for (var i = 0; i < 40; i++) log.Append(TestBatch.Of(1, timestampMs: TestBatch.Time + i));
            log.Close(clean: true);
        }
        using var reopened = _disk.Open(config, new LogCheckpoint { HighWatermark = new(40) });
        _disk.Files.Fault = _ =>
        {
            _disk.Files.Fault = null;
            reopened.Compact();
            reopened.ApplyRetention(TestBatch.Time + config.FileDeleteDelayMs);
            return null;
        };
        var found = reopened.OffsetForTimestamp(TestBatch.Time + 15);
        // Of the records with the key, the last one of the closed segments is left.
        Assert.Equal(reopened.Compaction.CleanedUpTo + -1, found!.Value.Offset);
    }

    /// <summary>Random appends, compactions, truncations and restarts, with tables of keys that are too small.</summary>
    [Fact]
    [Trait("Category", "Property")]
    public void The_log_has_what_a_simple_model_keeps() => ForAnySeed(seed =>
    {
        var random = new Random(seed);
        var disk = new TestDisk();
        var config = Small with { SegmentBytes = random.Next(100, 2000), DeleteRetentionMs = 50 };
        var log = disk.Open(config);
        var model = new CompactionModel(config.DeleteRetentionMs);
        for (var (step, now) = (0, TestBatch.Time); step < 40; step++, now += random.Next(30))
        {
            switch (random.Next(10))
            {
                case < 6:
                    var records = Enumerable.Range(0, random.Next(1, 5))
                        .Select(_ => ($"{random.Next(6)}", random.Next(3) == 0 ? null : $"{step}")).ToArray();
                    var codec = (CompressionCodec)random.Next(5);
                    model.Append(log.Append(Batch(new RecordBatchOptions { Codec = codec }, records)).BaseOffset, records);
                    break;
                case < 9:
                    log.Commit();
                    if (log.Compact(now, maxKeyBytes: random.Next(3) == 0 ? 24 * random.Next(1, 6) : 10_000))
                        model.Compact(log.Compaction.CleanedUpTo, now);
                    break;
                default:
                    log.Close(clean: random.Next(2) == 0);
                    log = disk.Open(config, log.Checkpoint);
                    break;
            }
            Assert.Equal(model.Records, log.Records());
        }
        log.Dispose();
    });

    private PartitionLog Filled(LogConfig config, params byte[][] batches)
    {
        var log = _disk.Open(config);
        foreach (var batch in batches) log.Append(batch);
        log.Commit();
        return log;
    }
}
