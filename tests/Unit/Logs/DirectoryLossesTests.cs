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
    private readonly LogDirectory _directory;
    private ImmutableArray<DirectoryImage> _recorded = [];

    public DirectoryLossesTests() => _directory = LogDirectory.Open(_files, "data", new("cluster", new(1), new(5)), NullLogger.Instance);

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void A_directory_that_is_older_than_the_last_registration_is_rolled_back()
    {
        Start(_directory);
        Assert.Equal(ReplicaFaultKind.None, Start(_directory).Of(Orders, 0));
        DirectoryGeneration.Write(_files, "data", 1);
        Assert.Equal(ReplicaFaultKind.RolledBack, Start(_directory).Of(Orders, 0));
    }

    [Fact]
    public void A_replaced_disk_is_remembered_across_restarts_until_the_controller_knows_it()
    {
        _recorded = [new(new(4), 3)];
        Assert.Equal(ReplicaFaultKind.DiskReplaced, Start(home: null).Of(Orders, 0));
        var second = Start(_directory);
        Assert.Equal(ReplicaFaultKind.DiskReplaced, second.Of(Orders, 0));
        second.Remove(Orders, 0);
        Assert.Equal(ReplicaFaultKind.None, Start(_directory).Of(Orders, 0));
    }

    [Fact]
    public void A_topic_that_was_deleted_during_the_start_does_not_keep_the_reported_losses_alive()
    {
        var deleted = new TopicId(8);
        var losses = new DirectoryLosses(_files, [_directory], Fail, NullLogger.Instance);
        _recorded = losses.Identify([new(new(4), 3)], [(Orders, 0, null), (deleted, 0, null)], hasFailedDirectory: false);

        losses.KeepOnly([(Orders, 0)]);
        Assert.Equal((ReplicaFaultKind.DiskReplaced, ReplicaFaultKind.None), (losses.Of(Orders, 0), losses.Of(deleted, 0)));

        losses.Remove(Orders, 0);
        Assert.Equal(ReplicaFaultKind.None, Start(_directory).Of(Orders, 0));
    }

    [Fact]
    public void A_generation_file_that_is_in_use_does_not_hide_a_rollback()
    {
        Start(_directory);
        Start(_directory);
        DirectoryGeneration.Write(_files, "data", 1);
        var unreadable = new FaultyFileSystem(_files);
        unreadable.WatchReads(path => throw SharingViolations.InUse(path));
        Assert.Throws<LogStorageException>(() => Start(_directory, unreadable));
        Assert.Equal(ReplicaFaultKind.RolledBack, Start(_directory).Of(Orders, 0));
    }

    [Fact]
    public void A_broker_does_not_register_with_the_generation_that_a_backup_is_copying()
    {
        Start(_directory);
        var windows = new WindowsFileSystem(_files);
        windows.Hold(Path.Combine("data", DirectoryGeneration.FileName));
        Assert.Throws<LogStorageException>(() => Start(_directory, windows));
    }

    [Fact]
    public void A_loss_file_that_is_in_use_fails_the_start_but_not_a_running_broker()
    {
        var path = Path.Combine("data", "lost-replicas-checkpoint");
        var windows = new WindowsFileSystem(_files);
        _recorded = [new(new(4), 3)];
        windows.Hold(path);
        Assert.Throws<LogStorageException>(() => Start(home: null, windows));

        windows.ReleaseAll();
        var losses = Start(home: null, windows);
        Assert.Equal(ReplicaFaultKind.DiskReplaced, losses.Of(Orders, 0));

        windows.Hold(path);
        losses.Remove(Orders, 0);
        Assert.Equal(ReplicaFaultKind.None, losses.Of(Orders, 0));
    }

    [Fact]
    public void A_reported_loss_is_not_reported_again_because_its_file_was_in_use()
    {
        var windows = new WindowsFileSystem(_files);
        _recorded = [new(new(4), 3)];
        var losses = Start(home: null, windows);
        windows.Hold(Path.Combine("data", "lost-replicas-checkpoint"));
        losses.Remove(Orders, 0);
        losses.RetryDeletion(_directory);

        windows.ReleaseAll();
        losses.RetryDeletion(_directory);
        Assert.Equal(ReplicaFaultKind.None, Start(_directory).Of(Orders, 0));
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public void A_loss_that_could_not_be_saved_is_found_again_at_the_next_start(bool isRolledBack, bool failsOnFlush)
    {
        Start(_directory);
        Start(_directory);
        if (isRolledBack) DirectoryGeneration.Write(_files, "data", 1);
        else _recorded = [new(new(4), 3)];
        var home = isRolledBack ? _directory : null;
        Func<string, bool> isLossFile = path => path.Contains("lost-replicas", StringComparison.Ordinal);
        var disk = new FaultyFileSystem(_files) { FailFlush = isLossFile, FailWrite = failsOnFlush ? null : isLossFile };
        var failures = 0;
        _recorded = new DirectoryLosses(disk, [_directory], (_, _) => failures++, NullLogger.Instance)
            .Identify(_recorded, [(Orders, 0, home)], hasFailedDirectory: false);

        Assert.Equal(failsOnFlush ? 1 : 0, failures);
        Assert.Equal(isRolledBack ? ReplicaFaultKind.RolledBack : ReplicaFaultKind.DiskReplaced, Start(home).Of(Orders, 0));
    }

    [Fact]
    public void A_retry_keeps_the_file_while_a_loss_is_unreported()
    {
        _recorded = [new(new(4), 3)];
        Start(home: null).RetryDeletion(_directory);
        Assert.Equal(ReplicaFaultKind.DiskReplaced, Start(_directory).Of(Orders, 0));
    }

    private static void Fail(LogDirectory directory, Exception cause) => Assert.Fail($"{directory.Path} has failed: {cause}");

    private DirectoryLosses Start(LogDirectory? home, ILogFileSystem? files = null)
    {
        var losses = new DirectoryLosses(files ?? _files, [_directory], Fail, NullLogger.Instance);
        _recorded = losses.Identify(_recorded, [(Orders, 0, home)], hasFailedDirectory: false);
        return losses;
    }
}
