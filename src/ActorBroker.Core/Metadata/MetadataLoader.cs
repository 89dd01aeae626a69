using System.Collections.Immutable;
using ActorBroker.Core.Controller;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Metadata;

/// <summary>One of the messages that make up a <see cref="ClusterSnapshot"/>.</summary>
/// <param name="Version">The version of the whole snapshot.</param>
[Message("snapshot")]
internal sealed record MetadataSnapshotPart(long Version, int Index, int Count, ImmutableArray<MetadataEvent> Events) : IControllerMessage;

/// <summary>
/// Builds a broker's image from the controller's messages. These may be lost, repeated, or come from a replaced controller: since all
/// controllers send only committed changes, images with the same version are equal.
/// </summary>
/// <remarks>The version never decreases.</remarks>
internal sealed class MetadataLoader
{
    private ImmutableArray<MetadataEvent>.Builder? _snapshot;
    private long _snapshotVersion;
    private int _parts;

    public MetadataImage Image { get; private set; } = MetadataImage.Empty;

    /// <summary>Applies the events that are new.</summary>
    /// <returns>False if earlier changes are missing and must be requested.</returns>
    public bool TryLoad(MetadataDelta delta)
    {
        if (delta.From > Image.Version) return false;
        if (delta.From + delta.Events.Length <= Image.Version) return true;
        var known = (int)(Image.Version - delta.From);
        Image = Image.Apply(new MetadataDelta(delta.From + known, delta.Events[known..]));
        return true;
    }

    /// <summary>Adds a part of a snapshot. The last part replaces the image, unless the image is newer.</summary>
    /// <returns>False if an earlier part is missing, so the snapshot must be requested again.</returns>
    public bool TryLoad(MetadataSnapshotPart part)
    {
        if (part.Index == 0)
            (_snapshot, _snapshotVersion, _parts) = (ImmutableArray.CreateBuilder<MetadataEvent>(), part.Version, 0);
        if (_snapshot is null || part.Version != _snapshotVersion || part.Index != _parts)
        {
            _snapshot = null;
            return part.Version <= Image.Version;
        }
        _snapshot.AddRange(part.Events);
        if (++_parts < part.Count) return true;
        if (part.Version > Image.Version) Image = new ClusterSnapshot(part.Version, _snapshot.ToImmutable()).Restore().Image;
        _snapshot = null;
        return true;
    }
}
