using System.Collections.Frozen;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Security;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Exchanges.Handlers;
using ActorBroker.Kafka.Handlers.Metadata;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Security.Acls;

namespace ActorBroker.Tests.Unit.Security;

public class PermissionsTableTests
{
    [Fact]
    public void The_documentation_has_the_permissions_of_each_api() =>
        GeneratedText.Verify("permissions.md", ("permissions", GeneratedText.Table(
        ["API", "Operation", "Resource", "If denied"],
        ApiPermissions.All.SelectMany(
            api => api.Needs.Distinct(), (api, need) => (string[])[$"{api.Key}", $"{need.Operation}", $"{need.Type}", EffectOf(need)]))));

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public void A_missing_topic_needs_the_permission_to_create_it_only_if_the_broker_would(bool createsTopics, int served)
    {
        var acls = AclSet.Empty.Add(new(
            AclResourceType.Topic, "later", AclPatternType.Literal, "User:ANONYMOUS", "*", AclOperation.Read, AclPermission.Allow));
        var permissions = new ClientPermissions(new(FrozenSet<string>.Empty, false), KafkaPrincipal.Anonymous, "10.0.0.1", () => acls);
        var allowed = ApiPermissions.Of<MetadataHandler>().Check(
            new() { Topics = [new("later")], AllowAutoTopicCreation = true }, new(permissions, MetadataImage.Empty, createsTopics));
        Assert.Equal(served, allowed.Request.Topics!.Length);
    }

    /// <summary>The exchange would send all records of the topic to a topic that the client may read.</summary>
    [Theory]
    [InlineData(AclOperation.Write, false)]
    [InlineData(AclOperation.Read, true)]
    public void To_bind_a_topic_its_records_must_be_readable(AclOperation allowed, bool isServed)
    {
        var acls = new[] { ("payroll", AclOperation.AlterConfigs), ("payroll", allowed), ("own", AclOperation.Write) }.Aggregate(
            AclSet.Empty, (all, acl) => all.Add(new(
                AclResourceType.Topic, acl.Item1, AclPatternType.Literal, "User:ANONYMOUS", "*", acl.Item2, AclPermission.Allow)));
        var permissions = new ClientPermissions(new(FrozenSet<string>.Empty, false), KafkaPrincipal.Anonymous, "10.0.0.1", () => acls);
        var result = ApiPermissions.Of<AlterBindingHandler>().Check(
            new("payroll", new("own"), IsBound: true), new(permissions, MetadataImage.Empty, false));
        Assert.Equal(isServed, result.Answer is null);
    }

    private static string EffectOf(Need need) => need.Refused switch
    {
        Refused.Request => $"request rejected: {(int)need.Error}",
        Refused.Part => $"item rejected: {(int)need.Error}",
        _ => "omitted",
    };
}
