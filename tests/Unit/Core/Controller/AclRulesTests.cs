using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Unit.Core.Controller;

public class AclRulesTests
{
    private static readonly Acl Read = new(
        AclResourceType.Topic, "orders", AclPatternType.Literal, "User:alice", "*", AclOperation.Read, AclPermission.Allow);

    [Fact]
    public void An_acl_is_created_once_and_deleted_by_a_filter()
    {
        var cluster = Clusters.Of(1);
        var prefixed = Read with { ResourceName = "ord", PatternType = AclPatternType.Prefixed };
        var wildcard = Read with { ResourceName = "*" };
        var other = Read with { ResourceName = "payments" };
        Assert.All(Create(cluster, Read, prefixed, wildcard, other, Read), result => Assert.True(result.IsOk));
        var version = cluster.Image.Version;
        Create(cluster, Read);
        Assert.Equal(version, cluster.Image.Version);

        Assert.Equal<Acl>([Read], Delete(cluster, AclFilter.All with { ResourceNameFilter = "orders" }).Acls);
        Assert.Equal<Acl>(
            [wildcard, prefixed],
            Delete(cluster, AclFilter.All with { ResourceNameFilter = "orders", PatternTypeFilter = AclPatternType.Match }).Acls);
        Assert.Equal<Acl>([other], cluster.Image.Acls.All);
    }

    [Fact]
    public void An_acl_for_a_subject_requires_upgraded_brokers_and_denies_only_operations_that_exist()
    {
        var denial = Read with { ResourceType = AclResourceType.Subject, ResourceName = "a b", PermissionType = AclPermission.Deny };
        var old = Clusters.Of(1, versions: new(MetadataVersion.V8, MetadataVersion.V8));
        Assert.Equal([ErrorCode.UnsupportedVersion, ErrorCode.None], Create(old, denial, Read).Select(result => result.Error));
        Assert.Equal(
            [ErrorCode.None, ErrorCode.InvalidRequest],
            Create(Clusters.Of(1), denial, denial with { Operation = AclOperation.Create }).Select(result => result.Error));
    }

    [Fact]
    public void An_invalid_acl_or_filter_is_refused_and_the_others_are_not()
    {
        var cluster = Clusters.Of(1);
        Acl[] invalid =
        [
            Read with { ResourceType = AclResourceType.Any }, Read with { ResourceType = (AclResourceType)44 },
            Read with { PatternType = AclPatternType.Match }, Read with { Operation = AclOperation.Unknown },
            Read with { PermissionType = AclPermission.Any }, Read with { ResourceName = "" }, Read with { Principal = "alice" },
            Read with { Principal = "User:" }, Read with { Host = "" }, Read with { ResourceType = AclResourceType.Cluster },
        ];
        var results = Create(cluster, [.. invalid, Read]);
        Assert.All(results[..^1], result => Assert.Equal(ErrorCode.InvalidRequest, result.Error));
        Assert.Equal<Acl>([Read], cluster.Image.Acls.All);
        Assert.Equal(ErrorCode.InvalidRequest, Delete(cluster, AclFilter.All with { Operation = AclOperation.Unknown }).Result.Error);
        Assert.Equal<Acl>([Read], cluster.Image.Acls.All);
    }

    [Fact]
    public void An_acl_that_could_never_deny_anything_is_refused()
    {
        string[] hosts =
            ["127.0.0.0/8", "localhost", "10.0.*", "10.1", "010.0.0.1", "10.0.0.1:9092", "[::1]:9092", "/10.0.0.1", "0.0.0.0", "::"];
        string[] principals = ["user:alice", "Group:admins", "User: alice"];
        Acl[] useless =
        [
            .. hosts.Select(host => Read with { Host = host }), .. principals.Select(principal => Read with { Principal = principal }),
            Read with { ResourceName = "orders-*" }, Read with { Operation = AclOperation.IdempotentWrite },
            Read with { ResourceType = AclResourceType.Group, ResourceName = "*", PatternType = AclPatternType.Prefixed },
            Read with { ResourceType = AclResourceType.Group, Operation = AclOperation.Write },
        ];
        var denying = Array.ConvertAll(useless, acl => acl with { PermissionType = AclPermission.Deny });
        Assert.All(Create(Clusters.Of(1), denying), result => Assert.Equal(ErrorCode.InvalidRequest, result.Error));
        Assert.All(Create(Clusters.Of(1), useless), result => Assert.True(result.IsOk));
    }

    [Theory]
    [InlineData("10.0.0.1", "10.0.0.1")]
    [InlineData("::ffff:10.0.0.1", "10.0.0.1")]
    [InlineData("0:0:0:0:0:0:0:1", "::1")]
    [InlineData("FE80::1", "fe80::1%2")]
    public void A_host_is_denied_however_its_address_is_written(string written, string client)
    {
        var cluster = Clusters.Of(1);
        Create(cluster, Read, Read with { Host = written, PermissionType = AclPermission.Deny });
        Assert.False(cluster.Image.Acls.Allows(Read.Principal, client, Read.Operation, Read.ResourceType, Read.ResourceName));
        Assert.True(cluster.Image.Acls.Allows(Read.Principal, "::2", Read.Operation, Read.ResourceType, Read.ResourceName));
    }

    [Fact]
    public void Repeated_filters_do_not_list_the_same_acls_without_a_limit()
    {
        var cluster = Clusters.Of(1);
        Create(cluster, [.. Enumerable.Range(0, 100).Select(i => Read with { ResourceName = $"t{i}" })]);
        var answer =
            (ControllerCommand.DeleteAcls.Answer)cluster.Do(new ControllerCommand.DeleteAcls([.. Enumerable.Repeat(AclFilter.All, 1000)]));
        Assert.Equal(10_100, answer.Results.Sum(result => result.Acls.Length));
        Assert.Equal(ErrorCode.PolicyViolation, answer.Results[^1].Result.Error);
    }

    private static ApiResult[] Create(Clusters cluster, params Acl[] acls) =>
        [.. Assert.IsType<ControllerCommand.CreateAcls.Answer>(cluster.Do(new ControllerCommand.CreateAcls([.. acls]))).Results];

    private static DeletedAcls Delete(Clusters cluster, AclFilter filter) => Assert.Single(
        Assert.IsType<ControllerCommand.DeleteAcls.Answer>(cluster.Do(new ControllerCommand.DeleteAcls([filter]))).Results);
}
