using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using ActorBroker.Logs;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Broker.Logs;

/// <summary>A log moves between the directories a and b.</summary>
public sealed class LogMoveTests
{
    private const long Now = 1_700_000_000_000;
    private static readonly TopicPartition Orders = new("orders", 0);
    private static readonly TopicId Topic = new(1);
    private static readonly LogConfig Config = LogConfig.Default with { SegmentBytes = 300, RetentionMs = -1 };

    private readonly FaultyFileSystem _files = new(TimeProvider.System);
    private UInt128 _nextId = 100;

    [Fact]
    public void The_copy_is_exact_whatever_the_owner_does_meanwhile()
    {
        for (var seed = 0; seed < 10; seed++)
        {
            var random = new Random(seed);
            var directories = Open();
            var log = directories.Open(Orders, Topic, Config);
            Append(log, 200, $"{seed}"); // So many files need several steps.
            var move = Start(directories, log);
            for (var step = 0; step < 6 || move.Continue() > 0; step++)
            {
                move.Continue();
                if (step >= 6) continue;
                var offset = log.LogStartOffset + random.NextInt64(log.LogEndOffset - log.LogStartOffset + 1);
                if (random.Next(3) is var change and < 2)
                {
                    if (change == 0) log.TruncateTo(offset, Now);
                    else log.AdvanceLogStart(offset, Now);
                }
                Append(log, random.Next(30), $"{step}");
            }
            var content = ContentOf(log);
            Assert.True(move.Switch());
            var moved = directories.Open(Orders, Topic, Config);
            Assert.StartsWith(move.Target.Path, moved.Directory, StringComparison.Ordinal);
            Assert.Equal(content, ContentOf(moved));
            moved.Close(clean: false);
            directories.Delete(Orders, Topic);
            directories.Close(clean: true, brokerEpoch: 1);
        }
    }

    /// <summary>A copy that waits for the disk once for each file is slower than a writer that starts many segments, and never
    /// ends.</summary>
    [Fact]
    public void The_files_of_a_step_go_to_the_disk_together()
    {
        var directories = Open();
        var log = directories.Open(Orders, Topic, Config);
        Append(log, 400, "v");
        var move = Start(directories, log);
        var started = new HashSet<string>();
        var waits = 0;
        _files.BeforeStartFlush = path => started.Add(path);
        _files.Watch = call =>
        {
            // One wait covers all files whose write-back has started.
            if (call.Kind == FileCallKind.Flush && call.Path.StartsWith('b') && !started.Remove(call.Path)) waits++;
            else if (call.Kind == FileCallKind.Flush && started.Count == 0) waits++;
        };
        Run(move);
        Assert.InRange(waits, 1, _files.List("b/orders-0").Count / 10);
    }

    /// <summary>The log has moved before, so the new directory still has its deleted folder.</summary>
    [Theory]
    [InlineData(8)]
    [InlineData(0)]
    public void After_a_power_cut_at_any_step_the_log_is_whole_and_in_one_directory(int batches)
    {
        HashSet<string> homes = [];
        for (var (steps, hasFailed) = (0, true); hasFailed; steps++)
        {
            _files.Replace("a");
            _files.Replace("b");
            var directories = Open();
            var log = directories.Open(Orders, Topic, Config);
            Append(log, batches, "v");
            if (batches > 0) log.AdvanceLogStart(new(1), Now);
            Run(Start(directories, log));
            log = directories.Open(Orders, Topic, Config);
            var content = ContentOf(log);
            var left = steps;
            _files.PowerFails = () => left-- == 0;
            Run(Start(directories, log));
            directories.Open(Orders, Topic, Config);
            hasFailed = left < 0;
            _files.PowerFails = null;
            _files.CutPower(steps % 2 == 0 ? null : new Random(steps));

            directories = Open();
            log = directories.Open(Orders, Topic, Config);
            Assert.Equal(content, ContentOf(log));
            Assert.Equal(batches > 0 ? ["orders-0"] : [], Folders().Where(name => !name.EndsWith("-delete", StringComparison.Ordinal)));
            Assert.Single(directories.All, directory => directory.Has(Orders));
            homes.Add(log.Directory[..1]);
            directories.Close(clean: true, brokerEpoch: 1);
        }
        Assert.Equal(2, homes.Count);
    }

