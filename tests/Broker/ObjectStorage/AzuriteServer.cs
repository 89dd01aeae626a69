using System.Diagnostics;
using ActorBroker.Core.Configs;
using Azure.Storage.Blobs;

namespace ActorBroker.Tests.Broker.ObjectStorage;

/// <summary>Azurite, Microsoft's emulator of Azure Blob Storage.</summary>
public sealed class AzuriteServer : BucketServer
{
    private const string Account = "tester";
    private const string AccountKey = "YXp1cml0ZS1zZWNyZXQ=";

    private readonly int _port = Ports.Free(3);

    internal override string Scheme => BucketUrl.Azure;

    internal override Dictionary<string, string?> Configs => new() { ["object.storage.azure.connection.string"] = ConnectionString };

    protected override string Program => InstalledPath("azurite", "node_modules", "azurite", "dist", "src", "azurite.js");

    private string ConnectionString => $"AccountName={Account};AccountKey={AccountKey};BlobEndpoint=http://127.0.0.1:{_port}/{Account}";

    protected override ProcessStartInfo CommandLine()
    {
        // Stores don't retry, so the server must not close an idle connection just as a test reuses it. The blob-only entry point ignores
        // that flag, which is why the queue and table services run too.
        string[] arguments =
        [
            Program, "--blobPort", $"{_port}", "--queuePort", $"{_port + 1}", "--tablePort", $"{_port + 2}",
            "--blobKeepAliveTimeout", "600", "--inMemoryPersistence", "--silent", "--disableTelemetry",
        ];
        return new("node", arguments) { Environment = { ["AZURITE_ACCOUNTS"] = $"{Account}:{AccountKey}" } };
    }

    protected override Task CreateUnlessExistsAsync(string bucket)
    {
        var options = new BlobClientOptions(BlobClientOptions.ServiceVersion.V2025_01_05) { Retry = { MaxRetries = 0 } };
        return new BlobContainerClient(ConnectionString, bucket, options).CreateIfNotExistsAsync();
    }
}
