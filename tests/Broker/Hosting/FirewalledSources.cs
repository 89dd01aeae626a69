using ActorBroker.Core.Metadata;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Replicas.Fetching;

namespace ActorBroker.Tests.Broker.Hosting;

/// <summary>A broker's connections to leaders, behind a firewall that a test controls.</summary>
internal sealed class FirewalledSources(IFetchSources sources, Func<BrokerEndpoint, bool> isBlocked) : IFetchSources
{
    public IFetchSource Open(BrokerEndpoint broker) => new Source(sources.Open(broker), () => isBlocked(broker));

    private sealed class Source(IFetchSource source, Func<bool> isBlocked) : IFetchSource
    {
        public Task<Fetched> FetchAsync(FetchRequest request) =>
            isBlocked() ? Task.FromException<Fetched>(new IOException("Blocked by the test")) : source.FetchAsync(request);

        public void Dispose() => source.Dispose();
    }
}
