using ActorBroker.Journal;
using ActorBroker.Journal.Compaction;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Tests.Unit.Journal.Compaction;
using ActorBroker.Tests.Unit.Journal.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Unit.Journal.Directories;

public sealed class LogDirectoryTests
{
    private const string Data = "/data";
    private static readonly DirectoryOwner Owner = new("cluster-1", new BrokerId(3), new TopicId(77));
    private static readonly TopicPartition Orders = new("orders", 0);
    private static readonly TopicPartition Dashed = new("a-b.c_d", 12);
    private static readonly TopicId Id = new(42);

    private readonly FaultyFileSystem _files = new(TimeProvider.System);

    [Fact]
    public void A_new_directory_gets_a_meta_properties_with_its_owner()
    {
        using var directory = Open();
        Assert.EndsWith(
            $"\nversion=2\ncluster.id=cluster-1\nnode.id=3\ndirectory.id={new TopicId(77)}\n",
            System.Text.Encoding.ASCII.GetString(_files.ReadAll("/data/meta.properties")), StringComparison.Ordinal);
        Assert.Equal(new TopicId(77), directory.Identity.DirectoryId);
        Assert.Empty(directory.Found);
    }

    [Fact]
    public void A_directory_in_use_is_refused()
    {
        using var directory = Open();
        Assert.Contains("in use", Assert.Throws<LogStorageException>(() => Open()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_directory_of_another_broker_or_cluster_is_refused_and_not_changed()
    {
        Open().Close(clean: true);
        var otherBroker = Assert.Throws<LogStorageException>(() => Open(Owner with { Broker = new(4) }));
        Assert.Contains("belongs to broker 3", otherBroker.Message, StringComparison.Ordinal);
        Assert.Equal(LogStorageFailure.Directory, otherBroker.Failure);
        var otherCluster = Assert.Throws<LogStorageException>(() => Open(Owner with { ClusterId = "other" }));
        Assert.Contains("cluster-1", otherCluster.Message, StringComparison.Ordinal);
        using var again = Open();
        Assert.True(again.WasClosedCleanly);
    }

    [Theory]
    [InlineData("meta.properties", "#\n#Fri Jan 01 00:00:00 UTC 2021\nbroker.id=3\nversion=0\ncluster.id=cluster-1\n",
        "Apache Kafka files")]
    [InlineData("meta.properties", "#\n#Fri Jan 01 00:00:00 UTC 2021\nversion=0\nbroker.id=3\n", "Apache Kafka files")]
    [InlineData("meta.properties", "#\n#Fri Jan 01 00:00:00 UTC 2025\nversion=1\nnode.id=3\ncluster.id=cluster-1\n", "Apache Kafka files")]
    [InlineData("meta.properties", "#\ncluster.id=cluster-1\nnode.id=3\nversion=1\n", "Apache Kafka files")]
    [InlineData("bootstrap.checkpoint", "", "Apache Kafka files")]
    [InlineData("__cluster_metadata-0/partition.metadata", "version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAQ", "Apache Kafka files")]
    [InlineData("orders-0/00000000000000000000.log", "", "no meta.properties")]
    public void The_directory_of_another_program_is_refused_and_gets_no_file(string file, string text, string reason)
    {
        Put($"{Data}/{file}", text);
        Assert.Contains(reason, Assert.Throws<LogStorageException>(() => Open()).Message, StringComparison.Ordinal);
        Assert.Single(_files.List(Data));
        Assert.Equal(text, System.Text.Encoding.ASCII.GetString(_files.ReadAll($"{Data}/{file}")));
    }

    [Fact]
    public void A_new_directory_that_got_a_partition_before_the_id_of_its_cluster_is_opened_again()
    {
        using (var directory = Open(Owner with { ClusterId = null }))
            directory.OpenLog(Orders, Id, LogConfig.Default, TestBatch.Time).AppendMany(1);
        using var again = Open();
        Assert.Single(again.Found);
    }

    [Fact]
    public void Foreign_folders_and_files_are_neither_partitions_nor_removed()
    {
        string[] foreign =
            ["backup-2026/notes.txt", "to-delete/00000000000000000000.log", "old-1.x-delete/notes.txt", "orders-0/notes.tmp"];
        using (var directory = Open()) directory.OpenLog(Orders, Id, LogConfig.Default, TestBatch.Time).AppendMany(1);
        foreach (var file in foreign) Put($"{Data}/{file}", "mine");
        using var again = Open();
        Assert.Equal(Orders, Assert.Single(again.Found).Partition);
        again.OpenLog(Orders, Id, LogConfig.Default, TestBatch.Time);
        again.RemoveDeleted();
        Assert.All(foreign, file => Assert.True(_files.FileExists($"{Data}/{file}")));
    }

    [Fact]
    public void The_offset_below_which_tombstones_are_removed_survives_a_power_cut()
    {
        var config = new LogConfig { SegmentBytes = 100, CleanupCompact = true, MinCleanableDirtyRatio = 0, DeleteRetentionMs = 0 };
        using (var directory = Open())
        {
            var log = directory.OpenLog(Orders, Id, config, TestBatch.Time);
            foreach (var key in "abc") log.Append(CompactionKit.Batch(($"{key}", null)));
            log.Commit();
            Assert.True(log.Compact() && log.Compact());
            _files.CutPower();
        }
        using var again = Open();
        Assert.Equal(2, again.OpenLog(Orders, Id, config, TestBatch.Time).Compaction.RemovedBelow.Value);
    }

    [Fact]
    public void Partitions_are_found_again_with_their_topic_ids()
    {
        var directory = Open();
        directory.OpenLog(Orders, Id, LogConfig.Default, TestBatch.Time).AppendMany(1);
        directory.OpenLog(Dashed, new TopicId(43), LogConfig.Default, TestBatch.Time);
        directory.Close(clean: true);

        using var again = Open();
        Assert.Equal(
            [
                new FoundPartition(Dashed, new TopicId(43), Path.Combine(Data, "a-b.c_d-12")) { HasFolder = false },
                new FoundPartition(Orders, Id, Path.Combine(Data, "orders-0")),
            ],
            again.Found.OrderBy(found => found.Partition.Topic, StringComparer.Ordinal));
    }

    [Fact]
    public void After_a_clean_stop_a_log_has_its_offsets()
    {
        var directory = Open();
        var log = directory.OpenLog(Orders, Id, LogConfig.Default, TestBatch.Time);
        log.AppendMany(10);
        log.HighWatermark = new(8);
        log.AdvanceLogStart(new(4), TestBatch.Time);
        directory.Close(clean: true);
        _files.CutPower();

        using var again = Open();
        Assert.True(again.WasClosedCleanly);
        Assert.Null(Saved().ClosedInEpoch);
        var reopened = again.OpenLog(Orders, Id, LogConfig.Default, TestBatch.Time);
        Offset[] offsets = [reopened.LogStartOffset, reopened.HighWatermark, reopened.LogEndOffset, reopened.RecoveryPoint];
        Assert.Equal([4, 8, 10, 10], offsets.Select(offset => offset.Value));
    }

    [Fact]
    public void The_next_compaction_starts_where_the_last_one_ended()
    {
        var config = new LogConfig { SegmentBytes = 100, CleanupCompact = true, MinCleanableDirtyRatio = 0 };
        using (var directory = Open())
        {
            var log = directory.OpenLog(Orders, Id, config, TestBatch.Time);
            log.AppendMany(3);
            log.Commit();
            Assert.True(log.Compact());
            directory.Close(clean: true);
        }
        using (var directory = Open())
        {
            var log = directory.OpenLog(Orders, Id, config, TestBatch.Time);
            Assert.Equal(2, log.Compaction.CleanedUpTo.Value);
            Assert.Null(log.FindDirty(TestBatch.Time));
            log.TruncateTo(new(1), TestBatch.Time); // New records get the offsets from 1 on, and must be compacted.
            _files.CutPower();
        }
        using var reopened = Open();
        Assert.Equal(1, reopened.OpenLog(Orders, Id, config, TestBatch.Time).Compaction.CleanedUpTo.Value);
    }

    [Fact]
    public void After_a_power_cut_a_log_has_its_flushed_records()
    {
        var directory = Open();
        var log = directory.OpenLog(Orders, Id, LogConfig.Default, TestBatch.Time);
        log.AppendMany(10);
        log.Flush();
        directory.WriteCheckpoints();
        log.AppendMany(5);
        _files.CutPower();

        using var again = Open();
        Assert.False(again.WasClosedCleanly);
        Assert.Equal(10, again.OpenLog(Orders, Id, LogConfig.Default, TestBatch.Time).LogEndOffset.Value);
    }

    [Fact]
    public void Deleted_records_do_not_return_after_a_power_cut()
    {
        var directory = Open();
        var log = directory.OpenLog(Orders, Id, LogConfig.Default, TestBatch.Time);
        log.AppendMany(10);
        log.Flush();
        directory.WriteCheckpoints();
        log.AdvanceLogStart(new(7), TestBatch.Time);
        _files.CutPower();

        using var again = Open();
        Assert.Equal(7, again.OpenLog(Orders, Id, LogConfig.Default, TestBatch.Time).LogStartOffset.Value);
    }

    [Fact]
    public void The_mark_of_a_clean_stop_is_not_written_before_all_partitions_are_recovered()
    {
        var directory = Open();
        directory.OpenLog(Orders, Id, LogConfig.Default, TestBatch.Time).AppendMany(10);
        directory.Dispose();
        Open().Close(clean: true);
        Assert.Null(Saved().ClosedInEpoch);
        using var again = Open();
        again.OpenLog(Orders, Id, LogConfig.Default, TestBatch.Time);
        again.Close(clean: true);
        Assert.NotNull(Saved().ClosedInEpoch);
    }

    [Fact]
    public void A_partition_can_be_created_again_before_the_files_of_the_deleted_one_are_removed()
    {
        using var directory = Open();
        var log = directory.OpenLog(Orders, Id, LogConfig.Default, TestBatch.Time);
        log.AppendMany(3);
        var range = log.Read(0);
        log.Close(clean: false);
        directory.Delete(Orders, Id);
        Assert.True(_files.DirectoryExists($"/data/orders-0.{Id}-delete"));

        Assert.Equal(0, directory.OpenLog(Orders, new TopicId(43), LogConfig.Default, TestBatch.Time).LogEndOffset.Value);
        directory.RemoveDeleted();
        Assert.False(_files.DirectoryExists($"/data/orders-0.{Id}-delete"));
        Assert.Equal(3, TestBatch.Split(range.ToArray()).Count);
        range.Dispose();
    }

    /// <summary>Found by the long load test: the removal went on after the broker had stopped.</summary>
    [Fact]
    public void A_closed_directory_leaves_deleted_partitions_to_its_next_owner()
    {
        var directory = Open();
        WriteAndClose(directory, Orders);
        directory.Delete(Orders, Id);
        directory.Close(clean: true);
        directory.RemoveDeleted();
        Assert.True(_files.DirectoryExists($"/data/orders-0.{Id}-delete"));

        using var again = Open();
        again.RemoveDeleted();
        Assert.False(_files.DirectoryExists($"/data/orders-0.{Id}-delete"));
    }

    [Fact]
    public void Closing_waits_for_the_removal_of_a_folder()
    {
        var directory = Open();
        WriteAndClose(directory, Orders);
        directory.Delete(Orders, Id);
        var closing = new Thread(directory.Dispose);
        var calls = 0;
        var hasWaited = false;
        _files.Fault = path =>
        {
            if (!path.EndsWith("-delete", StringComparison.Ordinal) || ++calls < 2) return null; // The first call only checks it.
            _files.Fault = null;
            closing.Start();
            SpinWait.SpinUntil(() => !closing.IsAlive || closing.ThreadState.HasFlag(ThreadState.WaitSleepJoin));
            hasWaited = closing.IsAlive;
            return null;
        };
        directory.RemoveDeleted();
        closing.Join();
        Assert.True(hasWaited);
    }

    [Fact]
    public void The_records_of_a_deleted_partition_are_removed_from_a_full_disk()
    {
        using var directory = Open();
        var log = directory.OpenLog(Orders, Id, LogConfig.Default, TestBatch.Time);
        log.AppendMany(3);
        log.Close(clean: false);
        directory.WriteCheckpoints();
        // On a copy-on-write file system, even overwriting needs free space.
        _files.Fault = path => path.Contains(Superblock.FileName, StringComparison.Ordinal) ? new IOException("No space", 28) : null;
        directory.Delete(Orders, Id);
        Assert.Throws<LogStorageException>(() => directory.RemoveDeleted()); // The superblock still names the partition.
        Assert.False(_files.DirectoryExists($"/data/orders-0.{Id}-delete"));
        _files.Fault = null;
        directory.RemoveDeleted();
        Assert.Empty(Saved().Partitions);
    }

    [Fact]
    public void A_full_directory_deletes_its_reserve_and_stays_full_until_twice_the_reserve_fits()
    {
        const string Reserve = $"{Data}/{DiskReserve.FileName}";
        using var directory = Open();
        directory.CheckRoom();
        var bytes = _files.ReadAll(Reserve).Length;
        directory.Reserve.SetFull();
        _files.FreeBytes = (2 * bytes) - 1;
        directory.CheckRoom();
        Assert.Equal((true, false), (directory.Reserve.IsFull, _files.FileExists(Reserve)));
        _files.FreeBytes = 2 * bytes;
        directory.CheckRoom();
        Assert.Equal((false, bytes), (directory.Reserve.IsFull, _files.ReadAll(Reserve).Length));
    }

    [Theory]
    [InlineData(43, false, false)]
    [InlineData(43, true, true)]
    [InlineData(42, false, true)] // The replica was moved away and back.
    [InlineData(42, false, false)]
    public void The_folder_of_an_earlier_log_does_not_hide_that_its_successor_has_lost_its_own(int id, bool takesItsPlace, bool isClean)
    {
        var successor = new TopicId((UInt128)id);
        var directory = Open();
        WriteAndClose(directory, Orders);
        directory.Delete(Orders, Id);
        var log = directory.OpenLog(Orders, successor, LogConfig.Default, TestBatch.Time);
        log.AppendMany(5);
        log.Flush();
        directory.WriteCheckpoints();
        directory.Close(isClean);
        _files.DeleteDirectory("/data/orders-0");
        if (takesItsPlace) _files.RenameDirectory("/data/" + PartitionFolderName.OfDeleted(Orders, Id.ToString()), "/data/orders-0");

        using var reopened = Open();
        if (takesItsPlace) reopened.RenameStray(Orders, Id.ToString());

        Assert.Contains(Orders, reopened.Vanished);
        Assert.Equal(5, reopened.OpenLog(Orders, successor, LogConfig.Default, TestBatch.Time).Damage.LostTail?.Flushed.Value);
    }

    [Fact]
    public void Deleting_many_partitions_writes_the_superblock_once()
    {
        using var directory = Open();
        var partitions = Enumerable.Range(0, 50).Select(i => new TopicPartition("t", i)).ToArray();
        foreach (var partition in partitions) WriteAndClose(directory, partition);
        directory.WriteCheckpoints();
        var writes = 0;
        _files.Watch = call =>
            writes += call.Kind == FileCallKind.Write && call.Path.Contains(Superblock.FileName, StringComparison.Ordinal) ? 1 : 0;
        foreach (var partition in partitions) directory.Delete(partition, Id);
        Assert.Equal(0, writes);
        directory.RemoveDeleted();
        Assert.Equal(2, writes); // One for each copy.
        Assert.Empty(Saved().Partitions);
    }

    [Fact]
    public void A_partition_that_is_deleted_while_checkpoints_are_written_does_not_return_to_them()
    {
        using var directory = Open();
        WriteAndClose(directory, Orders);
        var next = new Thread(directory.WriteCheckpoints);
        _files.Watch = call =>
        {
            if (call.Kind != FileCallKind.Write) return;
            _files.Watch = null;
            next.Start();
            SpinWait.SpinUntil(() => next.ThreadState.HasFlag(ThreadState.WaitSleepJoin)); // Until this thread has written.
            directory.Delete(Orders, Id);
        };
        directory.WriteCheckpoints();
        next.Join();
        Assert.Empty(Saved().Partitions);
    }

    [Fact]
    public void A_partition_that_is_deleted_while_it_is_compacted_does_not_return_to_the_checkpoints()
    {
        using var directory = Open();
        var log = directory.OpenLog(Orders, Id, new LogConfig { SegmentBytes = 100, CleanupCompact = true }, TestBatch.Time);
        log.AppendMany(3);
        log.Commit();
        using var compaction = new LogCompaction(log, log.FindDirty(TestBatch.Time)!.Value, 1000, TestBatch.Time);
        log.Close(clean: false);
        directory.Delete(Orders, Id);
        Assert.Null(compaction.Continue());
        directory.WriteCheckpoints();
        Assert.Empty(Saved().Partitions);
    }

    [Theory]
    [InlineData(false, 42)]
    [InlineData(true, 42)]
    [InlineData(false, 43)]
    [InlineData(true, 43)]
    public void A_partition_that_is_created_again_does_not_get_the_offsets_of_the_deleted_one(bool afterCrash, int id)
    {
        var directory = Open();
        var deleted = directory.OpenLog(Orders, Id, LogConfig.Default, TestBatch.Time);
        deleted.AppendMany(10);
        deleted.HighWatermark = new(8);
        deleted.AdvanceLogStart(new(4), TestBatch.Time);
        directory.WriteCheckpoints();
        deleted.Close(clean: false);
        directory.Delete(Orders, Id);
        for (var records = 0; records <= 6; records += 6)
        {
            if (afterCrash || records > 0)
            {
                directory.Dispose();
                directory = Open();
                // With the same topic ID, only the cluster's metadata tells a deletion from a loss.
                if (id == 42 && directory.Vanished.Contains(Orders)) directory.Forget(Orders);
            }
            var log = directory.OpenLog(Orders, new TopicId((UInt128)id), LogConfig.Default, TestBatch.Time);
            Assert.Equal((0, 0, records), (log.LogStartOffset.Value, log.HighWatermark.Value, log.LogEndOffset.Value));
            log.AppendMany(6);
        }
        directory.Dispose();
    }

    /// <summary>A replica may be moved away, back and away again. Found by simulation: the second deletion failed.</summary>
    [Fact]
    public void A_partition_can_be_deleted_again_before_the_files_of_the_first_deletion_are_removed()
    {
        using var directory = Open();
        for (var i = 0; i < 3; i++)
        {
            WriteAndClose(directory, Orders);
            directory.Delete(Orders, Id);
        }
        Assert.False(_files.DirectoryExists("/data/orders-0"));
        Assert.Equal(3, _files.List(Data).Count(entry => entry.Name.EndsWith("-delete", StringComparison.Ordinal)));
        directory.RemoveDeleted();
        Assert.DoesNotContain(_files.List(Data), entry => entry.IsDirectory);
    }

    [Fact]
    public void Folder_names_of_deleted_partitions_have_at_most_255_characters()
    {
        using var directory = Open();
        var partition = new TopicPartition(new string('t', 249), 0);
        WriteAndClose(directory, partition);
        directory.Delete(partition, Id);
        Assert.All(_files.List(Data), entry => Assert.InRange(entry.Name.Length, 1, 255));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_checkpoint_from_before_a_truncation_does_not_show_a_loss(bool isOpenedAgain)
    {
        using (var directory = Open())
        {
            var log = directory.OpenLog(Orders, Id, LogConfig.Default, TestBatch.Time);
            log.AppendMany(10);
            log.Commit();
            directory.WriteCheckpoints();
            _files.FailWrite = path => path.Contains(Superblock.FileName, StringComparison.Ordinal);
            log.TruncateTo(new(4), TestBatch.Time);
            if (isOpenedAgain)
            {
                log.Close(clean: true);
                log = directory.OpenLog(Orders, Id, LogConfig.Default, TestBatch.Time);
            }
            log.AppendMany(2);
            log.Flush();
            _files.FailWrite = null;
            _files.CutPower();
        }
        using var again = Open();
        var reopened = again.OpenLog(Orders, Id, LogConfig.Default, TestBatch.Time);
        Assert.Null(reopened.Damage.LostTail);
        Assert.Equal(6, reopened.LogEndOffset.Value);
        Assert.InRange(reopened.HighWatermark.Value, 0, 4);
    }

    [Fact]
    public void An_abandoned_log_is_closed_cleanly()
    {
        var directory = Open();
        var log = directory.OpenLog(Orders, Id, LogConfig.Default, TestBatch.Time);
        log.AppendMany(10);
        Assert.Throws<InvalidOperationException>(() => directory.OpenLog(Orders, Id, LogConfig.Default, TestBatch.Time));
        log.Abandon();
        var second = directory.OpenLog(Orders, Id, LogConfig.Default, TestBatch.Time);
        Assert.True(log.IsClosedCleanly);
        second.AppendMany(5);
        second.Abandon();
        directory.Close(clean: true);
        _files.CutPower();

        using var again = Open();
        Assert.True(again.WasClosedCleanly);
        Assert.Equal(15, again.OpenLog(Orders, Id, LogConfig.Default, TestBatch.Time).LogEndOffset.Value);
    }

    private static void WriteAndClose(LogDirectory directory, TopicPartition partition)
    {
        using var log = directory.OpenLog(partition, Id, LogConfig.Default, TestBatch.Time);
        log.AppendMany(1);
    }

    private Superblock Saved() => Superblock.Read(Superblock.FileIn(_files, Data).Read());

    private LogDirectory Open(DirectoryOwner? owner = null) =>
        LogDirectory.Open(_files, Data, owner ?? Owner, NullLogger.Instance);

    private void Put(string path, string text)
    {
        _files.CreateDirectory(Path.GetDirectoryName(path)!);
        _files.WriteAll(path, System.Text.Encoding.ASCII.GetBytes(text));
    }
}
