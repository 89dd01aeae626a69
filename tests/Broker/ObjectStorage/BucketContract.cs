using System.Text;
using System.Text.Json;
using ActorBroker.ObjectStorage;
using ActorBroker.Tests.Broker.Acceptance;
using ActorBroker.Tests.Broker.Backups;
using ActorBroker.Tests.Broker.Sinks;

namespace ActorBroker.Tests.Broker.ObjectStorage;

[Trait("Category", "Process")]
public sealed class S3Tests(SeaweedServer server) : BucketContract(server), IClassFixture<SeaweedServer>;

[Trait("Category", "Process")]
public sealed class AzureBlobTests(AzuriteServer server) : BucketContract(server), IClassFixture<AzuriteServer>;

/// <summary>The contract of a store, and a sink, against a real server.</summary>
public abstract class BucketContract(BucketServer server) : ObjectStoreContract
{
    [SkippableFact]
    public async Task A_cluster_that_is_destroyed_under_load_is_restored_from_the_bucket()
    {
        var folder = $"{BucketServer.Bucket}/backups";
        Assert.Empty(await server.Open(folder).ListAsync("points/", default));
        var url = $"{server.Scheme}://{folder}";
        await new DisasterDrill(url, [("backup.allowed.urls", url), .. server.Configs.Select(each => (each.Key, each.Value!))]).RunAsync();
    }

    [SkippableFact]
    public async Task A_sink_waits_for_its_bucket_and_writes_each_record_once()
    {
        var files = server.Open("late/allowed/mine");
        var broker = new BucketSinkBroker();
        foreach (var (key, value) in server.Configs) broker.Configs[key] = value;
        broker.Configs["sinks.files.allowed.urls"] = $"{server.Scheme}://late/allowed";
        await broker.InitializeAsync();
        try
        {
            await broker.RunAsync($"sinks create s --topic t --format jsonl --linger-ms 0 --url {server.Scheme}://late/allowed/mine");
            await broker.Client.ProduceAsync("t", 0, TestBatch.At(0, "a"));
            await broker.UntilProblemAsync("the server responded with status 404");
            await server.CreateBucketAsync("late");
            await broker.UntilAtAsync(1);
            await broker.RestartAsync();
            await broker.Client.ProduceAsync("t", 0, TestBatch.At(0, "b"));
            await broker.UntilAtAsync(2);
            Assert.Equal(["a", "b"], await ValuesByFileAsync(files));

            await broker.RunAsync("sinks reset-offsets s --to-earliest --execute");
            await broker.UntilAtAsync(2);
            Assert.Equal(["a b"], await ValuesByFileAsync(files));
            Assert.Empty(Directory.GetFileSystemEntries(broker.Root));
        }
        finally
        {
            await broker.DisposeAsync();
        }
    }

    internal override IObjectStore OpenEmpty() => server.Open($"{BucketServer.Bucket}/{Guid.NewGuid():n}");

    private static async Task<List<string>> ValuesByFileAsync(IObjectStore store)
    {
        List<string> files = [];
        foreach (var key in await SortedKeysAsync(store, "s/date=1970-01-01/"))
        {
            var lines = Encoding.UTF8.GetString((await store.GetAsync(key, default))!).Split('\n', StringSplitOptions.RemoveEmptyEntries);
            files.Add(string.Join(' ', lines.Select(line => JsonElement.Parse(line).GetProperty("value").ToString())));
        }
        return files;
    }

    private sealed class BucketSinkBroker : SinkTest;
}
