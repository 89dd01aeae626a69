using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Tests.Unit.Journal.Support;

namespace ActorBroker.Tests.Unit.Journal.Segments;

/// <summary>The steps in which a log's new bytes go to the disk.</summary>
public sealed class WriteBackTests
{
    private const int BatchBytes = 700_000;

    private readonly TestDisk _disk = new();
    private readonly List<FileCall> _pieces = [];

    public WriteBackTests() => _disk.Files.Watch = call =>
    {
        if (call.Kind == FileCallKind.WriteBack) _pieces.Add(call);
    };

    [Fact]
    public void Each_byte_is_written_back_once_in_small_pieces_and_no_record_counts_as_flushed()
    {
        using var log = _disk.Open(new() { SegmentBytes = 10 << 20 });
        log.AppendMany(40, valueBytes: BatchBytes);
        WriteBackAll(log);

        Assert.All(_pieces, piece => Assert.InRange(piece.Bytes, 1, WriteBack.PieceBytes));
        Assert.Equal(3, log.SegmentCount);
        foreach (var segment in log.Segments.All)
        {
            var end = 0L;
            foreach (var piece in _pieces.Where(piece => piece.Path == segment.Path))
            {
                Assert.Equal(end, piece.Position);
                end += piece.Bytes;
            }
            Assert.InRange(segment.SizeBytes - end, 0, segment == log.Segments.Active ? WriteBack.MinStepBytes : 0);
        }
        Assert.Equal(Offset.Zero, log.RecoveryPoint);
        Assert.True(log.Flushes.IsDue(TestBatch.Time));
    }

    [Fact]
    public void Flushed_bytes_and_topics_with_their_own_flushes_need_no_write_back()
    {
        using var log = _disk.Open();
        log.AppendMany(7, valueBytes: BatchBytes);
        Assert.True(log.Flushes.IsWriteBackDue);
        log.Config = log.Config with { FlushMs = 1000 };
        Assert.False(log.Flushes.IsWriteBackDue);
        log.Config = log.Config with { FlushMs = long.MaxValue };
        log.Flush();
        Assert.False(log.Flushes.IsWriteBackDue);
    }

    [Fact]
    public void Write_back_does_not_delay_the_flush_of_closed_segments_forever()
    {
        using var log = _disk.Open(new() { SegmentBytes = 2 << 20 });
        log.AppendMany(7, valueBytes: BatchBytes);
        Assert.Equal((4, false, true), (log.SegmentCount, log.Flushes.IsWriteBackDue, log.Flushes.IsDue(TestBatch.Time)));
    }

    [Fact]
    public void Write_back_ends_after_a_truncation()
    {
        using var log = _disk.Open();
        log.AppendMany(10, valueBytes: BatchBytes);
        log.TruncateTo(new(2), TestBatch.Time);
        WriteBackAll(log);
        Assert.Equal(WriteBack.PieceBytes, _pieces.Sum(piece => piece.Bytes));
    }

    /// <summary>The kernel reports a failed write only once.</summary>
    [Fact]
    public void After_a_failed_step_no_flush_confirms_records()
    {
        using var log = _disk.Open();
        log.AppendMany(7, valueBytes: BatchBytes);
        _disk.Files.Fault = FaultyFileSystem.InputOutputError;
        Assert.Throws<LogStorageException>(log.Flushes.BeginWriteBack().Run);
        _disk.Files.Fault = null;
        Assert.Throws<LogStorageException>(() => log.Flush());
        Assert.Equal((true, Offset.Zero), (log.IsOffline, log.RecoveryPoint));
    }

    [Fact]
    public void Small_steps_empty_the_cache_of_the_disk_after_the_bytes_of_a_full_step()
    {
        using var log = _disk.Open();
        var flushes = 0;
        for (var step = 0; step < 8; step++)
        {
            log.AppendMany(1, valueBytes: WriteBack.MinStepBytes);
            _disk.Files.Fault = path =>
            {
                if (path != log.Directory) return null;
                return ++flushes == 1 ? new IOException("Too many open files", hresult: 24) : null; // This must not fail the step.
            };
            WriteBackAll(log);
            _disk.Files.Fault = null;
        }
        Assert.Equal(8 * WriteBack.MinStepBytes / WriteBack.MaxStepBytes, flushes);
    }

    private static void WriteBackAll(PartitionLog log)
    {
        for (var steps = 0; log.Flushes.IsWriteBackDue; steps++)
        {
            Assert.InRange(steps, 0, 10);
            var step = log.Flushes.BeginWriteBack();
            step.Run();
            log.CompleteFlush(step, TestBatch.Time);
        }
    }
}
