using System.Collections.Frozen;
using ActorBroker.Core.Security;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol.Kafka;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Core.Security;

public class AclProperties
{
    private static readonly Gen<string> Name = Gen.Elements("", "a", "ab", "abc", "abd", "b", "ba", "*", "é");
    private static readonly Gen<string> User = Gen.Elements("User:alice", "User:bob");
    private static readonly Gen<string> Host = Gen.Elements("10.0.0.1", "10.0.0.2");

    private static readonly Gen<Acl> AnyAcl =
        from type in Gen.Elements(AclResourceType.Topic, AclResourceType.Group)
        from pattern in Gen.Elements(AclPatternType.Literal, AclPatternType.Prefixed)
        from name in Name
        from principal in Gen.OneOf(User, Gen.Constant(AclMatching.AnyUser))
        from host in Gen.OneOf(Host, Gen.Constant(AclMatching.Any))
        from operation in Gen.Elements(Enum.GetValues<AclOperation>()[2..])
        from permission in Gen.Elements(AclPermission.Allow, AclPermission.Allow, AclPermission.Deny)
        select new Acl(type, name, pattern, principal, host, operation, permission);

    [Fact]
    [Trait("Category", "Property")]
    public void Permissions_are_those_that_a_search_of_all_acls_finds() =>
        Prop.ForAll(
            (from acls in AnyAcl.ListOf()
             from removed in Gen.Choose(0, 3)
             from user in User
             from host in Host
             from operation in Gen.Elements(Enum.GetValues<AclOperation>()[3..])
             from name in Name
             from open in Gen.Elements(true, false)
             select (acls: acls.ToList(), removed, user, host, operation, name, open)).ToArbitrary(),
            c =>
            {
                var set = c.acls.Aggregate(AclSet.Empty, (all, acl) => all.Add(acl));
                var removed = c.acls.Take(c.removed).ToHashSet();
                set = removed.Aggregate(set, (all, acl) => all.Remove(acl));
                var left = c.acls.Where(acl => !removed.Contains(acl)).ToList();
                var permissions = new ClientPermissions(
                    new([], c.open), new KafkaPrincipal(KafkaPrincipal.User, c.user["User:".Length..]), c.host, () => set);
                var permission = new Permission(c.operation, AclResourceType.Topic);

                var expected = IsAllowed(left, c.user, c.host, c.operation, c.name, c.open);
                for (var repeated = 0; repeated < 2; repeated++)
                {
                    Assert.Equal(expected, permissions.Has(permission, c.name));
                    Assert.Equal(expected, permissions.Check(permission, c.name));
                    Assert.Equal(expected, permissions.Check(permission, System.Text.Encoding.UTF8.GetBytes(c.name)));
                }
            }).Check(Runs.Of(3000));

    [Fact]
    [Trait("Category", "Property")]
    public void A_permission_for_any_topic_exists_if_there_is_a_name_with_this_permission() =>
        Prop.ForAll(
            (from acls in AnyAcl.ListOf()
             from open in Gen.Elements(true, false)
             select (acls: acls.ToList(), open)).ToArbitrary(),
            c =>
            {
                var set = c.acls.Aggregate(AclSet.Empty, (all, acl) => all.Add(acl));
                var permissions =
                    new ClientPermissions(new([], c.open), new KafkaPrincipal(KafkaPrincipal.User, "alice"), "10.0.0.1", () => set);
                // Each pattern's own name, and a longer one that no other pattern has.
                var names = c.acls.Where(acl => !acl.IsForAll())
                    .SelectMany(acl => new[] { acl.ResourceName, acl.ResourceName + "?" }).Append("?");
                Assert.Equal(
                    names.Any(name => IsAllowed(c.acls, "User:alice", "10.0.0.1", AclOperation.Write, name, c.open)),
                    permissions.HasForAny(new Permission(AclOperation.Write, AclResourceType.Topic)));
            }).Check(Runs.Of(3000));