    [Fact]
    public void A_complete_copy_is_not_used_while_the_directory_of_the_log_has_failed()
    {
        var directories = Open();
        var log = directories.Open(Orders, Topic, Config);
        Append(log, 8, "v");
        var content = ContentOf(log);
        var move = Start(directories, log);
        move.Continue();
        _files.Fault = path =>
            path == Paths.Native("a/orders-0") && move.Target.Superblock.Current.Partitions.ContainsKey(Orders) ? Broken(path) : null;
        Assert.Throws<LogStorageException>(() => move.Switch());
        move.End();
        _files.EndProcess();

        _files.Fault = path => path.StartsWith('a') ? Broken(path) : null;
        directories = Open();
        Assert.Empty(directories.All.Single().Found);
        directories.Close(clean: true, brokerEpoch: 1);
        _files.Fault = null;
        Assert.Equal(content, ContentOf(Open().Open(Orders, Topic, Config)));

        static IOException Broken(string path) => FaultyFileSystem.InputOutputError(path);
    }

    [Fact]
    public void A_move_that_fails_or_is_given_up_leaves_the_log_as_it_was()
    {
        var directories = Open();
        var log = directories.Open(Orders, Topic, Config);
        Append(log, 8, "v");
        var content = ContentOf(log);
        var move = Start(directories, log);
        move.Continue();
        _files.FailWrite = path => path.StartsWith('b');
        Assert.Throws<LogStorageException>(() => move.Switch());
        move.End();
        Assert.False(move.Switch());
        Assert.Equal(["orders-0"], Folders());
        Assert.Equal(content, ContentOf(directories.Open(Orders, Topic, Config)));
    }

    [Fact]
    public void A_replica_that_the_broker_gets_later_is_created_in_the_requested_directory()
    {
        var directories = Open();
        Assert.Equal(ErrorCode.LogDirNotFound, directories.RequestMove(Orders, "c"));
        Assert.Equal(ErrorCode.ReplicaNotAvailable, directories.RequestMove(Orders, Path.GetFullPath("b") + "/"));
        Assert.StartsWith("b", directories.Open(Orders, Topic, Config).Directory, StringComparison.Ordinal);
        Assert.Null(directories.NextMove());
    }

    [Theory]
    [InlineData("a")]
    [InlineData("b")]
    public void A_file_in_use_during_the_switch_leaves_the_log_whole_and_in_one_directory(string heldIn)
    {
        var windows = new WindowsFileSystem(_files);
        var directories = Open(windows);
        var log = directories.Open(Orders, Topic, Config);
        Append(log, 8, "v");
        var content = ContentOf(log);
        var move = Start(directories, log);
        move.Continue();
        HoldFileIn(windows, heldIn);
        if (heldIn == "a") Assert.Throws<LogStorageException>(() => move.Switch());
        else Assert.True(move.Switch());
        move.End();

        windows.ReleaseAll();
        log = directories.Open(Orders, Topic, Config);
        Assert.StartsWith(heldIn, log.Directory, StringComparison.Ordinal);
        Assert.Equal(content, ContentOf(log));
        Assert.Equal(["orders-0"], Folders().Where(name => !name.EndsWith("-delete", StringComparison.Ordinal)));
        Assert.Equal(2, directories.Healthy.Count());
    }

    [Fact]
    public void A_move_waits_until_the_copy_of_a_canceled_move_is_removed()
    {
        var windows = new WindowsFileSystem(_files);
        var directories = Open(windows);
        var log = directories.Open(Orders, Topic, Config);
        Append(log, 8, "v");
        var canceled = Start(directories, log);
        canceled.Continue();
        HoldFileIn(windows, "b");
        canceled.End();
        Append(log, 8, "later");
        var content = ContentOf(log);
        Assert.Null(directories.NextMove());

        windows.ReleaseAll();
        directories.RetryDeferred(canceled.Target);
        Assert.Equal(["orders-0"], Folders());
        Run(directories.NextMove()!);
        Assert.Equal(content, ContentOf(directories.Open(Orders, Topic, Config)));
    }

