namespace ActorBroker.Protocol.Kafka;

/// <summary>The supported versions of one API.</summary>
/// <param name="Min">Lowest supported version.</param>
/// <param name="Max">Highest supported version.</param>
/// <param name="AdvertisedMin">Lowest version in ApiVersions; below <paramref name="Min"/> only for Produce.</param>
/// <param name="FlexibleFrom">First version with compact lengths and tagged fields (KIP-482).</param>
public readonly record struct ApiVersionRange(ApiKey Key, short Min, short Max, short AdvertisedMin, short FlexibleFrom);

/// <summary>The supported versions of all APIs.</summary>
/// <remarks>
/// The minima are those of Kafka 4 (KIP-896). As in Kafka 4, ApiVersions has Produce from version 0 on, although 0-2 are not
/// supported: to a broker with a higher minimum, librdkafka before 2.11.1 silently sends uncompressed batches (KAFKA-18659). The
/// codecs also support some versions above <c>Max</c>: Fetch 18 is for followers, ListOffsets 11 for tiered offsets.
/// </remarks>
public static class ApiVersionTable
{
    private const short Never = short.MaxValue;

    private static readonly ApiVersionRange[] Ranges =
    [
        new(ApiKey.Produce, Min: 3, Max: 13, AdvertisedMin: 0, FlexibleFrom: 9),
        Of(ApiKey.Fetch, 4, 17, flexibleFrom: 12),
        Of(ApiKey.ListOffsets, 1, 10, flexibleFrom: 6),
        Of(ApiKey.Metadata, 0, 13, flexibleFrom: 9),
        Of(ApiKey.OffsetCommit, 2, 10, flexibleFrom: 8),
        Of(ApiKey.OffsetFetch, 1, 10, flexibleFrom: 6),
        Of(ApiKey.FindCoordinator, 0, 6, flexibleFrom: 3),
        Of(ApiKey.JoinGroup, 0, 9, flexibleFrom: 6),
        Of(ApiKey.Heartbeat, 0, 4, flexibleFrom: 4),
        Of(ApiKey.LeaveGroup, 0, 5, flexibleFrom: 4),
        Of(ApiKey.SyncGroup, 0, 5, flexibleFrom: 4),
        Of(ApiKey.DescribeGroups, 0, 6, flexibleFrom: 5),
        Of(ApiKey.ListGroups, 0, 5, flexibleFrom: 3),
        Of(ApiKey.SaslHandshake, 0, 1, flexibleFrom: Never),
        Of(ApiKey.ApiVersions, 0, 4, flexibleFrom: 3),
        Of(ApiKey.CreateTopics, 2, 7, flexibleFrom: 5),
        Of(ApiKey.DeleteTopics, 1, 6, flexibleFrom: 4),
        Of(ApiKey.DeleteRecords, 0, 2, flexibleFrom: 2),
        Of(ApiKey.InitProducerId, 0, 5, flexibleFrom: 2),
        Of(ApiKey.OffsetForLeaderEpoch, 2, 4, flexibleFrom: 4),
        Of(ApiKey.AddPartitionsToTxn, 0, 5, flexibleFrom: 3),
        Of(ApiKey.AddOffsetsToTxn, 0, 4, flexibleFrom: 3),
        Of(ApiKey.EndTxn, 0, 5, flexibleFrom: 3),
        Of(ApiKey.WriteTxnMarkers, 1, 2, flexibleFrom: 1),
        Of(ApiKey.TxnOffsetCommit, 0, 5, flexibleFrom: 3),
        Of(ApiKey.DescribeAcls, 1, 3, flexibleFrom: 2),
        Of(ApiKey.CreateAcls, 1, 3, flexibleFrom: 2),
        Of(ApiKey.DeleteAcls, 1, 3, flexibleFrom: 2),
        Of(ApiKey.DescribeConfigs, 1, 4, flexibleFrom: 4),
        Of(ApiKey.AlterConfigs, 0, 2, flexibleFrom: 2),
        Of(ApiKey.AlterReplicaLogDirs, 1, 2, flexibleFrom: 2),
        Of(ApiKey.DescribeLogDirs, 1, 4, flexibleFrom: 2),
        Of(ApiKey.SaslAuthenticate, 0, 2, flexibleFrom: 2),
        Of(ApiKey.CreatePartitions, 0, 3, flexibleFrom: 2),
        Of(ApiKey.DeleteGroups, 0, 2, flexibleFrom: 2),
        Of(ApiKey.ElectLeaders, 0, 2, flexibleFrom: 2),
        Of(ApiKey.IncrementalAlterConfigs, 0, 1, flexibleFrom: 1),
        Of(ApiKey.AlterPartitionReassignments, 0, 1, flexibleFrom: 0),
        Of(ApiKey.ListPartitionReassignments, 0, 0, flexibleFrom: 0),
        Of(ApiKey.OffsetDelete, 0, 0, flexibleFrom: Never),
        Of(ApiKey.DescribeClientQuotas, 0, 1, flexibleFrom: 1),
        Of(ApiKey.AlterClientQuotas, 0, 1, flexibleFrom: 1),
        Of(ApiKey.DescribeUserScramCredentials, 0, 0, flexibleFrom: 0),
        Of(ApiKey.AlterUserScramCredentials, 0, 0, flexibleFrom: 0),
        Of(ApiKey.DescribeQuorum, 0, 2, flexibleFrom: 0),
        Of(ApiKey.UpdateFeatures, 0, 2, flexibleFrom: 0),
        Of(ApiKey.DescribeCluster, 0, 2, flexibleFrom: 0),
        Of(ApiKey.DescribeProducers, 0, 0, flexibleFrom: 0),
        Of(ApiKey.UnregisterBroker, 0, 0, flexibleFrom: 0),
        Of(ApiKey.DescribeTransactions, 0, 0, flexibleFrom: 0),
        Of(ApiKey.ListTransactions, 0, 2, flexibleFrom: 0),
        Of(ApiKey.ConsumerGroupHeartbeat, 0, 1, flexibleFrom: 0),
        Of(ApiKey.ConsumerGroupDescribe, 0, 1, flexibleFrom: 0),
        Of(ApiKey.DescribeTopicPartitions, 0, 0, flexibleFrom: 0),
        Of(ApiKey.ShareGroupHeartbeat, 1, 1, flexibleFrom: 0),
        Of(ApiKey.ShareGroupDescribe, 1, 1, flexibleFrom: 0),
        Of(ApiKey.ShareFetch, 1, 2, flexibleFrom: 0),
        Of(ApiKey.ShareAcknowledge, 1, 2, flexibleFrom: 0),
        Of(ApiKey.AddRaftVoter, 0, 0, flexibleFrom: 0),
        Of(ApiKey.RemoveRaftVoter, 0, 0, flexibleFrom: 0),
        Of(ApiKey.DescribeShareGroupOffsets, 0, 0, flexibleFrom: 0),
        Of(ApiKey.AlterShareGroupOffsets, 0, 0, flexibleFrom: 0),
        Of(ApiKey.DeleteShareGroupOffsets, 0, 0, flexibleFrom: 0),
        Of(ApiKey.DecommissionBroker, 0, 0, flexibleFrom: 0),
        Of(ApiKey.DescribeGroupHistory, 0, 0, flexibleFrom: 0),
        Of(ApiKey.ReadKey, 0, 0, flexibleFrom: 0),
        Of(ApiKey.ActForUser, 0, 0, flexibleFrom: 0),
    ];

    private static readonly ApiVersionRange?[] ByKey = Index();

    /// <summary>The supported APIs, ordered by key.</summary>
    public static ReadOnlySpan<ApiVersionRange> All => Ranges;

    public static bool TryGet(ApiKey key, out ApiVersionRange range)
    {
        var known = (uint)key < (uint)ByKey.Length ? ByKey[(int)key] : null;
        range = known.GetValueOrDefault();
        return known.HasValue;
    }

    public static bool Serves(ApiKey key, short version) =>
        TryGet(key, out var range) && version >= range.Min && version <= range.Max;

    /// <summary>
    /// Does this version have compact lengths and tagged fields? <c>false</c> for an unknown API.
    /// </summary>
    public static bool IsFlexible(ApiKey key, short version) => TryGet(key, out var range) && version >= range.FlexibleFrom;

    private static ApiVersionRange Of(ApiKey key, short min, short max, short flexibleFrom) =>
        new(key, min, max, min, flexibleFrom);

    private static ApiVersionRange?[] Index()
    {
        var byKey = new ApiVersionRange?[(int)Ranges[^1].Key + 1];
        foreach (var range in Ranges) byKey[(int)range.Key] = range;
        return byKey;
    }
}
