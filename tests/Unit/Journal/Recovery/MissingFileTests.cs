using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Frames;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Segments;
using ActorBroker.Tests.Unit.Journal.Support;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Tests.Unit.Journal.Recovery;

/// <summary>Files that an administrator or another program removed, while the log was open or closed.</summary>
public sealed class MissingFileTests
{
    private const int Batches = 60;
    private static readonly LogConfig Small = new() { SegmentBytes = 1500 };

    private readonly TestDisk _disk = new();

    [Fact]
    public void Missing_frames_are_rebuilt_while_the_log_is_open()
    {
        Filled().Close(clean: true);
        var log = _disk.Open(Small);
        var frames = _disk.Files.ReadAll(_disk.PathOf(0, SegmentName.Frames));
        log.ApplyRetention(TestBatch.Time);
        log.ApplyRetention(TestBatch.Time); // Closes idle files.
        _disk.DeleteAll(SegmentName.Frames);

        log.AppendMany(5);
        log.Flush();

        Assert.Equal(Batches + 5, log.ReadAll().Count);
        Assert.Equal(Batches + 5, Enumerable.Range(0, Batches + 5).Count(offset => log.Read(offset).FirstOffset.Value == offset));
        log.ApplyRetention(TestBatch.Time);
        Assert.All(log.Segments.All, segment => Assert.False(segment.Frames.IsDamaged));
        Assert.Equal(frames[Frame.EntryBytes..], _disk.Files.ReadAll(_disk.PathOf(0, SegmentName.Frames))[Frame.EntryBytes..]);
        log.Close(clean: true);
        Assert.Equal(Batches + 5, _disk.Open(Small).ReadAll().Count);
    }

    [Fact]
    public void If_a_segment_is_missing_when_the_log_is_opened_an_error_and_each_read_name_the_lost_offsets()
    {
        for (var i = 0; i < 2; i++) // The snapshot of the first stop is within a segment.
        {
            var filled = _disk.Open(Small);
            filled.AppendMany(Batches / 2);
            filled.Close(clean: true);
        }
        var errors = new Errors();
        using (_disk.Open(Small, logger: errors)) Assert.Empty(errors.Messages);
        var (lost, next) = RemoveSecondSegment();

        using var log = _disk.Open(Small, logger: errors);
        AssertLost(log, lost, next);
        Assert.Contains($"offsets {lost} to {next - 1} are corrupt or missing", Assert.Single(errors.Messages), StringComparison.Ordinal);
        Assert.Equal(Batches, log.LogEndOffset.Value);
    }

    [Fact]
    public void If_a_segment_is_removed_while_the_log_is_open_a_read_names_the_lost_offsets()
    {
        using var log = Filled();
        log.ApplyRetention(TestBatch.Time);
        log.ApplyRetention(TestBatch.Time);
        var (lost, next) = RemoveSecondSegment();
        AssertLost(log, lost, next);
        log.AppendMany(1);
    }

    [Fact]
    public void A_search_by_timestamp_does_not_skip_a_missing_segment()
    {
        using var log = _disk.Open(Small);
        for (var i = 0; i < Batches; i++) log.Append(TestBatch.Of(1, timestampMs: TestBatch.Time + i));
        log.ApplyRetention(TestBatch.Time);
        log.ApplyRetention(TestBatch.Time);
        var (lost, next) = RemoveSecondSegment();
        Assert.Throws<LogStorageException>(() => log.OffsetForTimestamp(TestBatch.Time + lost));
        Assert.Equal(next, log.OffsetForTimestamp(TestBatch.Time + next)!.Value.Offset.Value);
    }

    [Fact]
    public void A_missing_segment_of_a_compacted_log_is_not_taken_for_a_gap()
    {
        Filled().Close(clean: true);
        var (lost, next) = RemoveSecondSegment();
        using var log = _disk.Open(Small with { CleanupCompact = true });
        AssertLost(log, lost, next);
    }

    /// <summary>Seed 106: a power cut kept a segment and lost the last batches of the one before it. The replica never fetched them
    /// again.</summary>
    [Fact]
    public void In_a_compacted_log_a_gap_that_was_never_flushed_ends_the_log()
    {
        Filled().Dispose();
        var (lost, _) = RemoveSecondSegment();
        _disk.Reboot();
        using var log = _disk.Open(Small with { CleanupCompact = true });
        Assert.Equal(lost, log.ReadAll().Count);
    }

    [Fact]
    public void A_missing_folder_is_an_error_of_the_log_and_not_of_the_disk()
    {
        using var log = Filled();
        log.ApplyRetention(TestBatch.Time);
        log.ApplyRetention(TestBatch.Time);
        _disk.Files.DeleteDirectory(TestDisk.Folder);
        var refused = Assert.Throws<LogStorageException>(() => log.Append(TestBatch.Of(1)));
        Assert.Equal(LogStorageFailure.Inaccessible, refused.Failure);
        Assert.False(LogStorageException.IsOfDisk(refused));
        Assert.Contains("restart the broker", refused.Message, StringComparison.Ordinal);
        Assert.False(LogStorageException.IsOfDisk(Assert.Throws<LogStorageException>(() => log.Flush())));
    }

    private sealed class Errors : ILogger
    {
        public List<string> Messages { get; } = [];

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Error;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel)) Messages.Add(formatter(state, exception));
        }
    }

    private static void AssertLost(PartitionLog log, long lost, long next)
    {
        Assert.Equal(lost - 1, log.Read(lost - 1).FirstOffset.Value);
        var error = Assert.Throws<LogStorageException>(() => log.Read(lost));
        Assert.Contains($"offsets {lost} to {next - 1} are corrupt or missing", error.Message, StringComparison.Ordinal);
        Assert.False(LogStorageException.IsOfDisk(error));
        Assert.Equal(next, log.Read(next).FirstOffset.Value);
    }

    private PartitionLog Filled()
    {
        var log = _disk.Open(Small);
        log.AppendMany(Batches);
        return log;
    }

    private (long First, long Next) RemoveSecondSegment()
    {
        var offsets = _disk.Names().Select(name => SegmentName.TryParse(name, out var offset, out _) ? offset.Value : -1).ToArray();
        foreach (var suffix in SegmentName.OfSegment)
            _disk.Files.DeleteFile(_disk.PathOf(offsets[1], suffix));
        return (offsets[1], offsets[2]);
    }
}
