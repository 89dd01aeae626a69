using ActorBroker.Journal;
using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Segments;
using ActorBroker.Tests.Unit.Journal.Support;

namespace ActorBroker.Tests.Unit.Journal.Recovery;

/// <summary>Linux reports a failed write-back only once, so in these tests a second flush would succeed.</summary>
public sealed class FailedFlushTests
{
    private const int InputOutputError = 5;
    private const int NoSpace = 28;

    private readonly TestDisk _disk = new();

    [Fact]
    public void A_flush_that_fails_for_lack_of_space_fails_the_disk()
    {
        using var log = _disk.Open();
        log.AppendMany(3);
        FailOnce(SegmentName.Log, NoSpace);

        var failure = Assert.Throws<LogStorageException>(() => log.Flush());
        Assert.True(LogStorageException.IsOfDisk(failure));
        Assert.True(log.IsOffline);
    }

    [Fact]
    public void A_file_that_is_replaced_as_a_whole_can_be_written_again_when_there_is_space()
    {
        _disk.Files.CreateDirectory(TestDisk.Folder);
        var path = Path.Combine(TestDisk.Folder, "checkpoint");
        FailOnce(WholeFile.Temporary, NoSpace);

        var failure = Assert.ThrowsAny<IOException>(() => WholeFile.Write(_disk.Files, path, [1], durable: true));
        Assert.True(LogStorageException.IsFull(failure));
        Assert.False(_disk.Files.FileExists(path));
        WholeFile.Write(_disk.Files, path, [1], durable: true);
        Assert.Equal([1], _disk.Files.ReadAll(path));
    }

    [Fact]
    public void A_running_flush_confirms_nothing_after_a_truncation_has_taken_the_error()
    {
        using var log = _disk.Open();
        log.AppendMany(3);
        var flush = log.BeginFlush();
        FailOnce(SegmentName.Log, InputOutputError);
        Assert.Throws<LogStorageException>(() => log.TruncateTo(new(2), TestBatch.Time));

        Assert.Throws<LogStorageException>(flush.Run);
        log.CompleteFlush(flush, TestBatch.Time);
        Assert.Equal(0, log.RecoveryPoint.Value);
    }

    [Fact]
    public void A_second_attempt_to_close_a_log_is_not_clean()
    {
        using var log = _disk.Open();
        log.AppendMany(3);
        FailOnce(SegmentName.Log, InputOutputError);
        Assert.Throws<LogStorageException>(() => log.Close(clean: true));

        log.Close(clean: true);
        Assert.False(log.IsClosedCleanly);
    }

    [Fact]
    public void A_deletion_of_records_is_not_retried()
    {
        using var log = _disk.Open();
        log.AppendMany(3);
        log.Flush();
        FailOnce(_disk.ManifestPath(2), InputOutputError);
        Assert.Throws<LogStorageException>(() => log.AdvanceLogStart(new(2), TestBatch.Time));

        var retry = Assert.Throws<LogStorageException>(() => log.AdvanceLogStart(new(2), TestBatch.Time));
        Assert.Equal(LogStorageFailure.Offline, retry.Failure);
    }

    private void FailOnce(string suffix, int error) => _disk.Files.FailFlush = path =>
    {
        if (!path.EndsWith(suffix, StringComparison.Ordinal)) return false;
        _disk.Files.FailFlush = null;
        throw new FailedFlushException($"Failed to flush '{path}'", error);
    };
}
