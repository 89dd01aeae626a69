using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Controller;

/// <summary>A state as a short list of events, so that a controller need not replay all events since the first one.</summary>
/// <param name="Version">The image's version, which does not follow from the number of these events.</param>
/// <param name="FirstEpoch">The first leader epoch of new partitions (see <see cref="ClusterState"/>). Only the controller needs
/// it.</param>
internal sealed record ClusterSnapshot(long Version, ImmutableArray<MetadataEvent> Events, Epoch FirstEpoch = default)
{
    private const short Format = 0;

    public static ClusterSnapshot Of(ClusterState state)
    {
        var image = state.Image;
        var events = ImmutableArray.CreateBuilder<MetadataEvent>();
        if (image.ClusterId.Length > 0) events.Add(new MetadataEvent.ClusterCreated(image.ClusterId));
        if (image.MetadataVersion > MetadataVersion.Unversioned)
            events.Add(new MetadataEvent.MetadataVersionRaised(image.MetadataVersion));
        foreach (var broker in image.Brokers.Values) events.Add(new MetadataEvent.BrokerRegistered(broker));
        if (!image.Voters.Voters.IsEmpty) events.Add(new MetadataEvent.VotersRecorded(image.Voters));
        events.AddRange(image.Routes.Declarations());
        foreach (var topic in image.Topics.Values.OrderBy(t => t.Name, StringComparer.Ordinal))
            events.Add(new MetadataEvent.TopicCreated(topic) { Replication = image.ReplicationOf(topic.Id) });
        foreach (var (resource, configs) in image.Configs.OrderBy(c => (c.Key.Type, c.Key.Name)))
            events.Add(
                new MetadataEvent.ConfigChanged(
                    resource, configs.ToImmutableSortedDictionary(c => c.Key, c => (string?)c.Value)));
        foreach (var (topic, role) in image.StoredRoles.OrderBy(each => each.Key.Value))
            events.Add(new MetadataEvent.TopicRoleChanged(topic, role));
        events.AddRange(image.Routes.InboxesAndBindings());
        foreach (var sink in image.Sinks.ByName.Values) events.Add(new MetadataEvent.SinkChanged(sink));
        foreach (var ((user, mechanism), credential) in image.Credentials)
            events.Add(new MetadataEvent.CredentialChanged(user, mechanism, credential));
        foreach (var acl in image.Acls.All) events.Add(new MetadataEvent.AclCreated(acl));
        events.AddRange(image.Mirrors.ToEvents(image.Acls.All));
        foreach (var backup in image.Backups.Values) events.Add(new MetadataEvent.BackupChanged(backup));
        if (image.SchemaLosses > 0) events.Add(new MetadataEvent.SchemaLossCounted(image.SchemaLosses));
        events.AddRange(image.Removed.All);
        if (state.NextProducerId > 0) events.Add(new MetadataEvent.ProducerIdsAllocated(BrokerId.None, state.NextProducerId));
        return new ClusterSnapshot(image.Version, events.DrainToImmutable(), state.FirstEpoch);
    }

    /// <summary>The messages that bring this snapshot to a broker.</summary>
    public IEnumerable<MetadataSnapshotPart> Parts()
    {
        var parts = MetadataEvents.Split([.. Events.SelectMany(MetadataEvents.Divide)]);
        return parts.Select((events, i) => new MetadataSnapshotPart(Version, i, parts.Length, events));
    }

    public ClusterState Restore()
    {
        var state = Events.Aggregate(ClusterState.Empty, (state, change) => state.Apply(change));
        return state with { Image = state.Image.At(Version), FirstEpoch = FirstEpoch };
    }

    public void Write(WireWriter wire)
    {
        wire.Int16(Format);
        wire.Int64(Version);
        wire.Epoch(FirstEpoch);
        MetadataEvent.Codec.WriteAll(wire, Events);
    }

    /// <exception cref="WireException">The bytes are not a snapshot, or their format is newer than this broker.</exception>
    public static ClusterSnapshot Read(ref WireReader wire)
    {
        wire.FormatVersion(Format, "the controller's snapshot");
        var version = wire.Int64();
        var firstEpoch = wire.Epoch();
        return new ClusterSnapshot(version, MetadataEvent.Codec.ReadAll(ref wire), firstEpoch);
    }
}
