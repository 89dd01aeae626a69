using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Frames;
using ActorBroker.Journal.Inspection;
using ActorBroker.Journal.Recovery;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Unit.Journal.Support;
using Microsoft.Extensions.Logging.Abstractions;
using static ActorBroker.Tests.Unit.Journal.Support.Seeds;

namespace ActorBroker.Tests.Unit.Journal.Recovery;

public sealed class RecoveryTests
{
    private static readonly LogConfig Small = new() { SegmentBytes = 1500 };

    private readonly TestDisk _disk = new();

    [Fact]
    [Trait("Category", "Property")]
    public void A_log_that_is_truncated_anywhere_recovers_to_a_prefix_of_its_batches() => ForAnySeed(seed =>
    {
        var disk = new TestDisk();
        var written = FillWithoutMark(disk);
        var random = new Random(seed);
        var victim = disk.Names()[random.Next(disk.Names().Length)];
        var path = Path.Combine(TestDisk.Folder, victim);
        var bytes = disk.Files.ReadAll(path);
        var cut = random.Next(bytes.Length);
        disk.Files.WriteAll(path, bytes.AsSpan(0, cut));

        using var log = disk.Open(Small);
        AssertPrefix(written, log.ReadAll());
        Assert.Equal(BatchesBefore(written, victim, cut), log.ReadAll().Count);
    });

    [Fact]
    [Trait("Category", "Property")]
    public void A_log_with_a_flipped_bit_anywhere_recovers_to_a_prefix_of_its_batches() => ForAnySeed(seed =>
    {
        var disk = new TestDisk();
        var written = FillWithoutMark(disk);
        var random = new Random(seed);
        var path = Path.Combine(TestDisk.Folder, disk.Names()[random.Next(disk.Names().Length)]);
        var bit = random.Next(disk.Files.ReadAll(path).Length * 8);
        disk.Files.FlipBit(path, bit);

        using var log = disk.Open(Small);
        var recovered = log.ReadAll();
        AssertPrefix(written, recovered);
        Assert.True(recovered.Count < written.Count);
    });

    [Fact]
    [Trait("Category", "Property")]
    public void A_flushed_log_that_is_truncated_anywhere_reports_the_damage_and_keeps_its_later_segments() => ForAnySeed(seed =>
    {
        var disk = new TestDisk();
        var end = TestBatch.Header(Fill(disk)[^1]).NextOffset;
        var random = new Random(seed);
        var names = disk.Names();
        var victim = names[random.Next(names.Length)];
        var path = Path.Combine(TestDisk.Folder, victim);
        var bytes = disk.Files.ReadAll(path);
        disk.Files.WriteAll(path, bytes.AsSpan(0, random.Next(bytes.Length)));

        using var log = disk.Open(Small);
        if (victim == names[^1])
        {
            Assert.Equal(end, log.Damage.LostTail?.Flushed);
            return;
        }
        Assert.Single(log.Damage.Ranges);
        Assert.Equal(end, log.LogEndOffset);
    });

    [Fact]
    [Trait("Category", "Property")]
    public void After_a_power_cut_all_flushed_batches_exist_and_no_batch_is_torn() => ForAnySeed(seed =>
    {
        var disk = new TestDisk();
        var random = new Random(seed);
        var written = new List<byte[]>();
        var log = disk.Open(Small);
        var flushed = 0;
        for (var i = 0; i < 60; i++)
        {
            var batch = TestBatch.Of(1 + random.Next(3), valueBytes: random.Next(100));
            log.Append(batch, epoch: i / 20);
            written.Add(batch);
            if (random.Next(6) != 0) continue;
            log.Flush();
            flushed = written.Count;
        }
        var recoveryPoint = log.RecoveryPoint;
        disk.Files.CutPower(random);

        using var recovered = disk.Open(Small, new LogCheckpoint { Flushed = recoveryPoint });
        var found = recovered.ReadAll();
        AssertPrefix(written, found);
        Assert.True(found.Count >= flushed, $"{found.Count} of {flushed} flushed batches exist");
        // The log accepts batches, and a second power cut loses none of the recovered ones.
        recovered.Append(TestBatch.Of(1), epoch: 3);
        recovered.Flush();
        disk.Files.CutPower();
        using var again = disk.Open(Small, new LogCheckpoint { Flushed = recovered.RecoveryPoint });
        Assert.Equal(found.Count + 1, again.ReadAll().Count);
    });

