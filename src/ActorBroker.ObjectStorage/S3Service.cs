using System.Runtime.InteropServices;
using ActorBroker.Core.Configs;
using Amazon;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;

namespace ActorBroker.ObjectStorage;

/// <summary>Amazon S3, or a store with the same API.</summary>
internal sealed class S3Service(AmazonS3Client client) : IBucketService
{
    /// <exception cref="IOException">The credentials are not set.</exception>
    public static IBucketService Create(BrokerSettings settings, HttpClient http)
    {
        var credentials = new BasicAWSCredentials(
            Required(BrokerConfigs.ObjectStorageS3AccessKeyId, settings),
            Required(BrokerConfigs.ObjectStorageS3SecretAccessKey, settings));
        var config = new AmazonS3Config
        {
            HttpClientFactory = new SharedClient(http),
            ForcePathStyle = BrokerConfigs.ObjectStorageS3PathStyleAccess.Of(settings),
            IgnoreConfiguredEndpointUrls = true,
            MaxErrorRetry = 0,
            // Many S3-compatible stores reject the SDK's default checksums. The signature still covers a hash of the content.
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        };
        var region = BrokerConfigs.ObjectStorageS3Region.Of(settings);
        if (BrokerConfigs.ObjectStorageS3Endpoint.Of(settings)?.Trim() is { Length: > 0 } endpoint)
        {
            config.ServiceURL = endpoint;
            config.AuthenticationRegion = region;
        }
        else config.RegionEndpoint = RegionEndpoint.GetBySystemName(region);
        return new S3Service(new(credentials, config));
    }

    public async Task PutAsync(string bucket, string key, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        var bytes = MemoryMarshal.TryGetArray(content, out var segment) ? segment : content.ToArray();
        using var stream = new MemoryStream(bytes.Array ?? [], bytes.Offset, bytes.Count, writable: false);
        // Not all S3-compatible stores decode chunked signatures.
        var request = new PutObjectRequest { BucketName = bucket, Key = key, InputStream = stream, UseChunkEncoding = false };
        await client.PutObjectAsync(request, cancellation).ConfigureAwait(false);
    }

    public async Task<byte[]?> GetAsync(string bucket, string key, CancellationToken cancellation)
    {
        try
        {
            using var response = await client.GetObjectAsync(bucket, key, cancellation).ConfigureAwait(false);
            using var content = new MemoryStream();
            await response.ResponseStream.CopyToAsync(content, cancellation).ConfigureAwait(false);
            return content.ToArray();
        }
        catch (AmazonS3Exception e) when (e.ErrorCode == "NoSuchKey")
        {
            return null;
        }
    }

    public async Task<List<string>> ListAsync(string bucket, string prefix, CancellationToken cancellation)
    {
        var request = new ListObjectsV2Request { BucketName = bucket, Prefix = prefix, Delimiter = "/" };
        List<string> keys = [];
        await foreach (var entry in client.Paginators.ListObjectsV2(request).S3Objects.WithCancellation(cancellation).ConfigureAwait(false))
            keys.Add(entry.Key);
        return keys;
    }

    public Task DeleteAsync(string bucket, string key, CancellationToken cancellation) =>
        client.DeleteObjectAsync(bucket, key, cancellation);

    public (int Status, string? Code)? ResponseOf(Exception failure) =>
        failure is AmazonServiceException { StatusCode: not 0 } response ? ((int)response.StatusCode, response.ErrorCode) : null;

    private static string Required(BrokerKey<string?> key, BrokerSettings settings) =>
        key.Of(settings) is { Length: > 0 } value ? value : throw new IOException($"{key} is not set in the broker configuration");

    private sealed class SharedClient(HttpClient http) : HttpClientFactory
    {
        public override HttpClient CreateHttpClient(IClientConfig clientConfig) => http;

        public override bool UseSDKHttpClientCaching(IClientConfig clientConfig) => false;

        public override bool DisposeHttpClientsAfterUse(IClientConfig clientConfig) => false;
    }
}
