using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Controller;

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
    private List<MetadataEvent> _snapshot = [];

    /// <summary>The part that continues <see cref="_snapshot"/>, or null if no snapshot is incomplete.</summary>
    private (object Sender, long Version, int Index)? _next;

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
    /// <param name="sender">Identifies the controller. Parts of two controllers must not be joined, because two releases may split the
    /// same snapshot differently.</param>
    /// <returns>False if the snapshot must be requested again, because this is its last part and an earlier one is missing. An earlier
    /// request would queue another copy behind the rest of this one.</returns>
    public bool TryLoad(MetadataSnapshotPart part, object sender)
    {
        var isLast = part.Index == part.Count - 1;
        if (part.Index == 0) _snapshot = [];
        else if (!(sender, part.Version, part.Index).Equals(_next)) return !isLast || part.Version <= Image.Version;
        _snapshot.AddRange(part.Events);
        _next = isLast ? null : (sender, part.Version, part.Index + 1);
        if (!isLast) return true;
        if (part.Version > Image.Version) Image = new ClusterSnapshot(part.Version, [.. _snapshot]).Restore().Image;
        _snapshot = [];
        return true;
    }
}
