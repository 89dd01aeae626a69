using ActorBroker.Journal;
using ActorBroker.Journal.Compaction;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Tests.Unit.Journal.Compaction;
using ActorBroker.Tests.Unit.Journal.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Unit.Journal.Directories;

/// <summary>A data directory under the file system rules of Windows.</summary>
public sealed class WindowsDirectoryTests
{
    private const string Data = "data";
    private static readonly TopicPartition Orders = new("orders", 0);
    private static readonly TopicPartition Twin = new("Orders", 0);
    private static readonly TopicId Id = new(42);
    private static readonly TopicId OtherId = new(43);

    private readonly WindowsFileSystem _files = new(new InMemoryFileSystem(TimeProvider.System));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Topics_that_differ_only_in_case_are_stored_and_deleted_separately(bool deletesTwin)
    {
        var directory = Open();
        Log(directory, Orders, Id).AppendMany(3);
        Log(directory, Twin, OtherId).AppendMany(5);
        directory.Close(clean: true);

        directory = Open();
        directory.Delete(deletesTwin ? Twin : Orders, deletesTwin ? OtherId : Id);
        directory.RemoveDeleted();
        directory.Close(clean: true);

        using var reopened = Open();
        var kept = Assert.Single(reopened.Found);
        Assert.Equal(deletesTwin ? Orders : Twin, kept.Partition);
        Assert.Equal(deletesTwin ? 3 : 5, Log(reopened, kept.Partition, kept.TopicId).LogEndOffset.Value);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_compacted_segment_that_could_not_be_installed_does_not_keep_its_partition_from_being_deleted(bool hasKeyIndex)
    {
        using var directory = Open();
        var config = new LogConfig { SegmentBytes = 100, CleanupCompact = true, HasKeyIndex = hasKeyIndex };
        var log = directory.OpenLog(Orders, Id, config, TestBatch.Time);
        log.AppendMany(3);
        log.Commit();
        using (var compaction = new LogCompaction(log, log.FindDirty(TestBatch.Time)!.Value, maxKeyBytes: 1000, TestBatch.Time))
        {
            var compacted = compaction.Continue()!.Value.Compacted;
            while (compacted is null || compacted.Segment.SizeBytes == 0)
            {
                if (compacted is not null) Assert.True(log.Replace(compacted, TestBatch.Time));
                compacted = compaction.Continue()!.Value.Compacted;
            }
            foreach (var copy in (string[])["manifest.1", "manifest.2"]) _files.Hold(Path.Combine(log.Directory, copy));
            Assert.Throws<LogStorageException>(() => log.Replace(compacted, TestBatch.Time));
        }
        _files.ReleaseAll();
        log.Close(clean: false);

        directory.Delete(Orders, Id);
        directory.RemoveDeleted();

        Assert.Empty(Subdirectories());
    }

    [Theory]
    [InlineData("nul.a", 0)]
    [InlineData("COM1.x", 0)]
    [InlineData("con.", 245)]
    public void A_topic_may_be_named_after_a_device(string name, int padding)
    {
        var partition = new TopicPartition(name + new string('x', padding), 0);
        var directory = Open();
        Log(directory, partition, Id).AppendMany(3);
        directory.Close(clean: true);

        using var reopened = Open();
        using (var log = Log(reopened, partition, Id)) Assert.Equal(3, log.LogEndOffset.Value);
        reopened.Delete(partition, Id);
        Assert.InRange(Assert.Single(Subdirectories()).Length, 1, 255);
        reopened.RemoveDeleted();
        Assert.Empty(Subdirectories());
    }

    [Fact]
    public void A_case_sensitive_file_system_keeps_the_directory_names_of_Kafka()
    {
        using var directory = Open(new InMemoryFileSystem(TimeProvider.System));
        foreach (var partition in new[] { Orders, Twin, new("nul.a", 0) })
            Assert.Equal(Path.Combine(Data, partition.ToString()), Log(directory, partition, Id).Directory);
    }

    [Fact]
    public void A_directory_with_another_topic_id_is_never_deleted()
    {
        using var directory = Open();
        using (var log = Log(directory, Orders, Id)) log.AppendMany(1);
        Assert.Throws<LogStorageException>(() => directory.Delete(Orders, OtherId));
        directory.RemoveDeleted();
        Assert.Equal(["orders-0"], Subdirectories());
    }

    [Fact]
    public void A_superblock_that_is_in_use_does_not_fail_the_directory()
    {
        using var directory = Open();
        Log(directory, Orders, Id);
        _files.Hold(Path.Combine(Data, "superblock.2"));
        Assert.False(LogStorageException.IsOfDirectory(Assert.Throws<LogStorageException>(directory.WriteCheckpoints)));
        _files.ReleaseAll();
        directory.WriteCheckpoints();
    }

    [Fact]
    public void A_recreated_topic_waits_until_its_predecessor_can_be_deleted()
    {
        using var directory = Open();
        using (var log = Log(directory, Orders, Id)) log.AppendMany(3);
        _files.Hold(Path.Combine(Data, "orders-0", "manifest.1"));
        directory.Delete(Orders, Id);
        Assert.Equal(LogStorageFailure.InUse, Assert.Throws<LogStorageException>(() => Log(directory, Orders, OtherId)).Failure);

        _files.ReleaseAll();
        var created = Log(directory, Orders, OtherId);
        Assert.Equal(Offset.Zero, created.LogEndOffset);
        created.AppendMany(1);
        directory.RetryDeferred();
        directory.RemoveDeleted();
        Assert.Equal(["orders-0"], Subdirectories());
    }

    [Fact]
    public void A_failed_recovery_leaves_no_file_open()
    {
        using var directory = Open();
        var log = Log(directory, Orders, Id);
        log.AppendMany(500);
        log.Close(clean: false); // Recovery must write the last frames.
        _files.Hold(Path.ChangeExtension(log.Segments.Active.Path, ".frames"));
        Assert.Throws<LogStorageException>(() => Log(directory, Orders, Id));

        _files.ReleaseAll();
        directory.Delete(Orders, Id);
        Assert.False(directory.HasDeferred(Orders));
    }

    [Fact]
    public void A_log_whose_actor_has_stopped_can_be_deleted()
    {
        using var directory = Open();
        var log = Log(directory, Orders, Id);
        log.AppendMany(3);
        log.Abandon();
        directory.Delete(Orders, Id);
        directory.RemoveDeleted();
        Assert.Empty(Subdirectories());
    }

    [Fact]
    public void A_deleted_segment_that_is_in_use_does_not_prevent_a_clean_shutdown()
    {
        var directory = Open();
        var log = directory.OpenLog(Orders, Id, new LogConfig { SegmentBytes = 1024 }, TestBatch.Time);
        log.AppendMany(100);
        var first = log.Segments.All[0].Path;
        log.AdvanceLogStart(log.Segments.Active.BaseOffset, TestBatch.Time);
        _files.Hold($"{first}.deleted");
        directory.Close(clean: true);

        using var reopened = Open();
        Assert.Equal((1, true), (_files.Violations, reopened.WasClosedCleanly));
    }

    [Theory]
    [InlineData(".log")]
    [InlineData(".frames")]
    public void Retention_deletes_a_segment_once_it_is_no_longer_in_use(string extension)
    {
        using var directory = Open();
        var log = directory.OpenLog(Orders, Id, new LogConfig { SegmentBytes = 1024, FileDeleteDelayMs = 0 }, TestBatch.Time);
        log.AppendMany(100);
        log.Flush();
        _files.Hold(Path.ChangeExtension(log.Segments.All[1].Path, extension));
        log.AdvanceLogStart(log.Segments.Active.BaseOffset, TestBatch.Time);
        Assert.NotEqual(0, _files.Violations);
        log.AppendMany(1);

        _files.ReleaseAll();
        log.ApplyRetention(TestBatch.Time);
        Assert.Equal(log.LogStartOffset, log.FirstSegmentOffset);
        Assert.Equal(log.Segments.Count, _files.List(log.Directory).Count(file => file.Name.Contains(extension, StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(unchecked((int)0x8007_0070), false, LogStorageFailure.DiskFull)]
    [InlineData(unchecked((int)0x8007_0020), false, LogStorageFailure.InUse)]
    [InlineData(unchecked((int)0x8007_0017), false, LogStorageFailure.InputOutput)] // A CRC error, although errno 23 means too many files.
    [InlineData(69, true, LogStorageFailure.DiskFull)]
    [InlineData(69, false, LogStorageFailure.InputOutput)]
    [InlineData(122, false, LogStorageFailure.DiskFull)]
    public void Error_codes_are_classified_for_each_system(int hResult, bool isMacOS, LogStorageFailure expected) =>
        Assert.Equal(expected, SystemErrors.KindOf(hResult, isMacOS));

    [Fact]
    public void Without_a_way_to_query_the_page_cache_only_recent_bytes_are_read_on_socket_threads()
    {
        const long tail = PageCacheEstimate.WindowBytes;
        var path = Path.GetTempFileName();
        var handle = File.OpenHandle(path, access: FileAccess.ReadWrite, options: FileOptions.DeleteOnClose);
        using var file = new PhysicalFile(path, handle, new PageCacheEstimate());
        file.Write(new byte[tail], 0);
        file.Write([new byte[100], new byte[100]], tail);
        var buffer = new byte[100];
        using (DiskWaits.Refuse())
        {
            Assert.Equal(50, file.Read(buffer, tail + 150));
            Assert.Throws<WouldWaitException>(() => file.Read(buffer, 0));
        }
        Assert.False(file.IsCached(0, 100));
        file.Read(buffer, 0);
        Assert.True(file.IsCached(0, 100));
    }

    private static PartitionLog Log(LogDirectory directory, TopicPartition partition, TopicId id) =>
        directory.OpenLog(partition, id, LogConfig.Default, TestBatch.Time);

    private IEnumerable<string> Subdirectories() => _files.List(Data).Where(entry => entry.IsDirectory).Select(entry => entry.Name);

    private LogDirectory Open(ILogFileSystem? files = null) =>
        LogDirectory.Open(files ?? _files, Data, new("cluster", new BrokerId(1), new TopicId(77)), NullLogger.Instance);
}
