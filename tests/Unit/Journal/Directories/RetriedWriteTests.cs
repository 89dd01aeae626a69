using ActorBroker.Journal;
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
    public void A_recovery_that_failed_to_rebuild_the_aborted_transactions_is_repeated(bool restarts)
    {
        WriteAbortedTransaction();
        LoseAborts(Data);
        using var failed = Open();
        FailWritesTo(SegmentName.Aborts, () => OpenLog(failed));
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
        var copy = target.Incoming.Start(OpenLog(source));
        while (!target.Incoming.Complete(copy)) target.Incoming.Continue(copy);
        source.DeleteCopied(copy.Source);
        target.Incoming.Use(copy);
        LoseAborts(OtherData);
        FailWritesTo(SegmentName.Aborts, () => OpenLog(target));

        AssertHasAbortedTransaction(OpenLog(target));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_repeated_deletion_of_records_is_durable(bool reopensOnFullDisk)
    {
        using var directory = Open();
        var log = OpenLog(directory);
        log.AppendMany(3);
        FailWritesTo("manifest", () => log.AdvanceLogStart(new(2), TestBatch.Time));
        if (reopensOnFullDisk)
        {
            log.Close(clean: true);
            _files.FreeBytes = 0;
            log = OpenLog(directory);
            _files.FreeBytes = long.MaxValue;
        }

        Assert.True(log.AdvanceLogStart(new(2), TestBatch.Time));

        _files.CutPower();
        using var again = Open();
        Assert.Equal(2, OpenLog(again).LogStartOffset.Value);
    }

    [Fact]
    public void A_repeated_save_writes_the_superblock()
    {
        using var directory = Open();
        directory.Superblock.Edit(state => state with { Generation = 5 });
        FailWritesTo(Superblock.FileName, directory.Superblock.Save);
        directory.Superblock.Save();

        _files.CutPower();
        using var again = Open();
        Assert.Equal(5, again.Superblock.Current.Generation);
    }

    private static PartitionLog OpenLog(LogDirectory directory) => directory.OpenLog(Orders, new(42), LogConfig.Default, TestBatch.Time);

    private static void AssertHasAbortedTransaction(PartitionLog log)
    {
        Assert.True(log.TryReadCommitted(Offset.Zero, log.LogEndOffset, int.MaxValue, minOneBatch: true, out var range, out var aborted));
        using (range) Assert.Equal(Producer, Assert.Single(aborted).ProducerId);
    }

    private LogDirectory Open(string path = Data) =>
        LogDirectory.Open(_files, path, new("cluster-1", new BrokerId(3), new TopicId(77)), NullLogger.Instance);

    private void LoseAborts(string data) => _files.DeleteFile($"{data}/{Orders}/{SegmentName.Of(Offset.Zero, SegmentName.Aborts)}");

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
