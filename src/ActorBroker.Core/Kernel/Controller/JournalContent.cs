using System.Collections.Immutable;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Controller;

/// <summary>The decoded content of the controller's journal.</summary>
/// <param name="Snapshot">The state before the events, or null if they start at the beginning.</param>
internal sealed record JournalContent(ClusterSnapshot? Snapshot, ImmutableArray<MetadataEvent> Events)
{
    /// <exception cref="WireException">The journal is corrupt, or a later release has written it.</exception>
    public static JournalContent Read(QuorumSnapshot? snapshot, IEnumerable<QuorumEntry> entries)
    {
        ClusterSnapshot? stored = null;
        if (snapshot is not null)
        {
            var wire = new WireReader(snapshot.State.Span);
            stored = ClusterSnapshot.Read(ref wire);
        }

        var events = ImmutableArray.CreateBuilder<MetadataEvent>();
        foreach (var entry in entries.Where(entry => entry.Voters is null))
        {
            var wire = new WireReader(entry.Events.Span);
            events.AddRange(MetadataEvent.Codec.ReadAll(ref wire));
        }
        return new(stored, events.DrainToImmutable());
    }

    public ClusterState Restore() => Events.Aggregate(Snapshot?.Restore() ?? ClusterState.Empty, (state, change) => state.Apply(change));
}