    [Fact]
    [Trait("Category", "Property")]
    public void Records_that_recovery_has_truncated_do_not_come_back_after_another_power_cut() => ForAnySeed(seed =>
    {
        var disk = new TestDisk();
        var random = new Random(seed);
        disk.Open().AppendMany(10);
        disk.Files.CutPower(random);
        AssertNextRecordIsLast(disk, disk.Open(), random);
    });

    [Fact]
    [Trait("Category", "Property")]
    public void Records_of_a_failed_write_do_not_come_back_after_a_power_cut() => ForAnySeed(seed =>
    {
        var disk = new TestDisk();
        var log = disk.Open();
        for (var i = 0; i < 10; i++)
        {
            var batch = TestBatch.Of(1);
            log.Stage(batch, TestBatch.Header(batch), Epoch.Zero, TestBatch.Time);
        }
        var writes = 0;
        disk.Files.FailWrite = _ => ++writes == 10;
        Assert.Throws<LogStorageException>(() => log.WriteStaged(TestBatch.Time));
        disk.Files.FailWrite = null;
        AssertNextRecordIsLast(disk, log, new Random(seed));
    });

    [Fact]
    public void A_power_cut_loses_unflushed_records()
    {
        var log = _disk.Open();
        log.AppendMany(3);
        log.Flush();
        log.AppendMany(3);
        _disk.Files.CutPower();
        using var recovered = _disk.Open();
        Assert.Equal(3, recovered.LogEndOffset.Value);
    }

    [Fact]
    public void After_a_clean_stop_only_the_end_of_the_last_segment_is_read()
    {
        var log = _disk.Open(new LogConfig { SegmentBytes = 100_000 });
        log.AppendMany(1000, valueBytes: 900);
        log.Close(clean: true);
        var reads = new Dictionary<string, int>();
        _disk.Files.WatchReads(path => reads[path] = reads.GetValueOrDefault(path) + 1);
        using var reopened = _disk.Open();

        Assert.Equal(1000, reopened.LogEndOffset.Value);
        Assert.Equal(1000, reopened.RecoveryPoint.Value);
        Assert.Single(reads.Keys, path => path.EndsWith(".log", StringComparison.Ordinal));
        Assert.InRange(reads[reopened.Segments.Active.Path], 1, 20);
    }

