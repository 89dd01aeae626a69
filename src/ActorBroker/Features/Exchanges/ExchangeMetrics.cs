using System.Diagnostics.Metrics;
using ActorBroker.Metadata;
using ActorBroker.Replicas;

namespace ActorBroker.Exchanges;

/// <summary>Metrics of the exchanges whose partitions this broker leads.</summary>
internal static class ExchangeMetrics
{
    public static void AddTo(Meter meter, MetadataCache metadata, ExchangeCounts exchanges)
    {
        Of("actorbroker_exchange_routed_total", "Records that the exchange has sent to topics and queues, counted for each", counts =>
            counts.Routed);
        Of("actorbroker_exchange_unrouted_total", "Records that match no binding of the exchange", counts => counts.Unrouted);
        Of("actorbroker_exchange_refused_total", "Records that a bound topic or actor does not accept", counts => counts.Refused);

        void Of(string name, string description, Func<ExchangeCounts.OfExchange, long> value) => meter.CreateObservableCounter(
            name, () => exchanges.All.Select(
                exchange => new Measurement<long>(value(exchange.Value), PartitionMetrics.TagOf(metadata.Current, exchange.Key))),
            description: description);
    }
}
