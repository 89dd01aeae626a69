using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Acceptance;
using ActorBroker.Tests.Broker.Hosting;
using ActorBroker.Tests.Broker.Mirroring;
using ActorBroker.Tests.Broker.Server.Mirrors;
using static ActorBroker.Tests.Broker.Acceptance.TunneledRegistry;

namespace ActorBroker.Tests.Broker.Security;

/// <summary>Managing the ACLs of subjects, on brokers without super users.</summary>
public sealed class SubjectAclAdminTests
{
    private static readonly (string, string)[] Acls = [("authorizer.class.name", "acls"), ("allow.everyone.if.no.acl.found", "true")];

    [Fact]
    public async Task Kafka_clients_never_see_the_acls_of_subjects_but_can_delete_them()
    {
        await using var broker = await MirrorBroker.StartAsync(Acls);
        var site = new Site(broker.Address);
        await site.RunAsync("acls add --allow-principal User:alice --consumer --group g --subject s");
        Assert.Equal(["Group", "Subject"], (await site.QueryAsync("acls list")).AsArray().Select(acl => $"{acl!["resourceType"]}"));
        foreach (var version in (short[])[1, 3])
        {
            var described = await broker.Client.AskAsync(DescribeAclsRequest.Of(AclFilter.All), version);
            Assert.Equal(AclResourceType.Group, Assert.Single(described.Resources).ResourceType);
        }
        var ofSubjects = DescribeAclsRequest.Of(AclFilter.All with { ResourceTypeFilter = AclResourceType.Subject });
        Assert.Single((await broker.Client.AskAsync(ofSubjects)).Resources);

        var deleted = await broker.Client.AskAsync(new DeleteAclsRequest([AclFilter.All]));
        Assert.Equal(AclResourceType.Group, Assert.Single(deleted.FilterResults[0].MatchingAcls).Acl.ResourceType);
        Assert.Empty(broker.Image.Acls.All);
    }

    [Fact]
    public async Task The_suggested_fix_of_a_denial_allows_the_request()
    {
        await using var broker = await MirrorBroker.StartAsync([.. Acls, MirrorBroker.WithRegistry]);
        var site = new Site(broker.Address);
        await site.RunAsync("acls add --allow-principal User:alice --producer --subject s");
        Assert.Equal(403, (await broker.Client.CallAsync("POST", "/subjects/s/versions", BodyOf(RecordWith("n")))).Status);
        var explanation = await site.RunAsync("acls check --operation Write --subject s");
        Assert.Contains("No ACL allows Write on subject 's'", explanation, StringComparison.Ordinal);

        var denial = Assert.Single((await site.QueryAsync("acls denials")).AsArray())!;
        await site.RunAsync(string.Join(' ', denial["fix"]!.AsArray()));
        Assert.Equal(1, await broker.Client.RegisterAsync("s", RecordWith("n")));
    }

    [Fact]
    public async Task The_registry_can_use_its_topic_although_no_user_can()
    {
        await using var broker = await MirrorBroker.StartAsync([.. Acls, MirrorBroker.WithRegistry]);
        await new Site(broker.Address).RunAsync("acls add --deny-principal User:* --topic _schemas");
        Assert.Equal(1, await broker.Client.RegisterAsync("s", RecordWith("n")));
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, (await broker.Client.DescribeAsync("_schemas")).ErrorCode);
    }

    [Fact]
    public async Task Another_broker_needs_permission_for_the_topic_like_any_client_of_its_leader()
    {
        await using var cluster = await BrokerCluster.StartAsync(
            2, voters: 1, [.. Acls, ("listeners", "PLAINTEXT://127.0.0.1:0,REGISTRY://127.0.0.1:0"), BrokerCluster.NoBrokerCrashes]);
        var site = new Site(cluster[1].BootstrapServers);
        using var first = await TestKafkaClient.ConnectAsync(cluster[1]);
        await first.RegisterAsync("a", RecordWith("a"));
        await site.RunAsync("acls add --allow-principal User:nobody --operation Read --topic _schemas");
        await cluster.UntilAsync(image => image.Acls.All.Count == 1);
        var leader = cluster[1].Host.Metadata.Current.Topic("_schemas")!.Partitions[0].Leader.Value;
        using var follower = await TestKafkaClient.ConnectAsync(cluster[3 - leader]);
        var (status, json) = await follower.CallAsync("POST", "/subjects/b/versions", BodyOf(RecordWith("b")));
        Assert.True(status == 500 && $"{json}".Contains("inter-broker user", StringComparison.Ordinal), $"{json}");

        await site.RunAsync("acls add --allow-principal User:ANONYMOUS --operation Read --operation Write --topic _schemas");
        await cluster.UntilAsync(image => image.Acls.All.Count == 3);
        Assert.Equal(2, await follower.RegisterAsync("b", RecordWith("b")));
    }
}