    [Fact]
    public void Recovery_does_not_read_segments_below_the_recovery_point()
    {
        var log = _disk.Open(Small);
        log.AppendMany(100);
        log.Flush();
        log.Dispose();
        var reads = new HashSet<string>();
        _disk.Files.WatchReads(path => reads.Add(Path.GetFileName(path)));
        using var reopened = _disk.Open(Small, new LogCheckpoint { Flushed = log.Segments.Active.BaseOffset + 1 });

        Assert.Equal(100, reopened.LogEndOffset.Value);
        Assert.Single(reads, name => name.EndsWith(".log", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Lost_frames_are_rebuilt_as_appending_wrote_them(bool areDeleted)
    {
        var log = _disk.Open(Small);
        for (var i = 0; i < 53; i++) log.Append(TestBatch.Of(1, timestampMs: TestBatch.Time + (i * 37 % 11)));
        log.Close(clean: true);
        var expected = Frames();
        foreach (var name in expected.Keys)
        {
            var path = Path.Combine(TestDisk.Folder, name);
            if (areDeleted) _disk.Files.DeleteFile(path);
            else _disk.Files.WriteAll(path, [.. _disk.Files.ReadAll(path).Reverse(), 1, 2, 3]);
        }

        using var reopened = _disk.Open(Small);
        Assert.Equal(53, reopened.ReadAll().Count);
        reopened.ApplyRetention(TestBatch.Time);

        Assert.Equal(expected, Frames());

        Dictionary<string, (long, long, long, uint)[]> Frames() => _disk.Names(SegmentName.Frames).ToDictionary(
            name => name,
            name => SegmentDump.Frames(_disk.Files, Path.Combine(TestDisk.Folder, name)).OfType<Frame>()
                .Select(frame => (frame.End, frame.To.Value, frame.MaxTimestampMs, frame.Digest)).ToArray());
    }

    [Fact]
    public void Files_of_interrupted_deletions_compactions_and_writes_are_removed()
    {
        var log = _disk.Open(Small);
        log.AppendMany(50);
        log.Close(clean: true);
        string[] leftovers =
            ["00000000000000000000.log.deleted", "00000000000000000000.7.log", "00000000000000000900.aborts",
                "00000000000000000050.producers.tmp"];
        foreach (var leftover in leftovers)
            _disk.Files.WriteAll(Path.Combine(TestDisk.Folder, leftover), [1, 2, 3]);

        using var reopened = _disk.Open(Small);
        Assert.Equal(50, reopened.LogEndOffset.Value);
        Assert.All(_disk.Files.List(TestDisk.Folder), file => Assert.DoesNotMatch(@"deleted|\.7\.|900|tmp", file.Name));
    }

    [Fact]
    public void An_old_copy_of_a_folder_does_not_bring_back_deleted_records()
    {
        var log = _disk.Open(Small);
        log.AppendMany(10);
        log.Close(clean: true);
        using var reopened = _disk.Open(Small, new LogCheckpoint { LogStart = new(500) });
        Assert.Equal(500, reopened.LogStartOffset.Value);
        Assert.Empty(reopened.ReadAll());
    }

    [Fact]
    public void A_log_without_segments_starts_at_its_checkpointed_log_start()
    {
        using var log = _disk.Open(Small, new LogCheckpoint { LogStart = new(500) });
        Assert.Equal(500, log.Append(TestBatch.Of(1)).BaseOffset.Value);
    }

    [Fact]
    public void Deleted_records_do_not_return_after_a_power_cut()
    {
        var log = _disk.Open(Small);
        log.AppendMany(10);
        log.AdvanceLogStart(new(8), TestBatch.Time);
        _disk.Files.CutPower();
        using var reopened = _disk.Open(Small, new LogCheckpoint { LogStart = new(8) });
        Assert.Equal(8, reopened.LogStartOffset.Value);
        Assert.Equal(10, reopened.LogEndOffset.Value);
    }

    [Fact]
    public void A_checkpointed_high_watermark_above_the_logs_end_is_lowered()
    {
        var log = _disk.Open(Small);
        log.AppendMany(10);
        log.Close(clean: true);
        using var reopened = _disk.Open(Small, new LogCheckpoint { HighWatermark = new(700) });
        Assert.Equal(10, reopened.HighWatermark.Value);
    }

    [Fact]
    public void A_folder_of_another_topic_with_the_same_name_is_refused()
    {
        Fill(_disk);
        var refused = Assert.Throws<LogStorageException>(() => PartitionLog.Open(
            new LogPlace(_disk.Files, TestDisk.Folder, TestDisk.Orders, new TopicId(43)), Small, default, TestBatch.Time,
            NullLogger.Instance));
        Assert.Equal(LogStorageFailure.Directory, refused.Failure);
        Assert.Contains(TestDisk.Id.ToString(), refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_log_has_no_files_until_its_first_record_whose_epoch_is_saved_before_it()
    {
        using var log = _disk.Open(Small);
        log.BeginEpoch(new Epoch(4));
        log.Flush();
        log.ApplyRetention(TestBatch.Time);
        Assert.False(_disk.Files.DirectoryExists(TestDisk.Folder));

        log.Append(TestBatch.Of(1), epoch: 4);
        _disk.Files.CutPower();

        Assert.Equal([new(new(4), Offset.Zero)], new ManifestFile(_disk.Place).Read()!.Epochs.Entries.ToArray());
    }

    [Fact]
    public void If_the_manifest_and_the_frames_are_lost_the_epochs_are_read_from_the_batches()
    {
        var log = _disk.Open(Small);
        for (var i = 0; i < 60; i++) log.Append(TestBatch.Of(1), epoch: i / 20);
        log.Close(clean: true);
        var expected = log.Epochs.Entries;
        _disk.DeleteManifest();
        _disk.DeleteAll(SegmentName.Frames);

        Assert.Equal(expected, _disk.Open(Small).Epochs.Entries.AsEnumerable());
        Assert.Equal(expected, _disk.Open(Small).Epochs.Entries.AsEnumerable());
    }

    /// <summary>After lost writes the manifest may lack the last epochs. If the next clean stop does not write it, the leader later
    /// reports wrong epochs, and its followers truncate again and again (found by simulation).</summary>
    [Fact]
    public void Leader_epochs_that_were_read_from_the_batches_are_saved_by_a_clean_stop()
    {
        var file = _disk.ManifestPath(1);
        var log = _disk.Open(Small);
        for (var i = 0; i < 5; i++) log.Append(TestBatch.Of(1), epoch: 0);
        var old = _disk.Files.ReadAll(file).ToArray();
        for (var i = 0; i < 5; i++) log.Append(TestBatch.Of(1), epoch: 3);
        var expected = log.Epochs.Entries;
        log.Dispose();
        _disk.Files.WriteAll(file, old);
        _disk.Files.WriteAll(_disk.ManifestPath(2), old);

        var recovered = _disk.Open(Small);
        Assert.Equal(expected, recovered.Epochs.Entries.AsEnumerable());
        recovered.Close(clean: true);
        Assert.Equal(expected, _disk.Open(Small).Epochs.Entries.AsEnumerable());
    }

    private static List<byte[]> Fill(TestDisk disk, bool flushes = true)
    {
        var written = new List<byte[]>();
        var log = disk.Open(Small);
        for (var i = 0; i < 40; i++)
        {
            var batch = TestBatch.Of(1 + i % 3, valueBytes: i * 13 % 100);
            log.Append(batch, epoch: i / 10);
            written.Add(batch);
        }
        log.Close(clean: flushes);
        return written;
    }

    /// <summary>Leaves no evidence of a flush, so that recovery must treat any damage as a torn write.</summary>
    private static List<byte[]> FillWithoutMark(TestDisk disk)
    {
        var written = Fill(disk, flushes: false);
        disk.Reboot();
        return written;
    }

    private static void AssertNextRecordIsLast(TestDisk disk, PartitionLog log, Random random)
    {
        log.AppendMany(1);
        disk.Files.CutPower(random);
        using var recovered = disk.Open();
        Assert.InRange(recovered.LogEndOffset.Value, 0, log.LogEndOffset.Value);
    }

    private static void AssertPrefix(List<byte[]> written, List<byte[]> found)
    {
        Assert.True(found.Count <= written.Count);
        for (var i = 0; i < found.Count; i++) Assert.Equal(written[i], found[i]);
    }

    /// <summary>The number of batches before a position of a segment.</summary>
    private static int BatchesBefore(List<byte[]> written, string segment, int position)
    {
        Assert.True(SegmentName.TryParse(segment, out var baseOffset, out _));
        var count = 0;
        foreach (var batch in written)
        {
            if (TestBatch.Header(batch).BaseOffset >= baseOffset && (position -= batch.Length) < 0) break;
            count++;
        }
        return count;
    }
}
