using ActorBroker.Core.Metadata;
using ActorBroker.Hosting.Options;
using ActorBroker.Journal;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Logs;
using ActorBroker.MetadataSync;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Broker.Hosting;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Broker.Logs;

public sealed class DataDirectoriesTests
{
    private static readonly BrokerId Broker = new(0);

    private readonly InMemoryFileSystem _files = new(TimeProvider.System);
    private readonly JumpingTime _time = new();
    private UInt128 _nextId = 100;
    private string? _failed;

    [Fact]
    public void If_one_directory_is_foreign_no_directory_is_changed()
    {
        _files.CreateDirectory("kafka");
        WholeFile.Write(_files, "kafka/bootstrap.checkpoint", [], durable: true);
        Assert.Throws<LogStorageException>(() => Open("a", "kafka"));
        Assert.False(_files.DirectoryExists("a"));
        Assert.Single(_files.List("kafka"));
    }

    [Fact]
    public void A_new_partition_is_created_in_the_directory_with_the_fewest()
    {
        var directories = Open("a");
        directories.Open(new("t", 0), new TopicId(1), LogConfig.Default);
        directories.Open(new("t", 1), new TopicId(1), LogConfig.Default);
        directories.Close(clean: true, brokerEpoch: 1);

        directories = Open("b", "a");
        Assert.StartsWith("a", directories.Open(new("t", 0), new TopicId(1), LogConfig.Default).Directory,
            StringComparison.Ordinal);
        Assert.StartsWith("b", directories.Open(new("t", 2), new TopicId(1), LogConfig.Default).Directory,
            StringComparison.Ordinal);
        Assert.StartsWith("b", directories.Open(new("t", 3), new TopicId(1), LogConfig.Default).Directory,
            StringComparison.Ordinal);
        directories.Close(clean: true, brokerEpoch: 1);
    }

    [Fact]
    public void A_partition_whose_folder_has_vanished_returns_to_its_directory_and_notices_the_loss()
    {
        var directories = Open("a");
        var log = Write(directories, "t", 1);
        log.Close(clean: true);
        directories.Close(clean: true, brokerEpoch: 1);
        _files.DeleteDirectory(log.Directory);

        directories = Open("b", "a");

        Assert.NotNull(directories.Open(new("t", 0), new TopicId(1), LogConfig.Default).Damage.LostTail);
        directories.Close(clean: true, brokerEpoch: 1);
    }

    [Fact]
    public void The_start_fails_if_a_partition_is_in_two_directories_and_unlocks_them()
    {
        foreach (var path in new[] { "a", "b" })
        {
            var one = Open(path);
            Write(one, "t", 1);
            one.Close(clean: true, brokerEpoch: 1);
        }
        var refused = Assert.Throws<LogStorageException>(() => Open("a", "b"));
        Assert.Contains("t-0", refused.Message, StringComparison.Ordinal);
        Open("a").Close(clean: true, brokerEpoch: 1);
    }

    [Fact]
    public void The_folder_of_an_earlier_topic_with_the_same_name_is_renamed_as_stray()
    {
        var directories = Open("a");
        Write(directories, "t", 1);
        Write(directories, "u", 2);
        directories.Close(clean: true, brokerEpoch: 1);

        directories = Open("a");
        directories.RenameStrays(Plan(("t", 7), ("u", 2)));
        var folders = _files.List("a").Where(f => f.IsDirectory).Select(f => f.Name).Order().ToArray();
        Assert.Equal(2, folders.Length);
        Assert.EndsWith("-stray", folders[0], StringComparison.Ordinal);
        Assert.Equal("u-0", folders[1]);
        Assert.Equal(new TopicId(7), directories.Open(new("t", 0), new TopicId(7), LogConfig.Default).TopicId);
        directories.Close(clean: true, brokerEpoch: 1);
    }

