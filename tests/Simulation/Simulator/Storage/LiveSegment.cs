using System.Globalization;
using ActorBroker.Protocol;
using ActorBroker.Tests.Simulation.Simulator.Brokers;

namespace ActorBroker.Tests.Simulation.Simulator.Storage;

/// <summary>A segment that belongs to a replica's log.</summary>
/// <param name="Defect">Describes bytes that are unreadable or not a batch, or is null.</param>
internal sealed record LiveSegment(string Path, List<RawBatch> Batches, string? Defect)
{
    /// <summary>Reads a replica's segments. It skips those that a compaction or a repair has replaced with a higher serial number, because
    /// on Windows they may keep their names until they are deleted.</summary>
    public static List<LiveSegment> AllOf(SimulatedBroker broker, TopicPartition partition)
    {
        List<LiveSegment> segments = [];
        foreach (var path in broker.SegmentsOf(partition).OrderBy(path => BaseOf(path).Value).ThenByDescending(SerialOf))
            if (segments is not [.., var previous] || !previous.Replaces(path)) segments.Add(Read(broker.Disk, path));
        return segments;
    }

    /// <exception cref="InvalidDataException">A segment is corrupt.</exception>
    public static IEnumerable<RawBatch> BatchesOf(SimulatedBroker broker, TopicPartition partition) => AllOf(broker, partition)
        .SelectMany(segment => segment.Defect is { } defect ? throw new InvalidDataException(defect) : segment.Batches);

    private static string[] PartsOf(string path) => System.IO.Path.GetFileName(path).Split('.');

    private static Offset BaseOf(string path) => new(long.Parse(PartsOf(path)[0], CultureInfo.InvariantCulture));

    private static int SerialOf(string path) => PartsOf(path) is [_, var serial, _] ? int.Parse(serial, CultureInfo.InvariantCulture) : 0;

    private static LiveSegment Read(FaultyFileSystem disk, string path)
    {
        var bytes = disk.ReadAll(path);
        var batches = RawBatch.AllIn(bytes);
        var end = batches.Aggregate(0, (position, batch) => batch.Position == position ? batch.End : position);
        var defect = disk.UnreadableRangeOf(path) is not null ? $"{path} is unreadable"
            : end < bytes.Length ? FormattableString.Invariant($"{path} is corrupt at position {end}")
            : null;
        return new(path, batches, defect);
    }

    private bool Replaces(string other) => SerialOf(Path) > SerialOf(other)
        && (BaseOf(other) == BaseOf(Path) || BaseOf(other) < Batches.LastOrDefault()?.Header.NextOffset);
}
