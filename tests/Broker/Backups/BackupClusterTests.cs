using ActorBroker.Tests.Broker.Hosting;

namespace ActorBroker.Tests.Broker.Backups;

/// <summary><c>BucketContract</c> runs the same drill against S3 and Azure Blob Storage.</summary>
[Trait("Category", "Slow")]
public sealed class BackupClusterTests
{
    [Fact]
    public async Task A_cluster_that_is_destroyed_under_load_is_restored_from_a_directory()
    {
        using var folder = new TempFolder();
        var url = new Uri(folder.Path).AbsoluteUri;
        await new DisasterDrill(url, [("backup.allowed.urls", url)]).RunAsync();
    }
}
