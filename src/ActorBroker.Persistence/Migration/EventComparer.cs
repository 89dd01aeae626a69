using Akka.Persistence;

namespace ActorBroker.Persistence.Migration;

/// <summary>Describes how the target's events and snapshots differ from the source's. Each method returns null if they match.</summary>
internal sealed class EventComparer(
    Func<object, object, bool> areEventsEqual, Func<object, object, bool> areSnapshotsEqual, MigrationOptions options)
{
    /// <summary>Some databases round the timestamp of a snapshot.</summary>
    private static readonly TimeSpan SnapshotPrecision = TimeSpan.FromMilliseconds(10);

    public static bool IsNewer(SelectedSnapshot snapshot, SelectedSnapshot other) =>
        snapshot.Metadata.Timestamp - other.Metadata.Timestamp > SnapshotPrecision;

    private static bool HasSameMetadata(SelectedSnapshot source, SelectedSnapshot target) =>
        source.Metadata.SequenceNr == target.Metadata.SequenceNr && !IsNewer(source, target) && !IsNewer(target, source);

    /// <summary>Compares the events of one entity in the same range of sequence numbers.</summary>
    public string? Difference(List<MigratedEvent> source, List<MigratedEvent> target)
    {
        for (var i = 0; i < Math.Max(source.Count, target.Count); i++)
        {
            var inSource = i < source.Count ? source[i].SequenceNr : long.MaxValue;
            var inTarget = i < target.Count ? target[i].SequenceNr : long.MaxValue;
            if (inSource < inTarget) return $"event {inSource} is missing from the target";
            if (inSource > inTarget) return $"event {inTarget} is missing from the source";
            if (Difference(source[i], target[i]) is { } difference) return $"event {inSource} {difference}";
        }
        return null;
    }

    public string? Difference(SelectedSnapshot source, SelectedSnapshot? target) =>
        target is not null && HasSameMetadata(source, target) && areSnapshotsEqual(source.Snapshot, target.Snapshot)
            ? null
            : $"the target's latest snapshot differs from the source's snapshot {source.Metadata.SequenceNr}";

    /// <summary>A journal may fill in a timestamp or a manifest that the source lacks.</summary>
    private string? Difference(MigratedEvent source, MigratedEvent target)
    {
        if (!areEventsEqual(source.Payload, target.Payload)) return "has a different payload";
        if (Checks(EventMetadata.Timestamp) && source.Timestamp != 0 && source.Timestamp != target.Timestamp)
            return Describe(EventMetadata.Timestamp, source.Timestamp, target.Timestamp);
        if (Checks(EventMetadata.Manifest) && source.Manifest.Length > 0 && source.Manifest != target.Manifest)
            return Describe(EventMetadata.Manifest, source.Manifest, target.Manifest);
        if (Checks(EventMetadata.Tags) && !source.Tags.SequenceEqual(target.Tags) && !source.Tags.ToHashSet().SetEquals(target.Tags))
            return Describe(EventMetadata.Tags, string.Join(", ", source.Tags), string.Join(", ", target.Tags));
        return null;
    }

    private bool Checks(EventMetadata metadata) => !options.IgnoredMetadata.HasFlag(metadata);

    private static string Describe(EventMetadata metadata, object source, object target) =>
        $"has {metadata} '{source}' in the source and '{target}' in the target (if the target's plugin can't store that, "
        + $"add {nameof(EventMetadata)}.{metadata} to {nameof(MigrationOptions.IgnoredMetadata)})";
}
