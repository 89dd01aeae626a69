using System.Diagnostics;
using ActorBroker.Core.Configs;
using Amazon.S3;

namespace ActorBroker.Tests.Broker.ObjectStorage;

/// <summary>SeaweedFS, which serves the S3 API and verifies signatures.</summary>
public sealed class SeaweedServer : BucketServer
{
    private const string AccessKeyId = "tester";
    private const string SecretAccessKey = "seaweed-secret";

    private static readonly string[] PortFlags =
        ["s3.port", "s3.port.grpc", "master.port", "master.port.grpc", "volume.port", "volume.port.grpc", "filer.port", "filer.port.grpc"];

    private readonly int _port = Ports.Free(PortFlags.Length);

    internal override string Scheme => BucketUrl.S3;

    internal override Dictionary<string, string?> Configs => new()
    {
        ["object.storage.s3.endpoint"] = Endpoint,
        ["object.storage.s3.path.style.access"] = "true",
        ["object.storage.s3.access.key.id"] = AccessKeyId,
        ["object.storage.s3.secret.access.key"] = SecretAccessKey,
    };

    protected override string Program => InstalledPath("seaweedfs", "bin", "weed");

    private string Endpoint => $"http://127.0.0.1:{_port}";

    public override async Task DisposeAsync()
    {
        await base.DisposeAsync();
        if (!File.Exists(Program)) return;
        // SeaweedFS leaves Unix sockets behind, in a directory that can't be configured.
        foreach (var port in Enumerable.Range(_port, PortFlags.Length))
            Array.ForEach(Directory.GetFiles("/tmp", $"seaweedfs-*-{port}.sock"), File.Delete);
    }

    protected override ProcessStartInfo CommandLine()
    {
        string[] arguments =
        [
            "-logtostderr", "server", $"-dir={Folder.FullName}", "-ip=127.0.0.1", "-s3", "-s3.port.iceberg=0", "-master.peers=none",
            "-master.volumeSizeLimitMB=64", "-volume.max=100", "-volume.minFreeSpace=0", "-s3.idleTimeout=600",
            .. PortFlags.Select((flag, index) => $"-{flag}={_port + index}"),
        ];
        return new(Program, arguments)
        {
            Environment = { ["AWS_ACCESS_KEY_ID"] = AccessKeyId, ["AWS_SECRET_ACCESS_KEY"] = SecretAccessKey },
        };
    }

    protected override async Task CreateUnlessExistsAsync(string bucket)
    {
        var config = new AmazonS3Config { ServiceURL = Endpoint, ForcePathStyle = true, MaxErrorRetry = 0 };
        using var client = new AmazonS3Client(AccessKeyId, SecretAccessKey, config);
        var existing = await client.ListBucketsAsync();
        if (existing.Buckets?.Exists(each => each.BucketName == bucket) != true) await client.PutBucketAsync(bucket);
    }
}
