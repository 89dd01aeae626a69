using ActorBroker.Core.Configs;

namespace ActorBroker.ObjectStorage;

/// <summary>A broker's connections to S3 and Azure Blob Storage, implemented by the ActorBroker.ObjectStorage package.
/// Thread-safe.</summary>
internal interface IBuckets : IDisposable
{
    /// <summary>Returns a store whose keys are relative to the URL, which the caller must have checked against the operator's allowlist.
    /// The first call for a service loads its SDK, so don't call it from an actor.</summary>
    /// <exception cref="IOException">The credentials for the service are missing or malformed.</exception>
    IObjectStore Open(BucketUrl url);
}

/// <param name="time">The clock for timeouts.</param>
internal delegate IBuckets CreateBuckets(BrokerSettings settings, TimeProvider time);
