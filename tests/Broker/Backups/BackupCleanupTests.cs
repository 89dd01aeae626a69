using ActorBroker.Backups;
using ActorBroker.Core.Backups;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Journal.Files;
using ActorBroker.ObjectStorage;

namespace ActorBroker.Tests.Broker.Backups;

/// <summary>The cleanup of a coordinator that resumes after a pause, during which its successor has expired objects.</summary>
[Trait("Category", "Slow")]
public sealed class BackupCleanupTests : BackupTest
{
    private readonly BackupChains _chains = new(latest: null);
    private MetadataImage _image = MetadataImage.Empty;

    private string[] Segments => SegmentsOf(_image.Topic("t")!.Id.Value);

    [Fact]
    public async Task A_replaced_coordinator_does_not_delete_the_segments_of_points_that_it_has_not_seen()
    {
        var (store, latest) = await CreateBackupAsync();
        var expired = new PointName(latest.Name.Round - 1, latest.Name.TimeMs - 1);
        var withoutTheTopic = latest with { Logs = [] };

        await AssertCleanupStopsAsync(store, [expired, latest.Name], withoutTheTopic);

        Assert.Single(Segments);
    }

    [Fact]
    public async Task A_replaced_coordinator_does_not_report_an_expired_segment_as_lost()
    {
        var (store, latest) = await CreateBackupAsync();
        File.Delete(Assert.Single(Segments));

        await AssertCleanupStopsAsync(store, [latest.Name], latest);
    }

    private async Task<(BackupStore Store, RecoveryPoint Latest)> CreateBackupAsync()
    {
        await Source.Client.ProduceAsync("t", 0, "a");
        await BackUpAsync();
        _image = Source.Image;
        await Source.DisposeAsync();
        var directory = new StoreDirectory(PhysicalFileSystem.Instance, Root.Path, "backup.allowed.urls");
        var objects = new DirectoryStore(directory, writerId: 1, Target.Broker.System.Dispatchers.DefaultGlobalDispatcher);
        var store = new BackupStore(BackupUrl.Parse(Url)!, objects, "prod/");
        var points = await store.ListPointsAsync(CancellationToken.None);
        return (store, await store.GetPointAsync(points[^1], CancellationToken.None));
    }

    private async Task AssertCleanupStopsAsync(BackupStore store, List<PointName> points, RecoveryPoint latest)
    {
        var replaced = new IOException("Another broker coordinates the backup.");
        var backup = new BackupImage(default, "b", Url, IntervalMs: 100, RetentionMs: 3_600_000, BytesPerSecond: 0);
        var cleanup = new BackupCleanup(backup, store, _chains, latest.Name.TimeMs, () => throw replaced, CancellationToken.None);

        var failure = await Assert.ThrowsAsync<IOException>(() => cleanup.RunAsync(points, latest, _image, _image));

        Assert.Same(replaced, failure);
        Assert.Empty(_chains.Losses);
    }
}
