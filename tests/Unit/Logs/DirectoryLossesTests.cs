using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Logs;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Unit.Logs;

public sealed class DirectoryLossesTests : IDisposable
{
    private static readonly TopicId Orders = new(7);

    private readonly InMemoryFileSystem _files = new(TimeProvider.System);
    private LogDirectory? _directory;
    private ImmutableArray<DirectoryImage> _recorded = [];

    public void Dispose() => _directory?.Dispose();

    [Fact]
    public void A_directory_that_is_older_than_the_last_registration_is_rolled_back()
    {
        Start();
        Assert.Equal(ReplicaFaultKind.None, Start().Of(Orders, 0));
        RollBackTo(1);
        Assert.Equal(ReplicaFaultKind.RolledBack, Start().Of(Orders, 0));
    }

    [Fact]
    public void A_replaced_disk_is_remembered_across_restarts_until_the_controller_knows_it()
    {
        _recorded = [new(new(4), 3)];
        Assert.Equal(ReplicaFaultKind.DiskReplaced, Start(hasReplica: false).Of(Orders, 0));
        var second = Start();
        Assert.Equal(ReplicaFaultKind.DiskReplaced, second.Of(Orders, 0));
        second.Remove(Orders, 0);
        Assert.Equal(ReplicaFaultKind.None, Start().Of(Orders, 0));
    }

    [Fact]
    public void A_topic_that_was_deleted_during_the_start_does_not_keep_the_reported_losses_alive()
    {
        var deleted = new TopicId(8);
        var losses = new DirectoryLosses([Reopen(_files)], Fail, NullLogger.Instance);
        _recorded = losses.Identify([new(new(4), 3)], [(Orders, 0, null), (deleted, 0, null)], hasFailedDirectory: false);

        losses.KeepOnly([(Orders, 0)]);
        Assert.Equal((ReplicaFaultKind.DiskReplaced, ReplicaFaultKind.None), (losses.Of(Orders, 0), losses.Of(deleted, 0)));

        losses.Remove(Orders, 0);
        Assert.Equal(ReplicaFaultKind.None, Start().Of(Orders, 0));
    }

    [Fact]
    public void A_superblock_that_is_in_use_does_not_hide_a_rollback()
    {
        Start();
        Start();
        RollBackTo(1);
        var unreadable = new FaultyFileSystem(_files);
        unreadable.WatchReads(path => throw SharingViolations.InUse(path));
        Assert.Throws<LogStorageException>(() => Reopen(unreadable));
        Assert.Equal(ReplicaFaultKind.RolledBack, Start().Of(Orders, 0));
    }

    [Fact]
    public void A_directory_that_has_lost_its_superblock_is_neither_replaced_nor_rolled_back()
    {
        Start();
        Start();
        foreach (var copy in "12") _files.DeleteFile(Path.Combine("data", $"superblock.{copy}"));
        Assert.Equal(ReplicaFaultKind.None, Start().Of(Orders, 0));
        Assert.Equal(3, Assert.Single(_recorded).Generation);
    }

    [Fact]
    public void A_broker_does_not_register_with_the_generation_that_a_backup_is_copying()
    {
        Start();
        var windows = new WindowsFileSystem(_files);
        var directory = Reopen(windows);
        windows.Hold(Path.Combine("data", "superblock.1"));
        Assert.Throws<LogStorageException>(() => Identify(directory));
    }

    [Fact]
    public void A_reported_loss_is_not_reported_again_because_the_superblock_was_in_use()
    {
        var windows = new WindowsFileSystem(_files);
        _recorded = [new(new(4), 3)];
        var directory = Reopen(windows);
        var losses = Identify(directory, hasReplica: false);
        windows.Hold(Path.Combine("data", "superblock.1"));
        losses.Remove(Orders, 0);
        Assert.Equal(ReplicaFaultKind.None, losses.Of(Orders, 0));

        windows.ReleaseAll();
        directory.WriteCheckpoints();
        Assert.Equal(ReplicaFaultKind.None, Start().Of(Orders, 0));
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public void A_loss_that_could_not_be_saved_is_found_again_at_the_next_start(bool isRolledBack, bool failsOnFlush)
    {
        Start();
        Start();
        if (isRolledBack) RollBackTo(1);
        else _recorded = [new(new(4), 3)];
        var disk = new FaultyFileSystem(_files);
        var directory = Reopen(disk);
        disk.FailFlush = _ => true;
        disk.FailWrite = _ => !failsOnFlush;
        var failures = 0;
        _recorded = new DirectoryLosses([directory], (_, _) => failures++, NullLogger.Instance)
            .Identify(_recorded, [(Orders, 0, isRolledBack ? directory : null)], hasFailedDirectory: false);

        Assert.Equal(failsOnFlush ? 1 : 0, failures);
        Assert.Equal(isRolledBack ? ReplicaFaultKind.RolledBack : ReplicaFaultKind.DiskReplaced, Start(isRolledBack).Of(Orders, 0));
    }

    [Fact]
    public void A_checkpoint_keeps_a_loss_that_is_unreported()
    {
        _recorded = [new(new(4), 3)];
        var directory = Reopen(_files);
        Identify(directory, hasReplica: false);
        directory.Superblock.Rewrite();
        Assert.Equal(ReplicaFaultKind.DiskReplaced, Start().Of(Orders, 0));
    }

    private static void Fail(LogDirectory directory, Exception cause) => Assert.Fail($"{directory.Path} has failed: {cause}");

    private LogDirectory Reopen(ILogFileSystem files)
    {
        _directory?.Dispose();
        _directory = null;
        return _directory = LogDirectory.Open(files, "data", new("cluster", new(1), new(5)), NullLogger.Instance);
    }

    private void RollBackTo(long generation)
    {
        var superblock = Reopen(_files).Superblock;
        superblock.Edit(state => state with { Generation = generation });
        superblock.Save();
    }

    private DirectoryLosses Start(bool hasReplica = true) => Identify(Reopen(_files), hasReplica);

    private DirectoryLosses Identify(LogDirectory directory, bool hasReplica = true)
    {
        var losses = new DirectoryLosses([directory], Fail, NullLogger.Instance);
        _recorded = losses.Identify(_recorded, [(Orders, 0, hasReplica ? directory : null)], hasFailedDirectory: false);
        return losses;
    }
}
