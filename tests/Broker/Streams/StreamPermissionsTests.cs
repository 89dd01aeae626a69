using ActorBroker.Client;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Streams;

namespace ActorBroker.Tests.Broker.Streams;

/// <summary>The permissions that an application needs, and what happens without each of them.</summary>
public sealed class StreamPermissionsTests : StreamsKit
{
    private static readonly Acl[] Needed =
    [
        Allow(AclResourceType.Topic, "views", AclOperation.Read),
        Allow(AclResourceType.Topic, "counts", AclOperation.Create),
        Allow(AclResourceType.Topic, "counts", AclOperation.Write),
        Allow(AclResourceType.Topic, "shop-", AclOperation.Create),
        Allow(AclResourceType.Topic, "shop-", AclOperation.Read),
        Allow(AclResourceType.Topic, "shop-", AclOperation.Write),
        Allow(AclResourceType.Topic, "shop-", AclOperation.DescribeConfigs),
        Allow(AclResourceType.Group, "shop-", AclOperation.Read),
        Allow(AclResourceType.TransactionalId, "shop-", AclOperation.Write),
    ];

    /// <summary>The additional permissions that a reset needs, in the order in which it uses them.</summary>
    private static readonly Acl[] NeededForReset =
    [
        Allow(AclResourceType.Topic, "views", AclOperation.DescribeConfigs),
        Allow(AclResourceType.Group, "shop-", AclOperation.Delete),
        Allow(AclResourceType.Topic, "shop-", AclOperation.Alter),
        Allow(AclResourceType.Topic, "shop-", AclOperation.Delete),
        Allow(AclResourceType.Topic, "counts", AclOperation.DescribeConfigs),
        Allow(AclResourceType.Topic, "counts", AclOperation.Read),
    ];

    public StreamPermissionsTests()
    {
        BrokerConfigs["authorizer.class.name"] = "acls";
        BrokerConfigs["allow.everyone.if.no.acl.found"] = "true";
    }

    [Fact]
    public async Task These_permissions_are_enough_and_each_missing_one_stops_the_instance_with_its_name()
    {
        var counts = (await CreateAsync<string>("views", 1)).Repartition("by-page", page => page).Count("counts");
        await SendAsync([new Record<string>("views", null, "/")]);
        var admin = Broker.Client.Admin;
        // A resource with any ACL is closed to all other operations.
        await admin.CreateAclsAsync(
        [
            .. Needed.Select(acl => acl with { Principal = "User:other" }),
            Allow(AclResourceType.Cluster, "kafka-cluster", AclOperation.Alter),
        ]);
        var system = NewSystem();
        // The missing permission to create a topic comes first, because it matters only while the topic is missing.
        foreach (var missing in Needed.OrderBy(acl => (acl.Operation != AclOperation.Create, acl.ResourceName != "shop-")))
        {
            await admin.DeleteAclsAsync(AclFilter.All with { PrincipalFilter = "User:*", ResourceTypeFilter = missing.ResourceType });
            await admin.CreateAclsAsync([.. Needed.Where(acl => acl != missing)]);
            var error = await Assert.ThrowsAsync<KafkaException>(async () =>
            {
                await using var refused = await Topology.StartAsync(system, OptionsIn("state"));
                await refused.Completion.WaitAsync(TimeSpan.FromMinutes(1));
            });
            Assert.Contains(missing.ResourceName, error.Message);
        }
        await admin.CreateAclsAsync(Needed);
        await using var instance = await Topology.StartAsync(system, OptionsIn("state") with { PurgeInterval = TimeSpan.FromSeconds(0.1) });
        await UntilAsync(async () => await instance.AskAsync(counts, "/") == 1);
        // Only the purge needs the permission to delete, so the steps run without it.
        await LoggedAsync("Failed to delete records from 'shop-by-page-repartition': The user is not authorized");
    }

    [Fact]
    public async Task A_reset_lists_the_required_permissions_until_all_are_granted()
    {
        var counts = (await CreateAsync<string>("views", 1)).Repartition("by-page", page => page).Count("counts");
        await SendAsync([new Record<string>("views", null, "/")]);
        var admin = Broker.Client.Admin;
        await admin.CreateAclsAsync([.. Needed, Allow(AclResourceType.Cluster, "kafka-cluster", AclOperation.Alter)]);
        await CountAsync();

        foreach (var missing in NeededForReset)
        {
            var error = await Assert.ThrowsAsync<KafkaException>(() => admin.ResetStreamsApplicationAsync("shop"));
            Assert.Contains("A reset requires the application's own permissions", error.Message);
            await admin.CreateAclsAsync([missing]);
        }
        var plan = await admin.ResetStreamsApplicationAsync("shop");

        Assert.Equal(["by-page", "counts"], plan.Steps);
        await using (var results = await Broker.Client.OpenTableAsync<long>("counts")) Assert.Empty(results);
        await CountAsync();

        async Task CountAsync()
        {
            await using var instance = await StartAsync("state");
            await UntilAsync(async () => await instance.AskAsync(counts, "/") == 1);
        }
    }

    private static Acl Allow(AclResourceType type, string name, AclOperation operation) => new(
        type, name, name.EndsWith('-') ? AclPatternType.Prefixed : AclPatternType.Literal, "User:*", "*", operation, AclPermission.Allow);
}
