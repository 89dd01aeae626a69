using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Broker.Acceptance;
using ActorBroker.Tests.Broker.Hosting;

namespace ActorBroker.Tests.Broker.Security;

/// <summary>One request of each API about the topic t and the group g, and the first error of its response.</summary>
internal static class SampleRequests
{
    private static readonly Acl AnAcl = new(
        AclResourceType.Topic, "other", AclPatternType.Literal, "User:bob", "*", AclOperation.Read, AclPermission.Allow);

    /// <param name="need">Of the needs of an API, the type of the resource that the request must concern.</param>
    public static Task<ErrorCode> SendAsync(BrokerClient client, ApiKey key, AclResourceType need) => key switch
    {
        ApiKey.Produce => FirstError(client, new ProduceRequest
        {
            Acks = 1,
            TimeoutMs = 10_000,
            TransactionalId = need == AclResourceType.TransactionalId ? "x" : null,
            TopicData = [new("t", default, [new(0, need == AclResourceType.TransactionalId
                ? TestBatch.Of(new RecordBatchOptions { IsTransactional = true, ProducerId = 1, ProducerEpoch = 0, BaseSequence = 0 }, "a")
                : TestBatch.Of("a"))])],
        }, version: 12),
        ApiKey.Fetch => FirstError(client, new FetchRequest
        {
            ReplicaId = need == AclResourceType.Cluster ? new(7) : BrokerId.None,
            Topics = [new("t", default, [new() { Index = 0, PartitionMaxBytes = 1000 }])],
        }, version: 12),
        ApiKey.ListOffsets => FirstError(
            client, new ListOffsetsRequest { Topics = [new("t", [new(0, Epoch.None, ListOffsetsRequest.LatestTimestamp)])] }),
        ApiKey.Metadata => FirstError(client, new MetadataRequest { Topics = [new("t"), new("created")], AllowAutoTopicCreation = true }),
        ApiKey.OffsetCommit => FirstError(client, new OffsetCommitRequest
        {
            GroupId = "g",
            Topics = [new("t", [new(0, Offset.Zero, Epoch.None, null)])],
        }, version: 9),
        ApiKey.OffsetFetch => FirstError(client, new OffsetFetchRequest([new("g", [new("t", [0])])]), version: 9),
        ApiKey.FindCoordinator => FirstError(client, new FindCoordinatorRequest(
            need == AclResourceType.TransactionalId ? CoordinatorType.Transaction : CoordinatorType.Group, ["g"])),
        ApiKey.JoinGroup => FirstError(client, new JoinGroupRequest
        {
            GroupId = "g",
            ProtocolType = "consumer",
            SessionTimeoutMs = 10_000,
            Protocols = [new("p", [])],
        }),
        ApiKey.Heartbeat => FirstError(client, new HeartbeatRequest("g", 1, "m")),
        ApiKey.LeaveGroup => FirstError(client, new LeaveGroupRequest("g", [new("m")])),
        ApiKey.SyncGroup => FirstError(client, new SyncGroupRequest { GroupId = "g", MemberId = "m" }),
        ApiKey.DescribeGroups => FirstError(client, new DescribeGroupsRequest(["g"])),
        ApiKey.CreateTopics => FirstError(client, new CreateTopicsRequest([new() { Name = "new" }])),
        ApiKey.DeleteTopics => FirstError(client, new DeleteTopicsRequest([new("t")], 10_000)),
        ApiKey.DeleteRecords => FirstError(client, new DeleteRecordsRequest([new("t", [new(0, Offset.Zero)])], 10_000)),
        ApiKey.InitProducerId => FirstError(
            client, new InitProducerIdRequest(need == AclResourceType.TransactionalId ? "x" : null, 10_000)),
        ApiKey.OffsetForLeaderEpoch => FirstError(
            client, new OffsetForLeaderEpochRequest { Topics = [new("t", [new(0, Epoch.None, Epoch.Zero)])] }),
        ApiKey.AddPartitionsToTxn => FirstError(
            client, new AddPartitionsToTxnRequest([new("x", 1, 0, [new("t", [0])])]), version: 3),
        ApiKey.AddOffsetsToTxn => FirstError(client, new AddOffsetsToTxnRequest("x", 1, 0, "g")),
        ApiKey.EndTxn => FirstError(client, new EndTxnRequest("x", 1, 0, Committed: true)),
        ApiKey.TxnOffsetCommit => FirstError(
            client, new TxnOffsetCommitRequest("x", "g", 1, 0, [new("t", [new(0, Offset.Zero, Epoch.None, null)])])),
        ApiKey.WriteTxnMarkers => FirstError(client, new WriteTxnMarkersRequest([new(1, 0, true, [new("t", [0])], 0)])),
        ApiKey.DescribeProducers => FirstError(client, new DescribeProducersRequest([new("t", [0])])),
        ApiKey.DescribeTransactions => FirstError(client, new DescribeTransactionsRequest(["x"])),
        ApiKey.DescribeAcls => FirstError(client, DescribeAclsRequest.Of(AclFilter.All)),
        ApiKey.CreateAcls => FirstError(client, new CreateAclsRequest([AnAcl])),
        ApiKey.DeleteAcls => FirstError(client, new DeleteAclsRequest([AclFilter.All with { PrincipalFilter = AnAcl.Principal }])),
        ApiKey.DescribeClientQuotas => FirstError(client, new DescribeClientQuotasRequest([])),
        ApiKey.AlterClientQuotas => FirstError(
            client, new AlterClientQuotasRequest([new([new("user", "bob")], [new("producer_byte_rate", 1e9, Remove: false)])])),
        ApiKey.DescribeConfigs => FirstError(client, new DescribeConfigsRequest([new(TypeOf(need), NameOf(need), null)])),
        ApiKey.AlterConfigs => FirstError(client, new AlterConfigsRequest([new(TypeOf(need), NameOf(need), [])])),
        ApiKey.IncrementalAlterConfigs => FirstError(client, new IncrementalAlterConfigsRequest([new(TypeOf(need), NameOf(need), [])])),
        ApiKey.AlterReplicaLogDirs => FirstError(client, new AlterReplicaLogDirsRequest([new("/nowhere", [new("t", [0])])])),
        ApiKey.DescribeLogDirs => FirstError(client, new DescribeLogDirsRequest(Topics: null)),
        ApiKey.CreatePartitions => FirstError(client, new CreatePartitionsRequest([new("t", 2, null)], 10_000)),
        ApiKey.UpdateFeatures => FirstError(client, new UpdateFeaturesRequest([new(ApiVersionsResponse.MetadataVersion, 2)], 10_000)),
        ApiKey.DeleteGroups => FirstError(client, new DeleteGroupsRequest(["g"])),
        ApiKey.ElectLeaders => FirstError(client, new ElectLeadersRequest(ElectLeadersRequest.Preferred, [new("t", [0])], 10_000)),
        ApiKey.AlterPartitionReassignments => FirstError(
            client, new AlterPartitionReassignmentsRequest([new("t", [new(0, [new(0)])])], 10_000)),
        ApiKey.ListPartitionReassignments => FirstError(client, new ListPartitionReassignmentsRequest(null, 10_000)),
        ApiKey.OffsetDelete => FirstError(client, new OffsetDeleteRequest("g", [new("t", [0])])),
        ApiKey.DescribeUserScramCredentials => FirstError(client, new DescribeUserScramCredentialsRequest(null)),
        ApiKey.AlterUserScramCredentials =>
            FirstError(client, new AlterUserScramCredentialsRequest([new("nobody", ScramMechanism.Sha256)], [])),
        ApiKey.ConsumerGroupHeartbeat => FirstError(client, new ConsumerGroupHeartbeatRequest
        {
            GroupId = "g",
            MemberId = "m",
            MemberEpoch = 5,
            SubscribedTopicNames = ["t"],
        }),
        ApiKey.ConsumerGroupDescribe => FirstError(client, new ConsumerGroupDescribeRequest(["g"])),
        ApiKey.ShareGroupHeartbeat => FirstError(
            client, new ShareGroupHeartbeatRequest { GroupId = "g", MemberId = "m", MemberEpoch = 5, SubscribedTopicNames = ["t"] }),
        ApiKey.ShareGroupDescribe => FirstError(client, new ShareGroupDescribeRequest(["g"])),
        ApiKey.ShareFetch => OfTopicAsync(
            client, topic => FirstError(client, new ShareFetchRequest { GroupId = "g", MemberId = "m", Topics = [topic] })),
        ApiKey.ShareAcknowledge => OfTopicAsync(
            client, topic => FirstError(client, new ShareAcknowledgeRequest("g", "m", 1, [topic]))), // In the session of ShareFetch.
        ApiKey.DescribeShareGroupOffsets => FirstError(client, new DescribeShareGroupOffsetsRequest([new("g", null)])),
        ApiKey.AlterShareGroupOffsets => FirstError(client, new AlterShareGroupOffsetsRequest("g", [new("t", [new(0, Offset.Zero)])])),
        ApiKey.DeleteShareGroupOffsets => FirstError(client, new DeleteShareGroupOffsetsRequest("g", [new("t")])),
        ApiKey.DescribeTopicPartitions => FirstError(client, new DescribeTopicPartitionsRequest(["t"])),
        ApiKey.DecommissionBroker => FirstError(client, new DecommissionBrokerRequest(new(99), 10_000)),
        ApiKey.VerifyLog => FirstError(client, new VerifyLogRequest("t", 0, Offset.Zero, new(1))),
        ApiKey.AcceptDataLoss => FirstError(client, new AcceptDataLossRequest([new("t", 0)], 10_000)),
        ApiKey.DescribeQuorum => FirstError(client, DescribeQuorumRequest.OfMetadata()),
        ApiKey.AddRaftVoter => FirstError(client, new AddRaftVoterRequest(null, 10_000, new(99), TopicId.None, [])),
        ApiKey.RemoveRaftVoter => FirstError(client, new RemoveRaftVoterRequest(null, new(99), TopicId.None)),
        ApiKey.UnregisterBroker => FirstError(client, new UnregisterBrokerRequest(new(99))),
        ApiKey.AlterBinding => FirstError(client, new AlterBindingRequest("x", new("queue:t"), IsBound: true)),
        ApiKey.DeleteExchange => FirstError(client, new DeleteExchangeRequest("x")),
        ApiKey.CreateExchange => FirstError(client, new CreateExchangeRequest(new() { Name = "x" }, Type: default, "t", [new("t")])),
        ApiKey.AlterSink => FirstError(client, new AlterSinkRequest(SinkOperation.Create, "s", "t", [new("dead.letters", "t")])),
        ApiKey.AlterMirror => FirstError(client, new AlterMirrorRequest(MirrorOperation.Delete, "m")),
        ApiKey.DescribeMirrors => FirstError(client, new DescribeMirrorsRequest(Name: null)),
        ApiKey.VerifyMirror => FirstError(client, new VerifyMirrorRequest("m", "t", 0, Offset.Zero, Offset.None)),
        ApiKey.AlterBackup => FirstError(client, new AlterBackupRequest(BackupOperation.Delete, "b")),
        ApiKey.DescribeBackups => FirstError(client, new DescribeBackupsRequest(Name: null)),
        ApiKey.ListRecoveryPoints => FirstError(client, new ListRecoveryPointsRequest("s3://bucket", UntilMs: -1)),
        ApiKey.VerifyBackup => FirstError(client, new VerifyBackupRequest("s3://bucket", "", 0, Offset.Zero)),
        ApiKey.RestoreBackup => FirstError(client, new RestoreBackupRequest("r", "s3://bucket", UntilMs: -1)),
        ApiKey.ExportRoutes => FirstError(client, new ExportRoutesRequest()),
        ApiKey.ExportPositions => FirstError(client, new ExportPositionsRequest("g", TopicId.None, 0, Offset.None)),
        ApiKey.AlterTopicKind => FirstError(client, new AlterTopicKindRequest("t", TopicKind.Plain, Owner: "")),
        ApiKey.ResetPosition => FirstError(client, new ResetPositionRequest(OwnerKind.Sink, "s", "t", 0, Offset.Zero)),
        ApiKey.RedriveQueue => FirstError(client, new RedriveQueueRequest("q", new(), ["t"], 1, MaxReturned: 0, 10_000)),
        ApiKey.ListConnections => FirstError(client, new ListConnectionsRequest(VirtualHost: null)),
        ApiKey.AlterPolicy => FirstError(client, new AlterPolicyRequest("/", "p", "^none$", "all", 0, """{"max-length":1}""")),
        ApiKey.DescribePolicies => FirstError(client, new DescribePoliciesRequest(null)),
        ApiKey.CloseConnection => FirstError(client, new CloseConnectionRequest("c", "r")),
        ApiKey.CheckAccess => FirstError(client, new CheckAccessRequest("User:bob", "*", AclOperation.Read, AclResourceType.Topic, "t")),
        ApiKey.DescribeDenials => FirstError(client, new DescribeDenialsRequest("User:bob")),
        ApiKey.ListConfigResources => FirstError(client, new ListConfigResourcesRequest([])),
        ApiKey.ReadKey => FirstError(client, new ReadKeyRequest("t", 0, [1])),
        ApiKey.ActForUser => FirstError(client, new ActForUserRequest(User: null, "127.0.0.1")),
        ApiKey.DescribeGroupHistory => FirstError(client, new DescribeGroupHistoryRequest("g")),
        _ => throw new ArgumentOutOfRangeException(nameof(key), key, "Add a request of this API here."),
    };

    private static async Task<ErrorCode> OfTopicAsync(BrokerClient client, Func<ShareAcknowledgeRequest.Topic, Task<ErrorCode>> send) =>
        await send(new((await client.AskAsync(new MetadataRequest { Topics = [new("t")] })).Topics[0].TopicId, [new(0, [])]));

    private static ConfigResourceType TypeOf(AclResourceType need) => need switch
    {
        AclResourceType.Topic => ConfigResourceType.Topic,
        AclResourceType.Group => ConfigResourceType.Group,
        _ => ConfigResourceType.Broker,
    };

    private static string NameOf(AclResourceType need) => need switch
    {
        AclResourceType.Topic => "t",
        AclResourceType.Group => "g",
        _ => "",
    };

    private static async Task<ErrorCode> FirstError<TRequest, TResponse>(
        BrokerClient client, IRequest<TRequest, TResponse> request, short? version = null)
        where TRequest : IRequest<TRequest, TResponse>
        where TResponse : IWireValue<TResponse>
    {
        var response = await client.AskAsync(request, version);
        using var wire = new WireWriter();
        ApiVersionTable.TryGet(TRequest.Key, out var range);
        response.Write(wire, version ?? range.Max);
        return wire.TakeError();
    }
}
