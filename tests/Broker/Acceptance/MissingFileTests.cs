using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Broker.Acceptance;

/// <summary>Files of a partition are deleted or have no permissions. Other partitions are served.</summary>
public sealed class MissingFileTests : AcceptanceTest
{
    private bool _isDenied;

    public MissingFileTests() : base(onDisk: true)
    {
        Files = new FaultyFileSystem(PhysicalFileSystem.Instance)
        {
            Fault = path => _isDenied && path.Contains(Paths.Native("/idle-0"), StringComparison.Ordinal)
                ? new UnauthorizedAccessException($"Access to the path '{path}' is denied.")
                : null,
        };
        Configs["log.retention.check.interval.ms"] = "50";
    }

    [Theory]
    [InlineData("0*frames", true)]
    [InlineData("0*", false)]
    [InlineData("", false)]
    public async Task Deleted_files_affect_only_their_partition(string removed, bool isOnline)
    {
        await FillAsync();
        var folder = Path.Combine(Folder, "idle-0");
        if (removed.Length == 0) await UntilAsync(() => TryDelete(folder));
        else foreach (var file in Directory.GetFiles(folder, removed)) File.Delete(file);
        await Client.AlterAsync("idle", "retention.ms", "1");
        await UntilAsync(async () => // Waits until retention has tried to delete the segments.
            await Client.TryOffsetAsync("idle", 0, ListOffsetsRequest.EarliestTimestamp) is var start
            && (start.Offset.Value == 5 || (!isOnline && start.ErrorCode == ErrorCode.KafkaStorageError)));

        Assert.Equal(5, await Client.ProduceAsync("busy", 0, "next"));
        if (isOnline) Assert.Equal(5, await Client.ProduceAsync("idle", 0, "next"));
        Assert.Equal(ErrorCode.None, await Client.DeleteTopicAsync("idle"));
        await Client.CreateAsync("idle", 1);
        Assert.Equal(0, await Client.ProduceAsync("idle", 0, "first"));
    }

    [Fact]
    public async Task A_partition_without_permissions_is_offline_and_the_others_are_served()
    {
        await FillAsync();
        _isDenied = true;
        await UntilAsync(async () => await Client.ErrorOfProduceAsync("idle", 0, TestBatch.Of("more")) == ErrorCode.KafkaStorageError);
        Assert.Equal(5, await Client.ProduceAsync("busy", 0, "next"));
        await RestartAsync();
        Assert.Equal(ErrorCode.KafkaStorageError, await Client.ErrorOfProduceAsync("idle", 0, TestBatch.Of("more")));
        Assert.Equal(6, await Client.ProduceAsync("busy", 0, "next"));
        _isDenied = false;
        await RestartAsync();
        Assert.Equal(5, (await Client.ReadAsync("idle", 0)).Count);
    }

    /// <summary>Deletes the folder. Returns false while the broker creates files in it, for example after it has closed a
    /// segment.</summary>
    private static bool TryDelete(string folder)
    {
        try
        {
            Directory.Delete(folder, recursive: true);
            return true;
        }
        catch (IOException)
        {
            return !Directory.Exists(folder);
        }
    }

    /// <summary>Cleaners of /tmp delete files that were not read for days, such as these.</summary>
    [Theory]
    [InlineData("meta.properties")]
    [InlineData("superblock.*")]
    [InlineData("meta.properties", "superblock.*")]
    public async Task Without_the_files_that_identify_it_the_broker_starts_in_its_cluster(params string[] patterns)
    {
        await FillAsync();
        var cluster = (await Client.AskAsync(new DescribeClusterRequest())).ClusterId;
        await StopAsync();
        foreach (var file in patterns.SelectMany(pattern => Directory.GetFiles(Folder, pattern, SearchOption.AllDirectories)))
            File.Delete(file);
        for (var round = 0; round < 2; round++)
        {
            await RestartAsync();
            Assert.Equal(cluster, (await Client.AskAsync(new DescribeClusterRequest())).ClusterId);
            Assert.Equal(5, (await Client.ReadAsync("busy", 0)).Count);
        }
    }

    [Fact]
    public async Task Without_the_controllers_journal_the_start_fails_and_the_partitions_stay_unchanged()
    {
        await FillAsync();
        await StopAsync();
        foreach (var file in Directory.GetFiles(Path.Combine(Folder, "__cluster_metadata"), "*", SearchOption.AllDirectories))
            File.Delete(file);
        for (var attempt = 0; attempt < 2; attempt++)
            Assert.Contains("restore __cluster_metadata", (await Assert.ThrowsAsync<LogStorageException>(() => RestartAsync())).Message);
        Assert.True(Directory.Exists(Path.Combine(Folder, "busy-0")));
    }

    private async Task FillAsync()
    {
        foreach (var topic in new[] { "idle", "busy" })
        {
            await Client.CreateAsync(topic, 1, ("segment.bytes", "1000"));
            for (var i = 0; i < 5; i++) await Client.ProduceAsync(topic, 0, new string('x', 700));
        }
    }
}