    /// <summary>Prevents the only partition directory in a data directory from being renamed or deleted.</summary>
    private static void HoldFileIn(WindowsFileSystem files, string directory) =>
        files.Hold(Path.Combine(directory, files.List(directory).Single(entry => entry.IsDirectory).Name, "desktop.ini"));

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_directory_that_is_rolled_back_to_before_a_move_does_not_keep_the_broker_from_starting(int moves)
    {
        var directories = Open();
        var log = directories.Open(Orders, Topic, Config);
        var (older, files) = ("", new Dictionary<string, byte[]>());
        for (var i = 0; i < moves; i++)
        {
            Append(log, 3, "before");
            (older, files) = CopyOf(directories, log);
            Run(Start(directories, log));
            log = directories.Open(Orders, Topic, Config);
        }
        Append(log, 1, "after");
        var content = ContentOf(log);
        directories.Close(clean: false, brokerEpoch: 1);
        Restore(older, files);

        Assert.Equal(content, ContentOf(Open().Open(Orders, Topic, Config)));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_deleted_log_that_a_rollback_brings_back_does_not_replace_its_successor(int topic)
    {
        var successor = new TopicId((UInt128)topic);
        var directories = Open();
        var log = directories.Open(Orders, Topic, Config);
        Append(log, 3, "deleted");
        var (older, files) = CopyOf(directories, log);
        log.Close(clean: false);
        directories.Delete(Orders, Topic);
        directories.RequestMove(Orders, older.StartsWith('a') ? "b" : "a");
        Append(directories.Open(Orders, successor, Config), 1, "new");
        foreach (var directory in directories.All) directories.WriteCheckpoints(directory);
        directories.Close(clean: false, brokerEpoch: 1);
        Restore(older, files);

        Assert.Equal(1, Open().Open(Orders, successor, Config).LogEndOffset.Value);
    }

    private (string Folder, Dictionary<string, byte[]> Files) CopyOf(DataDirectories directories, PartitionLog log)
    {
        foreach (var directory in directories.All) directories.WriteCheckpoints(directory);
        string[] folders = [log.Directory, Path.GetDirectoryName(log.Directory)!];
        var paths = folders.SelectMany(folder => _files.List(folder).Where(file => !file.IsDirectory)
            .Select(file => Path.Combine(folder, file.Name)));
        return (log.Directory, paths.ToDictionary(path => path, _files.ReadAll));
    }

    private void Restore(string folder, Dictionary<string, byte[]> files)
    {
        _files.CreateDirectory(folder);
        foreach (var (path, bytes) in files) _files.WriteAll(path, bytes);
    }

    private static LogMove Start(DataDirectories directories, PartitionLog log)
    {
        Assert.Equal(ErrorCode.None, directories.RequestMove(Orders, log.Directory.StartsWith('a') ? "b" : "a"));
        return directories.NextMove()!;
    }

    private static void Run(LogMove move)
    {
        while (move.Continue() > 0)
        {
        }
        Assert.True(move.Switch());
    }

    private static void Append(PartitionLog log, int batches, string value)
    {
        for (var i = 0; i < batches; i++)
        {
            using var builder = new RecordBatchBuilder();
            builder.Append(Now, default, System.Text.Encoding.UTF8.GetBytes($"{value}-{i}"));
            var batch = builder.Build();
            Assert.True(RecordBatchHeader.TryRead(batch, out var header));
            log.Append(batch, header, Epoch.Zero, Now);
        }
    }

    private static string ContentOf(PartitionLog log)
    {
        var content = $"{log.LogStartOffset} to {log.LogEndOffset}:";
        for (var next = log.LogStartOffset; next < log.LogEndOffset; next += 1)
        {
            Assert.True(log.TryRead(next, next + 1, int.MaxValue, minOneBatch: true, out var range));
            using (range) content += Convert.ToBase64String(range.ToArray());
        }
        return content;
    }

    private IEnumerable<string> Folders() =>
        _files.List("a").Concat(_files.List("b")).Where(entry => entry.IsDirectory).Select(entry => entry.Name);

    private DataDirectories Open(ILogFileSystem? files = null) => DataDirectories.Open(
        files ?? _files, ["a", "b"], new BrokerId(0), "cluster", () => new TopicId(_nextId++), TimeProvider.System, NullLogger.Instance);
}
