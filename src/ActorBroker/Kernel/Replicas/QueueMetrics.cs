using System.Diagnostics.Metrics;

namespace ActorBroker.Replicas;

/// <summary>Metrics of the requests that wait at the replicas of this broker.</summary>
internal static class QueueMetrics
{
    public static void AddTo(Meter meter, LocalReplicas replicas)
    {
        meter.CreateObservableGauge(
            "kafka_network_requestchannel_requestqueuesize",
            () => replicas.All.Sum(static replica => (long)replica.MailboxSize + replica.Waiting.Deferred),
            description: "Requests queued because their replica is busy");
        meter.CreateObservableGauge(
            "kafka_server_delayedoperationpurgatory_purgatorysize",
            () => new Measurement<long>[]
            {
                new(replicas.All.Sum(static replica => (long)replica.Waiting.Produces), Operation("Produce")),
                new(replicas.All.Sum(static replica => (long)replica.Waiting.Fetches), Operation("Fetch")),
            },
            description: "Requests waiting for followers (Produce) and connections waiting for records (Fetch), counted per partition");
    }

    private static KeyValuePair<string, object?> Operation(string name) => new("delayedOperation", name);
}
