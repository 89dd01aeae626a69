using System.Diagnostics.Metrics;
using ActorBroker.Core.Replicas;
using ActorBroker.Diagnostics;
using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using ActorBroker.Metadata;
using ActorBroker.Replicas;

namespace ActorBroker.Logs;

/// <summary>Metrics of this broker's data directories and of all replicas in them.</summary>
internal static class DiskMetrics
{
    public static void AddTo(Meter meter, MetadataCache metadata, DataDirectories directories, DiskQueues disks, LocalReplicas replicas)
    {
        AddOfLogs("kafka_log_log_size", "Size in bytes of each replica on this broker, excluding indexes", log => log.SizeBytes);
        AddOfLogs("kafka_log_log_numlogsegments", "Number of segments in each replica on this broker", log => log.SegmentCount);
        AddSpace("actorbroker_disk_size_bytes", "Size of the disk that holds this data directory", space => space.TotalBytes);
        AddSpace("actorbroker_disk_free_bytes", "Free space on the disk that holds this data directory", space => space.UsableBytes);
        DurationCounts.AddTo(
            meter, "actorbroker_flush_seconds", "Flushes",
            () => disks.All.Select(each => (Directory(each.Directory), each.Queue.FlushDurations)));
        meter.CreateObservableGauge(
            "actorbroker_disk_queue_size",
            () => disks.All.Select(each => new Measurement<int>(each.Queue.WaitingCount, Directory(each.Directory))),
            description: "Operations, such as flushes and disk reads, waiting for one of this data directory's I/O threads");
        meter.CreateObservableGauge(
            "actorbroker_disk_stalled",
            () => disks.All.Select(each => new Measurement<int>(each.Queue.State == DiskState.Stalled ? 1 : 0, Directory(each.Directory))),
            description: "1 if writes or flushes in this data directory keep exceeding log.stall.threshold.ms");
        meter.CreateObservableGauge(
            "kafka_log_logmanager_offlinelogdirectorycount", () => directories.FailedCount,
            description: "Data directories that have failed");
        meter.CreateObservableGauge(
            "kafka_server_replicamanager_offlinereplicacount",
            () => replicas.All.Count(replica => replica.IsOffline),
            description: "Replicas on this broker whose storage has failed");
        meter.CreateObservableCounter(
            "actorbroker_lost_records_total",
            () => replicas.LostRecords,
            description: "Records that replicas on this broker lost to truncation after unclean elections");

        void AddOfLogs(string name, string description, Func<PartitionLog, long> value) => meter.CreateObservableGauge(
            name,
            () => directories.Logs().Select(each => new Measurement<long>(
                value(each.Log), [.. PartitionMetrics.TagsOf(metadata.Current, each.Log.Partition), Directory(each.Directory)])),
            description: description);

        void AddSpace(string name, string description, Func<DiskSpace, long> bytes) => meter.CreateObservableGauge(
            name,
            () => directories.Spaces().Where(each => bytes(each.Space) >= 0).Select(each => new Measurement<long>(
                bytes(each.Space), Directory(each.Directory))),
            description: description);
    }

    public static KeyValuePair<string, object?> Directory(string path) => new("directory", path);
}
