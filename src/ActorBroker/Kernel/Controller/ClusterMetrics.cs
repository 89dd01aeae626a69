using System.Diagnostics.Metrics;
using System.Globalization;
using ActorBroker.Core.Metadata;
using ActorBroker.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Controller;

/// <summary>Metrics of the whole cluster. Only the controller's broker reports them, except for the controller's id and the clock
/// skew, which each broker reports for itself.</summary>
internal static class ClusterMetrics
{
    public static void AddTo(Meter meter, MetadataCache metadata, BrokerId self)
    {
        meter.CreateObservableGauge(
            "kafka_brokers",
            () => OfController(() => [new Measurement<int>(metadata.Current.ServingBrokers.Count())]),
            description: "Number of brokers serving clients");
        meter.CreateObservableGauge(
            "kafka_broker_info",
            () => OfController(() => metadata.Current.ServingBrokers.Select(broker => new Measurement<int>(
                1, new("id", broker.Id.ToString()), new("address", AddressOf(broker.Endpoints[0]))))),
            description: "The address of each broker");
        meter.CreateObservableGauge(
            "kafka_topic_partitions",
            () => OfController(() => metadata.Current.Topics.Values.Select(topic => new Measurement<int>(
                topic.Partitions.Length, new KeyValuePair<string, object?>("topic", metadata.Current.DisplayNameOf(topic.Name))))),
            description: "Number of partitions in each topic");
        meter.CreateObservableGauge(
            "kafka_controller_kafkacontroller_offlinepartitionscount",
            () => OfController(
                () => [new Measurement<int>(metadata.Current.Topics.Values.Sum(topic => topic.Partitions.Count(p => p.Leader.IsNone)))]),
            description: "Number of partitions without a leader");
        meter.CreateObservableGauge(
            "kafka_controller_kafkacontroller_activecontrollercount",
            () => metadata.Controller == self ? 1 : 0,
            description: "1 if this broker runs the controller");
        meter.CreateObservableGauge(
            "actorbroker_controller_id",
            () => metadata.Controller.Value,
            description: "ID of the broker running the controller, or -1 if this broker can't reach a controller");
        meter.CreateObservableGauge(
            "actorbroker_clock_skew_seconds",
            () => metadata.Clock.Skew?.TotalSeconds ?? 0,
            description: "Seconds by which this broker's clock is ahead of the median of all brokers; negative if it is behind");
        meter.CreateObservableCounter(
            "kafka_controller_kafkacontroller_newactivecontrollerscount",
            () => metadata.ControllerChanges,
            description: "Number of controller changes observed by this broker");

        IEnumerable<Measurement<int>> OfController(Func<IEnumerable<Measurement<int>>> values) =>
            metadata.Controller == self ? values() : [];
    }

    private static string AddressOf(BrokerEndpoint endpoint) =>
        string.Create(CultureInfo.InvariantCulture, $"{endpoint.Host}:{endpoint.Port}");
}
