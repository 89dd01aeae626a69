using System.Diagnostics.Metrics;
using ActorBroker.Logs;
using ActorBroker.Scheduling;

namespace ActorBroker.Replicas;

/// <summary>Metrics of the queues in this broker.</summary>
internal static class QueueMetrics
{
    public static void AddTo(Meter meter, LocalReplicas replicas, DiskQueues disks, WaitingRecords delayed)
    {
        meter.CreateObservableGauge(
            "kafka_network_requestchannel_requestqueuesize",
            () => replicas.All.Sum(static replica => (long)replica.MailboxSize + replica.Waiting.Deferred),
            description: "Requests that wait because their replica is busy");
        meter.CreateObservableGauge(
            "kafka_server_delayedoperationpurgatory_purgatorysize",
            () => new Measurement<long>[]
            {
                new(replicas.All.Sum(static replica => (long)replica.Waiting.Produces), Operation("Produce")),
                new(replicas.All.Sum(static replica => (long)replica.Waiting.Fetches), Operation("Fetch")),
            },
            description: "Requests that wait for followers (Produce), and connections that wait for records (Fetch), at each partition");
        meter.CreateObservableGauge(
            "actorbroker_disk_queue_size",
            () => disks.All.Select(each => new Measurement<int>(each.Queue.WaitingCount, DiskMetrics.Directory(each.Directory))),
            description: "Work that waits for a thread of this data directory, such as flushes and reads from the disk");
        meter.CreateObservableGauge(
            "actorbroker_delayed_records", () => delayed.Count, description: "Records that wait on this broker until they are due");
    }

    private static KeyValuePair<string, object?> Operation(string name) => new("delayedOperation", name);
}
