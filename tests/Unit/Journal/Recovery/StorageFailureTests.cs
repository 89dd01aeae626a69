using ActorBroker.Journal;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Frames;
using ActorBroker.Journal.Inspection;
using ActorBroker.Journal.Producers;
using ActorBroker.Journal.Recovery;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Tests.Unit.Journal.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Unit.Journal.Recovery;

public sealed class StorageFailureTests
{
    private static readonly LogConfig Small = new() { SegmentBytes = 1500 };

    private readonly TestDisk _disk = new();

    [Fact]
    public void An_append_on_a_full_disk_fails_and_does_not_change_the_log()
    {
        using var log = _disk.Open();
        log.AppendMany(3);
        _disk.Files.FreeBytes = 50;

        var refused = Assert.Throws<LogStorageException>(() => log.Append(TestBatch.Of(1)));
        Assert.Equal(LogStorageFailure.DiskFull, refused.Failure);
        Assert.Contains("Free up disk space", refused.Message, StringComparison.Ordinal);
        Assert.Equal(3, log.LogEndOffset.Value);
        Assert.Equal(3, log.ReadAll().Count);
        Assert.False(log.IsOffline);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_full_disk_at_the_mark_fails_the_flush_only_if_the_log_relies_on_its_mark(bool flushesMark)
    {
        using var log = _disk.Open(new() { FlushesMark = flushesMark });
        log.AppendMany(3);
        var flush = log.BeginFlush();
        _disk.Files.Watch = call =>
        {
            if (call is { Kind: FileCallKind.Write, Position: 0 } && call.Path.EndsWith(SegmentName.Frames, StringComparison.Ordinal))
                throw new IOException("No space left on device", 28);
        };

        Assert.Equal(flushesMark, Record.Exception(flush.Run) is LogStorageException);

        log.CompleteFlush(flush, TestBatch.Time);
        Assert.Equal((flushesMark, flushesMark ? 0 : 3), (log.IsOffline, log.RecoveryPoint.Value));
    }

    [Fact]
    public void When_the_disk_has_space_again_the_torn_tail_is_truncated_and_appends_succeed()
    {
        var log = _disk.Open();
        log.AppendMany(3);
        _disk.Files.FreeBytes = 50;
        Assert.Throws<LogStorageException>(() => log.Append(TestBatch.Of(5, valueBytes: 500)));
        _disk.Files.FreeBytes = long.MaxValue;

        Assert.Equal(3, log.Append(TestBatch.Of(1)).BaseOffset.Value);
        Assert.Equal(log.SizeBytes, _disk.Files.ReadAll(_disk.PathOf(0)).Length);
        log.Close(clean: true);
        Assert.Equal(4, _disk.Open().ReadAll().Count);
    }

    [Theory]
    [InlineData("nothing")]
    [InlineData("append")]
    [InlineData("failed append")]
    [InlineData("truncate")]
    [InlineData("delete records")]
    [InlineData("lose the frames")]
    public void A_clean_close_flushes_only_a_log_that_has_unflushed_bytes(string change)
    {
        var log = _disk.Open();
        log.AppendMany(3);
        log.Close(clean: true);
        if (change == "lose the frames") _disk.Files.DeleteFile(_disk.PathOf(0, SegmentName.Frames));
        log = _disk.Open();
        log.BeginEpoch(new Epoch(5));
        _disk.Files.FreeBytes = change == "failed append" ? 50 : long.MaxValue;
        if (change == "failed append") Assert.Throws<LogStorageException>(() => log.Append(TestBatch.Of(5, valueBytes: 500), epoch: 5));
        if (change == "append") log.Append(TestBatch.Of(1), epoch: 5);
        if (change == "truncate") log.TruncateTo(new(2), TestBatch.Time);
        if (change == "delete records") log.AdvanceLogStart(new(1), TestBatch.Time);
        _disk.Files.FreeBytes = long.MaxValue;

        var flushes = 0;
        _disk.Files.Watch = call => flushes += call.Kind == FileCallKind.Flush ? 1 : 0;
        log.Close(clean: true);
        Assert.True(log.IsClosedCleanly);
        Assert.Equal(change is "append" or "failed append" or "lose the frames", flushes > 0);
    }

    [Fact]
    public void A_log_that_never_had_a_record_is_closed_without_a_flush_and_survives_a_power_cut()
    {
        var directory = LogDirectory.Open(_disk.Files, "/idle", new("cluster", new(1), new(7)), NullLogger.Instance);
        for (var start = 0; start < 2; start++)
        {
            var idle = directory.OpenLog(new("idle", 0), new(42), LogConfig.Default, TestBatch.Time);
            idle.BeginEpoch(new Epoch(start));
            var flushes = _disk.Files.Flushes;
            idle.Close(clean: true);
            Assert.True(idle.IsClosedCleanly);
            Assert.Equal(flushes, _disk.Files.Flushes);

            directory.Close(clean: true);
            _disk.Files.CutPower();
            directory = LogDirectory.Open(_disk.Files, "/idle", new("cluster", new(1), new(7)), NullLogger.Instance);
            Assert.True(directory.WasClosedCleanly);
            Assert.Equal(new TopicId(42), Assert.Single(directory.Found).TopicId);
        }
        directory.Dispose();
    }

    [Fact]
    public void When_the_frames_can_not_be_written_the_batches_are_appended_and_the_frames_are_written_later()
    {
        const int Batches = 200;
        using var log = _disk.Open();
        _disk.Files.FailWrite = path => path.EndsWith(SegmentName.Frames, StringComparison.Ordinal);

        log.AppendMany(Batches, valueBytes: Frame.FullBytes);

        Assert.Equal(Batches, log.ReadAll().Count);
        Assert.Throws<LogStorageException>(() => log.Flush());
        _disk.Files.FailWrite = null;
        log.Flush();
        Assert.Equal(Batches, SegmentDump.Frames(_disk.Files, _disk.PathOf(0, SegmentName.Frames)).Count(frame => frame is not null));
    }

    [Fact]
    public void When_a_write_fails_the_log_keeps_the_batches_of_earlier_segments()
    {
        using var log = _disk.Open(Small);
        var length = TestBatch.Of(1).Length;
        _disk.Files.FailWrite = path => path.EndsWith("18.log", StringComparison.Ordinal);
        for (var i = 0; i < 40; i++)
        {
            var batch = TestBatch.Of(1);
            log.Stage(batch, TestBatch.Header(batch), Epoch.Zero, TestBatch.Time);
        }
        Assert.Equal(18, 1500 / length);
        var failure = Assert.Throws<LogStorageException>(() => log.WriteStaged(TestBatch.Time));
        Assert.Equal(LogStorageFailure.InputOutput, failure.Failure);
        Assert.Equal(18, log.LogEndOffset.Value);
        Assert.Equal(0, log.StagedCount);

        _disk.Files.FailWrite = null;
        Assert.Equal(18, log.Append(TestBatch.Of(1)).BaseOffset.Value);
        Assert.Equal(19, log.ReadAll().Count);
    }

    [Fact]
    public void A_failed_append_does_not_change_producers_and_epochs()
    {
        using var log = _disk.Open();
        log.Append(TestBatch.Idempotent(7, 0, 0));
        _disk.Files.FreeBytes = 10;
        Assert.Throws<LogStorageException>(() => log.Append(TestBatch.Idempotent(7, 0, 1), epoch: 4));
        _disk.Files.FreeBytes = long.MaxValue;

        Assert.Equal(0, log.Epochs.Latest.Value);
        Assert.True(log.Producers.Check(TestBatch.Header(TestBatch.Idempotent(7, 0, 1))).MayAppend);
        Assert.True(log.Producers.Check(TestBatch.Header(TestBatch.Idempotent(7, 0, 0))).IsDuplicate);
    }

    [Fact]
    public void Only_the_first_of_several_failed_appends_reads_the_log_for_its_producers()
    {
        using var log = _disk.Open();
        for (var i = 0; i < 3; i++) log.Append(TestBatch.Idempotent(7, 0, i));
        var reads = 0;
        _disk.Files.WatchReads(_ => reads++);
        _disk.Files.FreeBytes = 10;
        FailToAppend(3);
        Assert.NotEqual(0, reads);
        reads = 0;
        FailToAppend(3);
        Assert.Equal(0, reads);
        Assert.True(Check(2).IsDuplicate);

        _disk.Files.FreeBytes = long.MaxValue;
        log.Append(TestBatch.Idempotent(7, 0, 3));
        _disk.Files.FreeBytes = 10;
        FailToAppend(4);
        Assert.True(Check(3).IsDuplicate);
        log.TruncateTo(new(2), TestBatch.Time);
        FailToAppend(2);
        Assert.True(Check(2).MayAppend);

        void FailToAppend(int sequence) =>
            Assert.Throws<LogStorageException>(() => log.Append(TestBatch.Idempotent(7, 0, sequence)));
        SequenceCheck Check(int sequence) => log.Producers.Check(TestBatch.Header(TestBatch.Idempotent(7, 0, sequence)));
    }

    [Fact]
    public void A_new_epoch_and_a_truncation_on_a_full_disk_are_saved_before_the_next_record()
    {
        var log = _disk.Open();
        log.AppendMany(3);
        log.Append(TestBatch.Of(1), epoch: 2);
        log.Flush();
        _disk.Files.FreeBytes = 0;

        log.TruncateTo(new Offset(3), TestBatch.Time);
        log.BeginEpoch(new Epoch(5));
        log.Flush();
        Assert.Equal("0@0, 5@3", EpochsOf(log));
        Assert.Throws<LogStorageException>(() => log.Append(TestBatch.Of(1), epoch: 5));
        Assert.False(log.IsOffline);

        _disk.Files.FreeBytes = long.MaxValue;
        log.BeginEpoch(new Epoch(6));
        log.Append(TestBatch.Of(1), epoch: 6);
        log.Flush();
        _disk.Files.CutPower();
        Assert.Equal("0@0, 6@3", EpochsOf(_disk.Open(checkpoint: new LogCheckpoint { Flushed = new Offset(4) })));
    }

    [Fact]
    public void A_truncation_on_a_full_disk_voids_the_checkpoint_from_before_it()
    {
        var log = _disk.Open();
        log.AppendMany(5);
        log.Flush();
        log.HighWatermark = log.LogEndOffset;
        var before = log.Checkpoint;
        _disk.Files.FreeBytes = 0;

        log.TruncateTo(new Offset(2), TestBatch.Time);
        _disk.Files.CutPower();

        using var reopened = _disk.Open(checkpoint: before);
        Assert.Null(reopened.Damage.LostTail);
        Assert.Equal(2, reopened.HighWatermark.Value);
    }

    [Fact]
    public void After_a_failed_flush_the_log_is_offline_until_it_is_opened_again()
    {
        var log = _disk.Open();
        log.AppendMany(3);
        log.Flush();
        log.AppendMany(2);
        _disk.Files.FailFlush = _ => true;
        Assert.Equal(LogStorageFailure.Offline, Assert.Throws<LogStorageException>(() => log.Flush()).Failure);
        _disk.Files.FailFlush = null;

        Assert.True(log.IsOffline);
        Assert.Equal(3, log.RecoveryPoint.Value);
        Assert.Equal(LogStorageFailure.Offline, Assert.Throws<LogStorageException>(() => log.Append(TestBatch.Of(1))).Failure);
        Assert.Equal(5, log.ReadAll().Count);
        log.Close(clean: true);
        Assert.False(log.IsClosedCleanly);
        Assert.Equal(5, _disk.Open(checkpoint: new LogCheckpoint { Flushed = log.RecoveryPoint }).ReadAll().Count);
    }

    [Fact]
    public void When_several_logs_are_flushed_together_only_the_failed_one_is_offline()
    {
        _disk.Files.CreateDirectory("/data");
        var logs = Enumerable.Range(0, 3).Select(partition => PartitionLog.Open(
            new LogPlace(_disk.Files, $"/data/t-{partition}", new("t", partition), TestDisk.Id), LogConfig.Default,
            default, TestBatch.Time, NullLogger.Instance)).ToArray();
        foreach (var log in logs) log.AppendMany(2);
        _disk.Files.FailFlush = path => Paths.WithSlashes(path).StartsWith("/data/t-1/", StringComparison.Ordinal);
        var flushes = logs.Select(log => log.BeginFlush()).ToArray();
        logs[0].AppendMany(1);
        Assert.Throws<LogStorageException>(() => PendingFlush.RunAll(flushes));
        for (var i = 0; i < 3; i++) logs[i].CompleteFlush(flushes[i], TestBatch.Time);

        Assert.Equal([2, 0, 2], logs.Select(log => log.RecoveryPoint.Value));
        Assert.Equal([false, true, false], logs.Select(log => log.IsOffline));
        Assert.Equal(1, logs[0].UnflushedRecords);
    }

    /// <summary>The exception would leave the loop that flushes all logs of the data directory, and no flush would follow.</summary>
    [Fact]
    public void An_unexpected_exception_at_the_start_of_a_flush_does_not_end_the_flush()
    {
        using var log = _disk.Open();
        log.AppendMany(2);
        _disk.Files.BeforeStartFlush = static _ => throw new InvalidOperationException("on purpose");
        var flush = log.BeginFlush();
        PendingFlush.RunAll([flush]);
        Assert.True(flush.IsDone);
    }

    [Fact]
    public void Flush_messages_demands_a_flush_before_the_acknowledgement_and_flush_ms_one_after_that_time()
    {
        using var log = _disk.Open(new LogConfig { FlushMessages = 3, FlushMs = 1000 });
        log.Flush(TestBatch.Time);
        log.AppendMany(2);
        Assert.False(log.MustFlushBeforeAcknowledging);
        Assert.False(log.Flushes.IsDue(TestBatch.Time + 999));
        Assert.True(log.Flushes.IsDue(TestBatch.Time + 1000));
        log.AppendMany(1);
        Assert.True(log.MustFlushBeforeAcknowledging);
        Assert.True(log.Flushes.IsDue(TestBatch.Time));
        log.Flush(TestBatch.Time);
        Assert.False(log.MustFlushBeforeAcknowledging);
        Assert.False(log.Flushes.IsDue(TestBatch.Time + 5000));
    }

    private static string EpochsOf(PartitionLog log) =>
        string.Join(", ", log.Epochs.Entries.Select(entry => $"{entry.Epoch}@{entry.StartOffset}"));

    /// <summary>Found by simulation: the leader could no longer compare its followers' logs, and the ISR stayed at one replica.</summary>
    [Fact]
    public void A_failed_append_to_a_log_without_records_keeps_the_leader_epoch()
    {
        using var log = _disk.Open();
        log.AppendMany(3);
        log.HighWatermark = log.LogEndOffset;
        log.AdvanceLogStart(new Offset(3), TestBatch.Time);
        _disk.Files.FreeBytes = 0;
        Assert.Throws<LogStorageException>(() => log.Append(TestBatch.Of(1)));
        Assert.Equal(new(Epoch.Zero, new Offset(3)), log.EndOffsetForEpoch(Epoch.Zero));
    }

    [Fact]
    public void Retention_removes_the_closed_segments_of_a_full_disk()
    {
        using var log = _disk.Open(Small with { RetentionMs = 1, FileDeleteDelayMs = 0 });
        log.AppendMany(100);
        log.HighWatermark = log.LogEndOffset;
        _disk.Files.FreeBytes = 0;
        Assert.Throws<LogStorageException>(() => log.ApplyRetention(TestBatch.Time + 1_000_000)); // The active segment needs a successor.
        Assert.Equal(1, log.SegmentCount);
        Assert.Single(_disk.Files.List(log.Directory), file => file.Name.Contains(".log", StringComparison.Ordinal));
    }
}
