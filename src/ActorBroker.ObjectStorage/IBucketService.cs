namespace ActorBroker.ObjectStorage;

/// <summary>Adapts a vendor's SDK for <see cref="BucketStore"/>. Keys are relative to the bucket, and the operations have the semantics of
/// <see cref="IObjectStore"/>. A missing bucket is an error, unlike a missing object.</summary>
internal interface IBucketService
{
    Task PutAsync(string bucket, string key, ReadOnlyMemory<byte> content, CancellationToken cancellation);

    Task<byte[]?> GetAsync(string bucket, string key, CancellationToken cancellation);

    Task<List<string>> ListAsync(string bucket, string prefix, CancellationToken cancellation);

    Task DeleteAsync(string bucket, string key, CancellationToken cancellation);

    /// <returns>The HTTP status and the service's error code, or null if the exception is not an error response.</returns>
    (int Status, string? Code)? ResponseOf(Exception failure);
}
