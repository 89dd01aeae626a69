namespace ActorBroker.ObjectStorage;

/// <summary>Lets an <see cref="EmbeddedBroker"/> write to Amazon S3 and Azure Blob Storage.</summary>
public static class ObjectStorageExtensions
{
    /// <summary>
    /// Adds support for <c>s3://</c> and <c>az://</c> URLs. List the URLs that sinks may use in <c>sinks.files.allowed.urls</c>, and supply
    /// the credentials in the <c>object.storage</c> settings.
    /// </summary>
    /// <param name="options">The broker's options.</param>
    /// <returns>The same options, for chaining.</returns>
    public static EmbeddedBrokerOptions WithObjectStorage(this EmbeddedBrokerOptions options)
    {
        options.Buckets = Buckets.Create;
        return options;
    }
}
