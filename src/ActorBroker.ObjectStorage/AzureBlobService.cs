using ActorBroker.Core.Configs;
using Azure;
using Azure.Core.Pipeline;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Models;

namespace ActorBroker.ObjectStorage;

/// <summary>One Azure storage account. Its containers are the buckets, and objects are block blobs.</summary>
internal sealed class AzureBlobService(BlobServiceClient client) : IBucketService
{
    /// <exception cref="IOException">The connection string is not set, or is malformed.</exception>
    public static IBucketService Create(BrokerSettings settings, HttpClient http)
    {
        var setting = BrokerConfigs.ObjectStorageAzureConnectionString;
        if (setting.Of(settings) is not { Length: > 0 } connectionString)
            throw new IOException($"{setting} is not set in the broker configuration");
        // The SDK defaults to the newest API version, which emulators and some regions don't support yet.
        var options = new BlobClientOptions(BlobClientOptions.ServiceVersion.V2025_01_05)
        {
            Transport = new HttpClientTransport(http),
            Retry = { MaxRetries = 0, NetworkTimeout = Timeout.InfiniteTimeSpan },
            Diagnostics = { IsLoggingEnabled = false, IsDistributedTracingEnabled = false },
        };
        try
        {
            return new AzureBlobService(new(connectionString, options));
        }
        catch (Exception e) when (e is FormatException or ArgumentException) // The message may quote the connection string.
        {
            throw new IOException($"{setting} is not a valid connection string");
        }
    }

    public Task PutAsync(string bucket, string key, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        BlobOf(bucket, key).UploadAsync(BinaryData.FromBytes(content), overwrite: true, cancellation);

    public async Task<byte[]?> GetAsync(string bucket, string key, CancellationToken cancellation)
    {
        try
        {
            var response = await BlobOf(bucket, key).DownloadContentAsync(cancellation).ConfigureAwait(false);
            return response.Value.Content.ToArray();
        }
        catch (RequestFailedException e) when (e.ErrorCode == BlobErrorCode.BlobNotFound)
        {
            return null;
        }
    }

    public async Task<List<string>> ListAsync(string bucket, string prefix, CancellationToken cancellation)
    {
        var options = new GetBlobsByHierarchyOptions { Prefix = prefix, Delimiter = "/" };
        var entries = client.GetBlobContainerClient(bucket).GetBlobsByHierarchyAsync(options, cancellation);
        List<string> keys = [];
        await foreach (var entry in entries.ConfigureAwait(false))
            if (entry.IsBlob) keys.Add(entry.Blob.Name);
        return keys;
    }

    public async Task DeleteAsync(string bucket, string key, CancellationToken cancellation)
    {
        try
        {
            await BlobOf(bucket, key).DeleteAsync(cancellationToken: cancellation).ConfigureAwait(false);
        }
        catch (RequestFailedException e) when (e.ErrorCode == BlobErrorCode.BlobNotFound)
        {
            // DeleteIfExists would also hide a missing container.
        }
    }

    public (int Status, string? Code)? ResponseOf(Exception failure) =>
        failure is RequestFailedException { Status: not 0 } response ? (response.Status, response.ErrorCode) : null;

    private BlobClient BlobOf(string bucket, string key) => client.GetBlobContainerClient(bucket).GetBlobClient(key);
}
