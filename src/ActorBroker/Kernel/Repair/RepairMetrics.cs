using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using ActorBroker.Logs;

namespace ActorBroker.Repair;

/// <summary>Counts the work of this broker's scrubbers and repairs. Thread-safe.</summary>
internal sealed class RepairMetrics
{
    private readonly ConcurrentDictionary<string, int> _dueLogs = new(StringComparer.Ordinal);
    private long _scrubbedBytes;
    private long _repairedSegments;
    private long _copiedBytes;

    public long RepairedSegments => Volatile.Read(ref _repairedSegments);

    /// <summary>The bytes that repairs have taken from other replicas.</summary>
    public long CopiedBytes => Volatile.Read(ref _copiedBytes);

    public void Scrubbed(long bytes) => Interlocked.Add(ref _scrubbedBytes, bytes);

    public void SetDue(string directory, int logs) => _dueLogs[Path.GetFullPath(directory)] = logs;

    public void Repaired(long copiedBytes)
    {
        Interlocked.Add(ref _copiedBytes, copiedBytes);
        Interlocked.Increment(ref _repairedSegments);
    }

    public void AddTo(Meter meter)
    {
        meter.CreateObservableCounter(
            "actorbroker_scrubbed_bytes_total", () => Volatile.Read(ref _scrubbedBytes),
            description: "Bytes verified by the scrubber");
        meter.CreateObservableGauge(
            "actorbroker_scrub_due_logs",
            () => _dueLogs.Select(each => new Measurement<int>(each.Value, DiskMetrics.Directory(each.Key))),
            description: "Logs in this data directory that were not verified within log.scrub.interval.ms");
        meter.CreateObservableCounter(
            "actorbroker_repaired_segments_total", () => RepairedSegments, description: "Corrupt segments rewritten by this broker");
        meter.CreateObservableCounter(
            "actorbroker_repair_copied_bytes_total", () => CopiedBytes, description: "Bytes copied from other replicas during repairs");
    }
}
