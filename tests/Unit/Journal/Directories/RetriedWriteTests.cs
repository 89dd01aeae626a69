using ActorBroker.Journal;
using ActorBroker.Journal.Checkpoints;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Unit.Journal.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Unit.Journal.Directories;

/// <summary>After a write has failed, the retry must not assume that the work was done.</summary>
public sealed class RetriedWriteTests
{
    private const string Data = "/data";
    private const string OtherData = "/other";
    private const int Producer = 7;
    private static readonly TopicPartition Orders = new("orders", 0);

    private readonly FaultyFileSystem _files = new(TimeProvider.System);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_recovery_that_failed_after_emptying_the_transaction_index_is_repeated(bool restarts)
    {
        WriteAbortedTransaction();
        ForceScan(Data);
        using var failed = Open();
        FailWritesTo(SegmentName.TransactionIndex, () => OpenLog(failed));
        if (restarts) failed.Close(clean: true);

        using var directory = restarts ? Open() : failed;
        AssertHasAbortedTransaction(OpenLog(directory));
    }

    [Fact]
    public void A_recovery_that_failed_after_a_move_is_repeated()
    {
        WriteAbortedTransaction();
        using var source = Open();
        using var target = Open(OtherData);
        var copy = target.StartCopy(OpenLog(source));
        while (!target.CompleteCopy(copy)) target.ContinueCopy(copy);
        source.DeleteCopied(copy.Source);
        target.UseCopy(copy);
        ForceScan(OtherData);
        FailWritesTo(SegmentName.TransactionIndex, () => OpenLog(target));

        AssertHasAbortedTransaction(OpenLog(target));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_repeated_deletion_of_records_writes_the_checkpoint(bool reopensOnFullDisk)
    {
        using var directory = Open();
        var log = OpenLog(directory);
        log.AppendMany(3);
        FailWritesTo(OffsetCheckpoint.LogStart, () => log.AdvanceLogStart(new(2), TestBatch.Time));
        if (reopensOnFullDisk)
        {
            log.Close(clean: true);
            _files.FreeBytes = 0;
            log = OpenLog(directory);
            _files.FreeBytes = long.MaxValue;
        }

        Assert.True(log.AdvanceLogStart(new(2), TestBatch.Time));

        var checkpoint = new OffsetCheckpoint(_files, Path.Combine(Data, OffsetCheckpoint.LogStart)).Read(out _);
        Assert.Equal(2, checkpoint.GetValueOrDefault(Orders).Value);
    }

    [Fact]
    public void A_repeated_change_of_the_newer_copies_writes_the_file()
    {
        using var directory = Open();
        FailWritesTo("newer-copies", () => directory.AddNewerCopy(Orders));
        directory.AddNewerCopy(Orders);
        Assert.True(new NewerCopies(_files, Data).Contains(Orders));

        FailWritesTo("newer-copies", directory.ClearNewerCopies);
        directory.ClearNewerCopies();
        Assert.False(new NewerCopies(_files, Data).Contains(Orders));
    }

    private static PartitionLog OpenLog(LogDirectory directory) => directory.OpenLog(Orders, new(42), LogConfig.Default, TestBatch.Time);

    private static void AssertHasAbortedTransaction(PartitionLog log)
    {
        Assert.True(log.TryReadCommitted(Offset.Zero, log.LogEndOffset, int.MaxValue, minOneBatch: true, out var range, out var aborted));
        using (range) Assert.Equal(Producer, Assert.Single(aborted).ProducerId);
    }

    private LogDirectory Open(string path = Data) =>
        LogDirectory.Open(_files, path, new("cluster-1", new BrokerId(3), new TopicId(77)), NullLogger.Instance);

    /// <summary>Writes an index entry that points into a batch, so that recovery scans the segment even after a clean stop.</summary>
    private void ForceScan(string data) =>
        _files.WriteAll($"{data}/{Orders}/{SegmentName.Of(Offset.Zero, SegmentName.OffsetIndex)}", [0, 0, 0, 1, 0, 0, 0, 3]);

    private void FailWritesTo(string partOfName, Action write)
    {
        _files.FailWrite = path => path.Contains(partOfName, StringComparison.Ordinal);
        Assert.Throws<LogStorageException>(write);
        _files.FailWrite = null;
    }

    private void WriteAbortedTransaction()
    {
        using var directory = Open();
        using var builder = new RecordBatchBuilder(
            new() { ProducerId = Producer, ProducerEpoch = 0, BaseSequence = 0, IsTransactional = true });
        builder.Append(TestBatch.Time, "key"u8.ToArray(), "value"u8.ToArray());
        var log = OpenLog(directory);
        log.Append(builder.Build());
        log.Append(new ControlRecord(ControlRecordType.Abort, 3).ToBatch(TestBatch.Time, Producer, producerEpoch: 0));
        log.HighWatermark = log.LogEndOffset;
        directory.Close(clean: true);
    }
}
