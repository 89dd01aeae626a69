using System.Diagnostics.Metrics;
using System.Numerics;
using System.Text.Json;
using ActorBroker.Diagnostics;
using ActorBroker.Metadata;
using ActorBroker.Replicas;

namespace ActorBroker.Kafka;

/// <summary>Metrics of the requests, records and connections of clients.</summary>
internal static class TrafficMetrics
{
    public static void AddTo(Meter meter, MetadataCache metadata, LocalReplicas replicas, IKafkaListeners listeners, RequestCounts requests)
    {
        OfPartition(
            "kafka_server_brokertopicmetrics_messagesin_total", "Records written by producers", traffic => traffic.RecordsIn);
        OfPartition("kafka_server_brokertopicmetrics_bytesin_total", "Bytes written by producers", traffic => traffic.BytesIn);
        OfPartition("kafka_server_brokertopicmetrics_bytesout_total", "Bytes read by consumers", traffic => traffic.BytesOut);
        OfPartition("actorbroker_records_out_total", "Records read by consumers, calculated from offsets", traffic => traffic.RecordsOut);
        OfPartition(
            "actorbroker_append_seconds_count", "Log writes. Each write includes all pending batches", traffic => traffic.Writes);
        OfPartition("actorbroker_append_seconds_sum",
            "Total time spent writing to the log, in seconds", traffic => traffic.WriteTime.TotalSeconds);
        meter.CreateObservableCounter(
            "kafka_network_requestmetrics_requests_total",
            () => requests.All.Select(api => new Measurement<long>(api.Durations.Count, Request(api))),
            description: "Completed requests, by API");
        meter.CreateObservableCounter(
            "kafka_network_requestmetrics_errors_total",
            () => requests.All.SelectMany(api => api.Errors, (api, error) => new Measurement<long>(
                error.Value, Request(api), new("error", JsonNamingPolicy.SnakeCaseUpper.ConvertName(error.Key.ToString())))),
            description: "Error responses, by the first error code in each response");
        DurationCounts.AddTo(
            meter, "actorbroker_request_seconds", "Requests", () => requests.All.Select(api => (Request(api), api.Durations)));
        meter.CreateObservableGauge(
            "kafka_server_socketservermetrics_connection_count",
            () => listeners.Connections.Select(
                each => new Measurement<int>(each.Count, new KeyValuePair<string, object?>("listener", each.Listener))),
            description: "Open connections, by listener");
        MessageCounts.AddTo(meter, listeners.Messages);

        void OfPartition<T>(string name, string description, Func<PartitionTraffic, T> value)
            where T : struct, INumber<T> => meter.CreateObservableCounter(
            name,
            () => replicas.All.Where(replica => value(replica.Traffic) > T.Zero).Select(
                replica => new Measurement<T>(value(replica.Traffic), PartitionMetrics.TagsOf(metadata.Current, replica.Partition))),
            description: description);
    }

    private static KeyValuePair<string, object?> Request(RequestCounts.OfApi api) => new("request", api.Key.ToString());
}