    [Fact]
    public void A_super_user_has_all_permissions_whatever_the_acls_deny()
    {
        var set = AclSet.Empty.Add(new(
            AclResourceType.Topic, AclMatching.Any, AclPatternType.Literal, AclMatching.AnyUser, AclMatching.Any, AclOperation.All,
            AclPermission.Deny));
        var policy = new AclPolicy(FrozenSet.Create("User:admin"), AllowsWithoutAcl: false);
        var read = new Permission(AclOperation.Read, AclResourceType.Topic);
        Assert.True(new ClientPermissions(policy, new("User", "admin"), "h", () => set).Check(read, "orders"));
        Assert.False(new ClientPermissions(policy, new("User", "Admin"), "h", () => set).Check(read, "orders"));
    }

    [Fact]
    public void A_change_of_the_acls_counts_at_once_and_a_refusal_is_reported_once()
    {
        var acl = new Acl(
            AclResourceType.Topic, "or", AclPatternType.Prefixed, "User:alice", AclMatching.Any, AclOperation.Write, AclPermission.Allow);
        var set = AclSet.Empty;
        var reported = new List<string>();
        var permissions = new ClientPermissions(new([], false), new("User", "alice"), "h", () => set, (_, name) => reported.Add(name));
        var write = new Permission(AclOperation.Write, AclResourceType.Topic);
        Assert.False(permissions.Check(write, "orders"));
        Assert.False(permissions.Check(write, "orders"u8));
        set = set.Add(acl);
        Assert.True(permissions.Check(write, "orders"u8));
        set = set.Remove(acl);
        Assert.False(permissions.Check(write, "orders"));
        Assert.Equal(["orders", "orders"], reported);
        Assert.Equal(1 << (int)AclOperation.Describe | 1 << (int)AclOperation.Write,
            Among(AuthorizedOperations.AllOfTopic));

        int Among(int operations)
        {
            set = set.Add(acl);
            return permissions.Among(operations, AclResourceType.Topic, "orders");
        }
    }

    [Fact]
    public void A_repeated_check_does_not_allocate()
    {
        var set = AclSet.Empty.Add(new(
            AclResourceType.Topic, "orders", AclPatternType.Literal, "User:alice", AclMatching.Any, AclOperation.Write,
            AclPermission.Allow));
        var permissions = new ClientPermissions(new([], false), new("User", "alice"), "h", () => set);
        var write = new Permission(AclOperation.Write, AclResourceType.Topic);
        permissions.Check(write, "orders"u8);
        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var i = 0; i < 1000; i++) permissions.Check(write, "orders"u8);
        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
    }

    /// <summary>Kafka's rules in the words of its documentation.</summary>
    private static bool IsAllowed(List<Acl> acls, string user, string host, AclOperation operation, string name, bool open)
    {
        var ofTopic = acls.Where(acl => acl.ResourceType == AclResourceType.Topic && (acl.PatternType == AclPatternType.Prefixed
            ? name.StartsWith(acl.ResourceName, StringComparison.Ordinal) : acl.ResourceName == name || acl.ResourceName == "*")).ToList();
        if (ofTopic.Count == 0) return open;
        var ofClient = ofTopic.Where(acl => acl.Principal is "User:*" || acl.Principal == user)
            .Where(acl => acl.Host is "*" || acl.Host == host).ToList();
        if (ofClient.Exists(
            acl => acl.PermissionType == AclPermission.Deny && (acl.Operation == operation || acl.Operation == AclOperation.All)))
            return false;
        AclOperation[] enough = operation switch
        {
            AclOperation.Describe =>
                [AclOperation.Describe, AclOperation.Read, AclOperation.Write, AclOperation.Delete, AclOperation.Alter],
            AclOperation.DescribeConfigs => [AclOperation.DescribeConfigs, AclOperation.AlterConfigs],
            _ => [operation],
        };
        return ofClient.Exists(
            acl => acl.PermissionType == AclPermission.Allow && (acl.Operation == AclOperation.All || enough.Contains(acl.Operation)));
    }
}
