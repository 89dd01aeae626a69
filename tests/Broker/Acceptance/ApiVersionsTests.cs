using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Broker.Acceptance;

/// <summary>The broker serves all versions that ApiVersions lists, and responds in the same version.</summary>
public sealed class ApiVersionsTests : AcceptanceTest
{
    private const string Group = "g";

    private readonly HashSet<ApiKey> _requested = [];

    [Fact]
    public async Task All_versions_of_all_APIs_are_answered()
    {
        await Client.CreateAsync("t", 1);
        await Client.FindCoordinatorAsync(Group);
        await EachVersionAsync(new ApiVersionsRequest("test", "1"));
        await EachVersionAsync(TestKafkaClient.ToProduce("t", 0, TestBatch.Of("a")));
        await EachVersionAsync(TestKafkaClient.ToFetch("t", new() { PartitionMaxBytes = 1000 }));
        await EachVersionAsync(new ListOffsetsRequest { Topics = [new("t", [new(0, Epoch.None, 0)])] });
        await EachVersionAsync(new MetadataRequest { Topics = [new("t")] });
        var commit = new OffsetCommitRequest.Partition(0, new(1), Epoch.None, "");
        await EachVersionAsync(new OffsetCommitRequest { GroupId = Group, Topics = [new("t", [commit])] });
        await EachVersionAsync(new OffsetFetchRequest([new(Group, [new("t", [0])])]));
        await EachVersionAsync(new FindCoordinatorRequest(CoordinatorType.Group, [Group]));
        await EachVersionAsync(new JoinGroupRequest { GroupId = Group, SessionTimeoutMs = 1, ProtocolType = "consumer" });
        await EachVersionAsync(new HeartbeatRequest(Group, 1, "unknown"));
        await EachVersionAsync(new LeaveGroupRequest(Group, [new("unknown")]));
        await EachVersionAsync(new SyncGroupRequest { GroupId = Group, MemberId = "unknown" });
        await EachVersionAsync(new DescribeGroupsRequest([Group]));
        await EachVersionAsync(new ListGroupsRequest());
        await EachVersionAsync(new CreateTopicsRequest([new() { Name = "u", NumPartitions = 1, ReplicationFactor = 1 }]));
        await EachVersionAsync(new DeleteTopicsRequest([new("unknown")], 60_000));
        await EachVersionAsync(new DeleteRecordsRequest([new("t", [new(0, Offset.Zero)])], 60_000));
        await EachVersionAsync(new InitProducerIdRequest(null, int.MaxValue));
        await EachVersionAsync(new OffsetForLeaderEpochRequest { Topics = [new("t", [new(0, Epoch.None, Epoch.Zero)])] });
        await EachVersionAsync(new DescribeConfigsRequest([new(ConfigResourceType.Topic, "t", null)]));
        await EachVersionAsync(new AlterConfigsRequest([new(ConfigResourceType.Topic, "t", [])]));
        await EachVersionAsync(new IncrementalAlterConfigsRequest([new(ConfigResourceType.Topic, "t", [])]));
        await EachVersionAsync(new AlterReplicaLogDirsRequest([new("/nowhere", [new("t", [0])])]));
        await EachVersionAsync(new DescribeLogDirsRequest(null));
        await EachVersionAsync(new VerifyLogRequest("t", 0, Offset.Zero, new(1)));
        await EachVersionAsync(new CreatePartitionsRequest([new("t", 1, null)], 60_000));
        await EachVersionAsync(new DeleteGroupsRequest(["unknown"]));
        await EachVersionAsync(new OffsetDeleteRequest(Group, [new("t", [0])]));
        await EachVersionAsync(new DescribeClusterRequest());
        await EachVersionAsync(new ConsumerGroupHeartbeatRequest { GroupId = Group, MemberId = "unknown", MemberEpoch = 1 });
        await EachVersionAsync(new ConsumerGroupDescribeRequest([Group]));
        await EachVersionAsync(new DescribeTopicPartitionsRequest(["t"]));
        await EachVersionAsync(new ShareGroupHeartbeatRequest { GroupId = "shares", MemberId = "m", MemberEpoch = 1 });
        await EachVersionAsync(new ShareGroupDescribeRequest(["shares"]));
        await EachVersionAsync(new ShareFetchRequest { GroupId = "shares", MemberId = "m", ShareSessionEpoch = 1 });
        await EachVersionAsync(new ShareAcknowledgeRequest("shares", "m", 1, []));
        await EachVersionAsync(new DescribeShareGroupOffsetsRequest([new("shares", null)]));
        await EachVersionAsync(new AlterShareGroupOffsetsRequest("shares", []));
        await EachVersionAsync(new DeleteShareGroupOffsetsRequest("shares", []));
        await EachVersionAsync(new ElectLeadersRequest(ElectLeadersRequest.Preferred, [new("t", [0])], 60_000));
        await EachVersionAsync(new AlterPartitionReassignmentsRequest([new("t", [new(0, null)])], 60_000));
        await EachVersionAsync(new ListPartitionReassignmentsRequest(null, 60_000));
        await EachVersionAsync(new DecommissionBrokerRequest(new(99), 60_000));
        await EachVersionAsync(new DescribeHealthRequest(Topics: null));
        await EachVersionAsync(new AcceptDataLossRequest([new("t", 0)], 60_000));
        await EachVersionAsync(DescribeQuorumRequest.OfMetadata());
        await EachVersionAsync(new AddRaftVoterRequest(null, 60_000, new(99), TopicId.None, [new("CONTROLLER", "h", 40_000)]));
        await EachVersionAsync(new RemoveRaftVoterRequest(null, new(99), TopicId.None));
        await EachVersionAsync(new UnregisterBrokerRequest(new(99)));
        await EachVersionAsync(new ActForUserRequest(User: null, "127.0.0.1"));
        await EachVersionAsync(new DescribeGroupHistoryRequest(Group));
        await EachVersionAsync(new DescribeExchangesRequest(Name: null));
        await EachVersionAsync(new AlterBindingRequest("x", new("t"), IsBound: false));
        await EachVersionAsync(new DeleteExchangeRequest("x"));
        await EachVersionAsync(new CreateExchangeRequest(new() { Name = "t" }, Type: default, Alternate: null, Bindings: []));
        await EachVersionAsync(new DescribeSinksRequest(Name: null));
        await EachVersionAsync(new SchemaRegistryRequest("GET", "/subjects", []));
        await EachVersionAsync(new AlterSinkRequest(SinkOperation.Delete, "s", "t", Options: []));
        await EachVersionAsync(new AlterMirrorRequest(MirrorOperation.Delete, "m"));
        await EachVersionAsync(new DescribeMirrorsRequest(Name: null));
        await EachVersionAsync(new VerifyMirrorRequest("m", "t", 0, Offset.Zero, Offset.None));
        await EachVersionAsync(new AlterBackupRequest(BackupOperation.Delete, "b"));
        await EachVersionAsync(new DescribeBackupsRequest(Name: null));
        await EachVersionAsync(new ListRecoveryPointsRequest("s3://bucket", UntilMs: -1));
        await EachVersionAsync(new VerifyBackupRequest("s3://bucket", "", 0, Offset.Zero));
        await EachVersionAsync(new RestoreBackupRequest("r", "s3://bucket", UntilMs: -1));
        await EachVersionAsync(new ExportRoutesRequest());
        await EachVersionAsync(new ExportPositionsRequest("g", TopicId.None, 0, Offset.None));
        await EachVersionAsync(new AlterTopicKindRequest("t", TopicKind.Plain, Owner: ""));
        await EachVersionAsync(new DescribePositionsRequest(Topic: null));
        await EachVersionAsync(new ResetPositionRequest(OwnerKind.Sink, "s", "t", 0, Offset.Zero));
        await EachVersionAsync(new RedriveQueueRequest("q", new(), [], MaxExamined: 0, MaxReturned: 0, TimeoutMs: 1000));
        await EachVersionAsync(new DescribeQueuesRequest(VirtualHost: null, Label: null, OnlyLocal: false));
        await EachVersionAsync(new AlterTopologyRequest([]));
        await EachVersionAsync(new PublishMessageRequest("/", "", "q", Properties: null, []));
        await EachVersionAsync(new TakeMessagesRequest("/", "q", TakeMode.Peek, 1));
        await EachVersionAsync(new ListConnectionsRequest(VirtualHost: null));
        await EachVersionAsync(new CloseConnectionRequest("c", "r"));
        await EachVersionAsync(new AlterPolicyRequest("/", "p", "", "all", 0, Definition: null));
        await EachVersionAsync(new DescribePoliciesRequest(null));
        await EachVersionAsync(new ReadKeyRequest("t", 0, [1]));
        await EachVersionAsync(new AddPartitionsToTxnRequest([new("x", 1, 0, [new("t", [0])])]));
        await EachVersionAsync(new AddOffsetsToTxnRequest("x", 1, 0, Group));
        await EachVersionAsync(new EndTxnRequest("x", 1, 0, Committed: true));
        await EachVersionAsync(new TxnOffsetCommitRequest("x", Group, 1, 0, [new("t", [new(0, Offset.Zero, Epoch.None, null)])]));
        await EachVersionAsync(new WriteTxnMarkersRequest([new(1, 0, true, [new("t", [0])], 0)]));
        await EachVersionAsync(new DescribeProducersRequest([new("t", [0])]));
        await EachVersionAsync(new DescribeTransactionsRequest(["x"]));
        await EachVersionAsync(new ListTransactionsRequest([], []));
        await EachVersionAsync(new UpdateFeaturesRequest([new(ApiVersionsResponse.MetadataVersion, 2)], 60_000));
        await EachVersionAsync(DescribeAclsRequest.Of(AclFilter.All));
        await EachVersionAsync(new CheckAccessRequest(Principal: null, "*", AclOperation.Read, AclResourceType.Topic, "t"));
        await EachVersionAsync(new DescribeDenialsRequest(Principal: null));
        await EachVersionAsync(new ListConfigResourcesRequest([]));
        await EachVersionAsync(new CreateAclsRequest([]));
        await EachVersionAsync(new DeleteAclsRequest([]));
        await EachVersionAsync(new DescribeClientQuotasRequest([]));
        await EachVersionAsync(new AlterClientQuotasRequest([]));
        await EachVersionAsync(new DescribeUserScramCredentialsRequest(null));
        await EachVersionAsync(new AlterUserScramCredentialsRequest([], []));

        var advertised = (await Client.AskAsync(new ApiVersionsRequest("test", "1"))).ApiKeys;
        // Listeners with a login have tests of their own.
        var expected = advertised.Select(a => a.ApiKey).Except([ApiKey.SaslHandshake, ApiKey.SaslAuthenticate]);
        Assert.All(expected, api => Assert.True(_requested.Contains(api), $"Add a request of {api} to this test."));
        Assert.Equal(expected.Order(), _requested.Order());
    }

    private async Task EachVersionAsync<TRequest, TResponse>(IRequest<TRequest, TResponse> request)
        where TRequest : IRequest<TRequest, TResponse>
        where TResponse : IWireValue<TResponse>
    {
        Assert.True(ApiVersionTable.TryGet(TRequest.Key, out var range));
        for (var version = range.Min; version <= range.Max; version++) await Client.AskAsync(request, version);
        _requested.Add(TRequest.Key);
    }
}
