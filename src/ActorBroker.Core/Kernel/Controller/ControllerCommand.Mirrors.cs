using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Controller;

internal abstract partial record ControllerCommand
{
    /// <summary>A command about mirrors.</summary>
    public abstract record MirrorCommand : ControllerCommand
    {
        [Message("mirror")]
        public sealed record Answer(ApiResult Result) : ControllerResponse;
    }

    /// <param name="Adopted">The existing topics that the mirror takes over.</param>
    [Message("create-mirror")]
    public sealed record CreateMirror(MirrorImage Mirror, ImmutableArray<SourceTopic> Adopted, bool ValidateOnly) : MirrorCommand;

    /// <summary>An administrator changes an existing mirror.</summary>
    /// <param name="Options">The options that an update changes. A null value removes the option.</param>
    /// <param name="Topics">The topics to promote, or none for the whole mirror.</param>
    [Message("change-mirror")]
    public sealed record ChangeMirror(
        MirrorOperation Operation, string Name, ImmutableSortedDictionary<string, string?> Options, ImmutableArray<string> Topics,
        bool ValidateOnly) : MirrorCommand;

    /// <summary>A command from a broker that runs a mirror. The controller rejects it if the mirror has changed since.</summary>
    public abstract record MirrorReport(MirrorToken Mirror) : MirrorCommand;

    /// <summary>Creates a mirrored topic, or gives it the source's partitions, configs and kind.</summary>
    /// <param name="NewId">The ID of the topic if it doesn't exist yet.</param>
    /// <param name="NowMs">The time from which retention counts if a restore is promoted by force, in milliseconds since 1970.</param>
    [Message("sync-mirrored-topic")]
    public sealed record SyncMirroredTopic(MirrorToken Mirror, SourceTopic Topic, TopicId NewId, long NowMs) : MirrorReport(Mirror);

    /// <summary>Creates ACLs on behalf of a mirror, and deletes some that it has created.</summary>
    [Message("sync-mirrored-acls")]
    public sealed record SyncMirroredAcls(
        MirrorToken Mirror, [Codec(typeof(SecurityCodecs))] ImmutableArray<Acl> Created,
        [Codec(typeof(SecurityCodecs))] ImmutableArray<Acl> Deleted) : MirrorReport(Mirror);

    /// <summary>Removes a binding that the source no longer has, unless it has since been promoted.</summary>
    [Message("remove-mirrored-binding")]
    public sealed record RemoveMirroredBinding(MirrorToken Mirror, string Exchange, BindingImage Binding) : MirrorReport(Mirror);

    /// <summary>Ends the copying of draining topics, because their records and group offsets are complete.</summary>
    /// <param name="EndsMirror">True if the promotion of the whole mirror is complete with these topics.</param>
    /// <param name="NowMs">The time from which a restored topic's retention counts, in milliseconds since 1970.</param>
    [Message("seal-mirrored-topics")]
    public sealed record SealMirroredTopics(MirrorToken Mirror, ImmutableArray<TopicId> Topics, bool EndsMirror, long NowMs)
        : MirrorReport(Mirror);

    /// <summary>A leader reports progress or a fault. The controller adds it to the earlier reports.</summary>
    [Message("report-mirrored-partition")]
    public sealed record ReportMirroredPartition(
        MirrorToken Mirror, TopicId Topic, int Partition, Epoch LeaderEpoch, MirroredPartition State) : MirrorReport(Mirror);
}

/// <summary>Identifies one revision of a mirror.</summary>
internal readonly record struct MirrorToken(string Name, TopicId Id, int Revision)
{
    public static MirrorToken Of(MirrorImage mirror) => new(mirror.Name, mirror.Id, mirror.Revision);

    /// <returns>Null if the mirror has been changed or deleted.</returns>
    public MirrorImage? In(MetadataImage image) => image.Mirrors.Mirror(Name) is { } mirror && Of(mirror) == this ? mirror : null;
}

/// <summary>A topic of a source cluster, as its copy should be.</summary>
/// <param name="Id">The topic's ID in the source cluster.</param>
/// <param name="Origin">The topic's ID in the cluster where it was first created.</param>
/// <param name="ReplicationFactor">The number of replicas if the copy doesn't exist yet.</param>
internal sealed record SourceTopic(
    string Name, TopicId Id, TopicId Origin, int Partitions, int ReplicationFactor, TopicRole Role,
    ImmutableSortedDictionary<string, string> Configs)
{
    /// <summary>The event that declares the queue or exchange to which the topic belongs. It is empty for other topics.</summary>
    public ImmutableArray<MetadataEvent> Owner { get; init; } = [];
}