    [Fact]
    public void The_folder_of_a_deleted_partition_is_renamed_and_later_deleted()
    {
        var directories = Open("a");
        var log = Write(directories, "t", 1);
        directories.RemoveDeleted(directories.All[0]);
        log.Close(clean: false);
        directories.Delete(log.Partition, log.TopicId);
        Assert.EndsWith("-delete", Assert.Single(_files.List("a"), f => f.IsDirectory).Name, StringComparison.Ordinal);
        Write(directories, "t", 2); // The name can be used again at once.
        directories.RemoveDeleted(directories.All[0]);
        Assert.Equal("t-0", Assert.Single(_files.List("a"), f => f.IsDirectory).Name);
        directories.Close(clean: true, brokerEpoch: 1);
    }

    [Fact]
    public void The_cluster_id_is_read_from_any_directory()
    {
        Assert.Null(DataDirectories.ClusterIdOf(_files, ["a", "b"]));
        Open("b").Close(clean: true, brokerEpoch: 1);
        Assert.Equal("cluster", DataDirectories.ClusterIdOf(_files, ["a", "b"]));
    }

    [Fact]
    public void A_failed_directory_is_reported_once_and_gets_no_new_partitions()
    {
        var directories = Open("a", "b");
        var first = directories.Open(new("t", 0), new TopicId(1), LogConfig.Default);
        List<DirectoryFailed> reported = [];
        directories.WhenFailed(reported.Add);
        Assert.False(directories.IsOffline(new("t", 0), Full));
        Assert.False(directories.IsOffline(new("t", 0), new IOException("Too many open files", 24)));
        Assert.True(directories.IsOffline(new("t", 0), Broken));
        Assert.True(directories.IsOffline(new("t", 0), Full)); // The directory of the partition has failed.
        Assert.Equal("a", Assert.Single(reported).Directory.Path);
        Assert.Equal((1, false), (directories.FailedCount, directories.AllFailed));

        first.Close(clean: false);
        Assert.Throws<LogStorageException>(() => directories.Open(new("t", 0), new TopicId(1), LogConfig.Default));
        for (var i = 1; i < 4; i++)
            Assert.StartsWith(
                "b", directories.Open(new("t", i), new TopicId(1), LogConfig.Default).Directory, StringComparison.Ordinal);
        Assert.Equal([("a", true, 0), ("b", false, 3)], directories.Describe().Select(d => (d.Path, d.HasFailed, d.Logs.Length)));
        directories.Close(clean: true, brokerEpoch: 5);
        // Without the directory, the broker does not have all its data.
        var left = Open("b");
        Assert.Equal(-1, left.ClosedInEpoch);
        left.Close(clean: true, brokerEpoch: 5);
    }

    [Fact]
    public void Partitions_that_may_be_in_a_directory_that_can_not_be_opened_are_offline()
    {
        var directories = Open("a", "b");
        for (var i = 0; i < 2; i++) directories.Open(new("t", i), new TopicId(1), LogConfig.Default);
        directories.Close(clean: true, brokerEpoch: 1);

        _failed = "b";
        Assert.Throws<LogStorageException>(() => Open("b"));
        Assert.Equal("cluster", DataDirectories.ClusterIdOf(Files, ["b", "a"]));
        directories = Open("b", "a");
        directories.RenameStrays(Plan(2, ("t", 1)));
        Assert.Equal((1, -1), (directories.FailedCount, (int)directories.ClosedInEpoch));
        directories.Open(new("t", 0), new TopicId(1), LogConfig.Default);
        Assert.Throws<LogStorageException>(() => directories.Open(new("t", 1), new TopicId(1), LogConfig.Default));
        Assert.True(directories.IsOffline(new("t", 1), Broken));
        Assert.StartsWith(
            "a", directories.Open(new("new", 0), new TopicId(2), LogConfig.Default).Directory, StringComparison.Ordinal);
        directories.Close(clean: true, brokerEpoch: 1);

        _failed = null;
        directories = Open("a", "b");
        Assert.StartsWith(
            "b", directories.Open(new("t", 1), new TopicId(1), LogConfig.Default).Directory, StringComparison.Ordinal);
        directories.Close(clean: true, brokerEpoch: 1);
    }

