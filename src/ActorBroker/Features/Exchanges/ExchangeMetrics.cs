using System.Diagnostics.Metrics;
using ActorBroker.Metadata;
using ActorBroker.Replicas;

namespace ActorBroker.Exchanges;

/// <summary>Metrics of the exchanges whose partitions this broker leads.</summary>
internal static class ExchangeMetrics
{
    public static void AddTo(Meter meter, MetadataCache metadata, ExchangeCounts exchanges)
    {
        Of("actorbroker_exchange_routed_total", "Records routed by the exchange, counted once per destination topic or queue", counts =>
            counts.Routed);
        Of("actorbroker_exchange_unrouted_total", "Records that did not match any of the exchange's bindings", counts => counts.Unrouted);
        Of("actorbroker_exchange_rejected_total", "Records rejected by a bound destination", counts => counts.Refused);

        void Of(string name, string description, Func<ExchangeCounts.OfExchange, long> value) => meter.CreateObservableCounter(
            name, () => exchanges.All.Select(
                exchange => new Measurement<long>(value(exchange.Value), PartitionMetrics.TagOf(metadata.Current, exchange.Key))),
            description: description);
    }
}
