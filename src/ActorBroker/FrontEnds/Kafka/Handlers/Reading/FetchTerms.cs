using ActorBroker.Apis;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Replicas;
using ActorBroker.Security.Acls;

namespace ActorBroker.Kafka.Handlers.Reading;

/// <summary>What decides a partition's answer, besides its own request and its replica's state. No replica reports a change of these
/// terms, so a connection reads all its partitions again when they differ from those of its last read.</summary>
/// <param name="Permissions">The client's permissions. Null means that the client may read all topics.</param>
/// <param name="StuckCount">See <see cref="LocalReplicas.StuckCount"/>.</param>
internal readonly record struct FetchTerms(
    short Version, BrokerId Follower, long FollowerEpoch, string Rack, IsolationLevel Isolation, ClientPermissions? Permissions,
    AclSet? Acls, bool MayServe, int StuckCount)
{
    public const short FirstVersionWithRack = 11, FirstVersionWithTopicIds = 13;

    public static FetchTerms Of(FetchRequest request, RequestContext context, LocalReplicas replicas) => new(
        context.Version, request.ReplicaId, request.ReplicaEpoch, request.RackId, request.IsolationLevel, context.Permissions,
        context.Permissions is null ? null : replicas.Metadata.Current.Acls, replicas.Lease.IsHeld, replicas.StuckCount);

    /// <summary>Uncommitted records are only for brokers. Any other client with that id is an ordinary consumer.</summary>
    private bool IsCopy =>
        Follower == FetchRequest.AnyReplica && Permissions?.Check(Permission.ClusterAction, AclMatching.ClusterName) != false;

    private bool IsById => Version >= FirstVersionWithTopicIds;

    /// <param name="maxBytes">The limit of the whole response.</param>
    public PartitionFetch ToRead(WatchedPartition partition, FetchMarks marks, int maxBytes, LocalReplicas replicas)
    {
        var key = partition.Key;
        var asked = partition.Asked;
        if (!MayRead(key, replicas)) return new(partition, marks, null) { WhyMissing = ErrorCode.TopicAuthorizationFailed };
        var isHere = IsById
            ? replicas.TryFind(key.TopicId, key.Index, out var replica)
            : replicas.TryFind(key.Topic, key.Index, out replica);
        return new(partition, marks, isHere && MayServe ? replica : null)
        {
            WhyMissing = isHere || !MayServe ? ErrorCode.NotLeaderOrFollower
                : IsById ? replicas.WhyMissing(key.TopicId, key.Index)
                : replicas.WhyMissing(key.Topic, key.Index),
            From = asked.FetchOffset,
            MaxBytes = Math.Clamp(asked.PartitionMaxBytes, 0, maxBytes),
            MinOneBatch = true,
            Watches = true,
            KnownEpoch = asked.CurrentLeaderEpoch,
            LastFetchedEpoch = asked.LastFetchedEpoch,
            Follower = Follower,
            IsCopy = IsCopy,
            ToLogEnd = IsCopy,
            FollowerEpoch = FollowerEpoch,
            FollowerLogStart = asked.LogStartOffset,
            FollowerCleanedUpTo = asked.CleanedUpTo,
            // kafka-python 2.0 uses this version. It crashes at the empty batch with which a promoted mirror's log ends.
            NeedsRecords = Version <= 4 && Follower.IsNone,
            MayReadFollower = Version >= FirstVersionWithRack && Follower.IsNone,
            Rack = Rack,
            OnlyCommitted = Isolation == IsolationLevel.ReadCommitted,
        };
    }

    private bool MayRead(FetchKey key, LocalReplicas replicas)
    {
        if (Permissions is null || !Follower.IsNone || IsCopy) return true;
        var image = replicas.Metadata.Current;
        return (IsById ? image.Topic(key.TopicId)?.Name : key.Topic) is not { } name || Access.MayRead(Permissions, image, name);
    }
}