    /// <summary>Found by simulation: the broker did not start after the directory was repaired.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_copy_in_a_repaired_directory_is_replaced_by_the_newer_one(bool isInUseAtFirst)
    {
        var directories = Open("a", "b");
        var old = Write(directories, "t", 1);
        Assert.True(directories.IsOffline(new("t", 0), Broken));
        old.Close(clean: false);
        directories.Delete(old.Partition, old.TopicId);
        var made = directories.Open(new("t", 0), new TopicId(1), LogConfig.Default);
        Assert.StartsWith("b", made.Directory, StringComparison.Ordinal);
        directories.Close(clean: false, brokerEpoch: 1);
        if (isInUseAtFirst)
        {
            var windows = new WindowsFileSystem(_files);
            windows.Hold(Path.Combine(old.Directory, "manifest.1"));
            Open(windows, ["a", "b"]).Close(clean: true, brokerEpoch: 1);
            Assert.True(_files.DirectoryExists(old.Directory));
        }

        for (var i = 0; i < 2; i++)
        {
            directories = Open("a", "b");
            Assert.EndsWith("-stray", Assert.Single(_files.List("a"), f => f.IsDirectory).Name, StringComparison.Ordinal);
            Assert.StartsWith(
                "b", directories.Open(new("t", 0), new TopicId(1), LogConfig.Default).Directory, StringComparison.Ordinal);
            directories.Close(clean: true, brokerEpoch: 1);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_reported_loss_that_could_not_be_cleared_is_cleared_by_the_next_checkpoint_or_a_clean_shutdown(bool isClean)
    {
        var windows = new WindowsFileSystem(_files);
        var directories = Open(windows, ["a"]);
        directories.Identify(WithReplacedDisk(), Broker);

        windows.Hold(Path.Combine("a", "superblock.1"));
        directories.AcknowledgeLoss(new("t", 0), new TopicId(1));
        windows.ReleaseAll();
        Assert.Single(SavedIn("a").Losses);

        if (!isClean) directories.WriteCheckpoints(directories.All[0]);
        directories.Close(isClean, brokerEpoch: 1);
        Assert.Empty(SavedIn("a").Losses);
    }

    [Fact]
    public void A_loss_that_a_full_directory_could_not_save_does_not_depend_on_another_directory()
    {
        var disk = new FaultyFileSystem(_files);
        var directories = Open(disk, ["a", "b"]);
        var image = WithReplacedDisk();
        disk.Fault = path => path.StartsWith('a') && path.Length > 1 ? Full : null;
        var registered = image.Brokers[Broker] with { Epoch = 2, Directories = directories.Identify(image, Broker) };
        disk.Fault = null;
        Assert.StartsWith("a", Write(directories, "t", 1).Directory, StringComparison.Ordinal);
        directories.Close(clean: false, brokerEpoch: 2);

        _failed = "b";
        directories = Open("a", "b");
        directories.Identify(image.Apply(new MetadataEvent.BrokerRegistered(registered)), Broker);
        Assert.Equal(ReplicaFaultKind.DiskReplaced, directories.LossOf(new("t", 0), new TopicId(1)));
    }

    [Theory]
    [InlineData("a", "b")]
    [InlineData("b", "a")]
    public void A_folder_in_another_directory_wins_over_an_empty_partition(string first, string second)
    {
        var directories = Open("a");
        directories.Open(new("t", 0), new TopicId(1), LogConfig.Default);
        directories.Close(clean: true, brokerEpoch: 1);
        directories = Open("b");
        Write(directories, "t", 1);
        directories.Close(clean: true, brokerEpoch: 1);

        directories = Open(first, second);
        Assert.Equal(1, directories.Open(new("t", 0), new TopicId(1), LogConfig.Default).LogEndOffset.Value);
        directories.Close(clean: true, brokerEpoch: 1);
        Assert.Empty(SavedIn("a").Partitions);
    }

    [Fact]
    public void Empty_and_vanished_partitions_of_deleted_topics_are_forgotten()
    {
        var directories = Open("a");
        directories.Open(new("empty", 0), new TopicId(1), LogConfig.Default);
        var vanishing = Write(directories, "vanished", 2);
        vanishing.Close(clean: true);
        directories.Close(clean: true, brokerEpoch: 1);
        _files.DeleteDirectory(vanishing.Directory);

        directories = Open("a");
        directories.RenameStrays(Plan());
        directories.Close(clean: true, brokerEpoch: 1);
        Assert.Empty(SavedIn("a").Partitions);
        Assert.DoesNotContain(_files.List("a"), entry => entry.IsDirectory);
    }

    [Fact]
    public void An_idle_broker_notices_a_failed_disk()
    {
        var directories = Open("a", "b");
        _failed = "a";
        directories.Probe(directories.All[0]);
        Assert.Equal(["b"], directories.Healthy.Select(directory => directory.Path));
    }

    [Fact]
    public void A_failed_flush_of_the_losses_fails_the_directory()
    {
        var disk = new FaultyFileSystem(_files);
        var directories = Open(disk, ["a", "b", "c"]);

        disk.FailFlush = path => path.StartsWith('a');
        directories.Identify(WithReplacedDisk(), Broker);
        Assert.Equal(["b", "c"], directories.Healthy.Select(directory => directory.Path));

        disk.FailFlush = path => path.StartsWith('b');
        directories.AcknowledgeLoss(new("t", 0), new TopicId(1));
        Assert.Equal(["c"], directories.Healthy.Select(directory => directory.Path));
    }

    [Fact]
    public void A_broker_does_not_register_if_its_only_superblock_has_failed_to_flush()
    {
        var disk = new FaultyFileSystem(_files);
        var directories = Open(disk, ["a"]);
        disk.FailFlush = _ => true;
        var failure = Assert.Throws<LogStorageException>(() => directories.Identify(WithReplacedDisk(), Broker));
        Assert.Contains("Failed to flush", failure.Message, StringComparison.Ordinal);
    }

    /// <summary>The registration still lists the missing directory, so the controller can't tell that it is gone.</summary>
    [Fact]
    public void A_broker_with_a_loss_that_it_can_not_save_does_not_claim_a_clean_shutdown()
    {
        Open("a").Close(clean: true, brokerEpoch: 1);
        var disk = new FaultyFileSystem(_files);
        var directories = Open(disk, ["a"]);
        Assert.Equal(1, directories.ClosedInEpoch);

        disk.Fault = _ => Full;
        directories.Identify(WithReplacedDisk(), Broker);
        Assert.Equal(-1, directories.ClosedInEpoch);
    }

    /// <summary>A new folder would make the next start take the replica for one that has lost nothing.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_lost_replica_gets_a_folder_only_after_its_loss_is_saved(bool recovers)
    {
        var (partition, topic) = (new TopicPartition("t", 0), new TopicId(1));
        var disk = new FaultyFileSystem(_files);
        var directories = Open(disk, ["a"]);
        disk.FailWrite = _ => true;
        var image = WithReplacedDisk();
        var registered = image.Brokers[Broker] with { Epoch = 2, Directories = directories.Identify(image, Broker) };

        if (recovers) disk.FailWrite = null;
        var failure = Xunit.Record.Exception(() => Write(directories, "t", 1));
        directories.Close(clean: false, brokerEpoch: 2);

        directories = Open("a");
        directories.Identify(image.Apply(new MetadataEvent.BrokerRegistered(registered)), Broker);
        Assert.Equal(ReplicaFaultKind.DiskReplaced, directories.LossOf(partition, topic));
        Assert.Equal(recovers ? null : typeof(LogStorageException), failure?.GetType());
    }

    [Fact]
    public void A_directory_that_fails_at_the_first_start_joins_the_cluster_at_the_next()
    {
        var disk = new FaultyFileSystem(_files);
        var directories = OpenWithoutCluster();
        disk.FailFlush = path => path.StartsWith('b');
        directories.Identify(MetadataImage.Empty, Broker);
        directories.Join("cluster");
        Assert.Equal(["a"], directories.Healthy.Select(directory => directory.Path));
        directories.Close(clean: true, brokerEpoch: 1);

        disk.FailFlush = null;
        OpenWithoutCluster().Join("cluster");
        Assert.Equal("cluster", DataDirectories.ClusterIdOf(_files, ["b"]));

        DataDirectories OpenWithoutCluster() => DataDirectories.Open(
            disk, ["a", "b"], Broker, clusterId: null, () => new TopicId(_nextId++), TimeProvider.System, NullLogger.Instance);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_stray_folder_expires_only_if_the_metadata_has_recorded_the_deletion(bool isRecorded)
    {
        var directories = Open("a");
        Write(directories, "t", 1);
        directories.Close(clean: true, brokerEpoch: 1);
        directories = Open("a");
        directories.RenameStrays(isRecorded ? PlanWithout("t", 1) : Plan());
        directories.Close(clean: true, brokerEpoch: 1);
        directories = Open("a");

        _time.Ahead = TimeSpan.FromDays(6.9);
        directories.RemoveDeleted(directories.All[0]);
        Assert.Single(_files.List("a"), entry => entry.IsDirectory);
        _time.Ahead = TimeSpan.FromDays(7.1);
        directories.RemoveDeleted(directories.All[0]);

        Assert.Equal(isRecorded ? 0 : 1, _files.List("a").Count(entry => entry.IsDirectory));
    }

    [Fact]
    public void An_unreadable_stray_folder_does_not_hold_up_other_deletions()
    {
        var disk = new FaultyFileSystem(_files);
        var directories = Open(disk, ["a"]);
        Write(directories, "t", 1);
        directories.Close(clean: true, brokerEpoch: 1);
        directories = Open(disk, ["a"]);
        directories.RenameStrays(PlanWithout("t", 1));
        disk.Fault = path => path.EndsWith("-stray", StringComparison.Ordinal) ? new UnauthorizedAccessException() : null;
        var log = Write(directories, "u", 2);
        log.Close(clean: false);
        directories.Delete(log.Partition, log.TopicId);

        directories.RemoveDeleted(directories.All[0]);

        Assert.EndsWith("-stray", Assert.Single(_files.List("a"), entry => entry.IsDirectory).Name, StringComparison.Ordinal);
    }

    [Fact]
    public void An_older_copy_that_can_not_be_renamed_yet_does_not_hide_the_log()
    {
        var directories = Open("c");
        var old = Write(directories, "t", 1).Directory;
        directories.Close(clean: true, brokerEpoch: 1);
        _failed = "c";
        directories = Open("a", "c");
        Write(directories, "t", 2);
        directories.Close(clean: true, brokerEpoch: 1);
        var disk = new FaultyFileSystem(_files) { FailRename = path => path == old };
        directories = Open(disk, ["a", "c"]);

        directories.RenameStrays(Plan(("t", 2)));
        disk.FailRename = null;

        Assert.Equal(1, directories.Open(new("t", 0), new TopicId(2), LogConfig.Default).LogEndOffset.Value);
    }

    [Fact]
    public void A_retried_deletion_flushes_the_rename_of_its_first_attempt()
    {
        var disk = new FaultyFileSystem(_files);
        var directories = Open(disk, ["a"]);
        var log = Write(directories, "t", 1);
        log.Close(clean: false);
        var flushes = 0;
        disk.FailDirectoryFlush = _ => ++flushes == 1 ? throw new LogStorageException(LogStorageFailure.OutOfHandles, "a", "") : false;
        directories.Delete(log.Partition, log.TopicId);

        directories.RetryDeferred(directories.All[0]);

        Assert.Equal(2, flushes);
    }

    [Fact]
    public void A_topic_can_be_created_again_while_the_directory_of_its_predecessor_has_failed()
    {
        _failed = "b";
        var directories = Open("a", "b");
        directories.RenameStrays(Plan(("t", 1)));
        Assert.True(directories.IsOffline(new("t", 0), Broken));

        directories.Delete(new("t", 0), new TopicId(1));

        Assert.Equal(1, Write(directories, "t", 2).LogEndOffset.Value);
    }

    [Fact]
    public void A_log_that_has_moved_still_wins_against_the_older_folder_of_a_directory_that_returns()
    {
        var directories = Open("c");
        for (var i = 0; i < 5; i++) Write(directories, $"x{i}", 10 + i);
        Write(directories, "t", 1);
        directories.Close(clean: true, brokerEpoch: 1);
        _failed = "c";
        directories = Open("a", "b", "c");
        var log = Write(directories, "t", 2);
        directories.RequestMove(log.Partition, "b");
        var move = directories.NextMove()!;
        Assert.Equal(0, move.Continue());
        Assert.True(move.Switch());
        directories.Open(log.Partition, log.TopicId, LogConfig.Default);
        directories.Close(clean: true, brokerEpoch: 1);
        _failed = null;

        Assert.Equal(1, Open("a", "b", "c").Open(log.Partition, log.TopicId, LogConfig.Default).LogEndOffset.Value);
    }

    [Fact]
    public void A_deletion_that_fails_on_a_full_disk_is_retried()
    {
        var disk = new FaultyFileSystem(_files);
        var directories = Open(disk, ["a"]);
        var log = Write(directories, "t", 1);
        log.Close(clean: false);
        disk.FailRename = _ => true;
        directories.Delete(log.Partition, log.TopicId);
        disk.FailRename = null;

        directories.RetryDeferred(directories.All[0]);
        directories.RemoveDeleted(directories.All[0]);

        Assert.DoesNotContain(_files.List("a"), entry => entry.IsDirectory);
        Assert.Equal(1, Write(directories, "t", 2).LogEndOffset.Value);
    }

    /// <summary>Opens partition 0 of a topic, and gives it a record and so a folder.</summary>
    private static PartitionLog Write(DataDirectories directories, string topic, int id)
    {
        var log = directories.Open(new(topic, 0), new TopicId((UInt128)id), LogConfig.Default);
        using var builder = new RecordBatchBuilder();
        builder.Append(0, default, "value"u8);
        var batch = builder.Build();
        RecordBatchHeader.TryRead(batch, out var header);
        log.Append(batch, header, new Epoch(0), nowMs: 0);
        return log;
    }

    private Superblock SavedIn(string path) => Superblock.Read(Superblock.FileIn(_files, path).Read());

    /// <summary>The broker's replica of t-0 was in a directory that it no longer has.</summary>
    private static MetadataImage WithReplacedDisk()
    {
        var topic = new TopicImage("t", new TopicId(1), [PartitionImage.New(0, [Broker])]);
        var withOldDisk = new BrokerImage(Broker, Epoch: 1, Endpoints: [], Rack: null) { Directories = [new(new TopicId(9), 1)] };
        return MetadataImage.Empty.Apply(new MetadataEvent.BrokerRegistered(withOldDisk)).Apply(new MetadataEvent.TopicCreated(topic));
    }

    private static LogStorageException Broken =>
        new(LogStorageFailure.InputOutput, "x", "Input/output error", new IOException("Input/output error", 5));

    private static LogStorageException Full => new(LogStorageFailure.DiskFull, "x", "No space left on device");

    private FaultyFileSystem Files => new(_files)
    {
        Fault = path => path == _failed || path.StartsWith(Paths.Native($"{_failed}/"), StringComparison.Ordinal)
            ? FaultyFileSystem.InputOutputError(path)
            : null,
    };

    private DataDirectories Open(params string[] paths) => Open(Files, paths);

    private DataDirectories Open(ILogFileSystem files, string[] paths) => DataDirectories.Open(
        files, paths, Broker, "cluster", () => new TopicId(_nextId++), _time, NullLogger.Instance);

    private static ReplicaPlan PlanWithout(string deletedTopic, int id)
    {
        var topic = new TopicImage(deletedTopic, new TopicId((UInt128)id), [PartitionImage.New(0, [Broker])]);
        var plan = new ReplicaPlan(Broker, Reference.Settings);
        plan.Update(MetadataImage.Empty.Apply(new MetadataEvent.MetadataVersionRaised(MetadataVersions.Supported.Max))
            .Apply(new MetadataEvent.TopicCreated(topic)).Apply(new MetadataEvent.TopicDeleted(topic.Id)));
        return plan;
    }

    private static ReplicaPlan Plan(params (string Name, int Id)[] topics) => Plan(1, topics);

    private static ReplicaPlan Plan(int partitions, params (string Name, int Id)[] topics)
    {
        var image = topics.Aggregate(MetadataImage.Empty, (image, topic) => image.Apply(new MetadataEvent.TopicCreated(
            new TopicImage(topic.Name, new TopicId((UInt128)topic.Id),
                [.. Enumerable.Range(0, partitions).Select(i => PartitionImage.New(i, [Broker]))]))));
        var plan = new ReplicaPlan(Broker, Reference.Settings);
        plan.Update(image);
        return plan;
    }
}
