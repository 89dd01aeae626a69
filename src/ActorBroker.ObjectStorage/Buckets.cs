using ActorBroker.Core.Configs;

namespace ActorBroker.ObjectStorage;

/// <summary>Shares one SDK client per service among a broker's stores. This class names no SDK type, so an SDK is loaded only when its
/// service is first used.</summary>
internal sealed class Buckets(BrokerSettings settings, TimeProvider time) : IBuckets
{
    private readonly Lock _gate = new();
    private readonly HttpClient _http = BufferingHandler.CreateClient();

    /// <summary>The services that have been used, by URL scheme.</summary>
    private readonly Dictionary<string, IBucketService> _services = new(StringComparer.Ordinal);

    public static IBuckets Create(BrokerSettings settings, TimeProvider time) => new Buckets(settings, time);

    public IObjectStore Open(BucketUrl url)
    {
        lock (_gate)
        {
            if (!_services.TryGetValue(url.Scheme, out var service))
            {
                service = url.Scheme == BucketUrl.S3 ? S3Service.Create(settings, _http) : AzureBlobService.Create(settings, _http);
                _services.Add(url.Scheme, service);
            }
            return new BucketStore(service, url, BrokerConfigs.ObjectStorageTimeout.Of(settings), time);
        }
    }

    /// <summary>Closes all connections. The SDK clients have none of their own.</summary>
    public void Dispose() => _http.Dispose();
}
