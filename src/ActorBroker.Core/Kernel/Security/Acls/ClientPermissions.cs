using System.Runtime.InteropServices;
using System.Text;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Security.Acls;

/// <summary>An operation on a resource of some type.</summary>
internal readonly record struct Permission(AclOperation Operation, AclResourceType Type)
{
    public static Permission ReadTopic => new(AclOperation.Read, AclResourceType.Topic);
    public static Permission WriteTopic => new(AclOperation.Write, AclResourceType.Topic);
    public static Permission CreateTopic => new(AclOperation.Create, AclResourceType.Topic);
    public static Permission DeleteTopic => new(AclOperation.Delete, AclResourceType.Topic);
    public static Permission AlterTopic => new(AclOperation.Alter, AclResourceType.Topic);
    public static Permission AlterTopicConfigs => new(AclOperation.AlterConfigs, AclResourceType.Topic);
    public static Permission DescribeTopic => new(AclOperation.Describe, AclResourceType.Topic);
    public static Permission DescribeTopicConfigs => new(AclOperation.DescribeConfigs, AclResourceType.Topic);
    public static Permission ReadGroup => new(AclOperation.Read, AclResourceType.Group);
    public static Permission DeleteGroup => new(AclOperation.Delete, AclResourceType.Group);
    public static Permission DescribeGroup => new(AclOperation.Describe, AclResourceType.Group);
    public static Permission WriteTransactionalId => new(AclOperation.Write, AclResourceType.TransactionalId);
    public static Permission DescribeTransactionalId => new(AclOperation.Describe, AclResourceType.TransactionalId);
    public static Permission IdempotentWrite => new(AclOperation.IdempotentWrite, AclResourceType.Cluster);
    public static Permission ClusterAction => new(AclOperation.ClusterAction, AclResourceType.Cluster);
}

/// <summary>The permissions of one client. It caches what is allowed until the ACLs change, so that the repeated check of a topic neither
/// allocates nor locks. It is not thread-safe, because a connection handles one request at a time.</summary>
/// <param name="host">The client's address.</param>
/// <param name="acls">Returns the present ACLs.</param>
/// <param name="denied">Reports a refusal: once for each permission and resource, until the ACLs change.</param>
/// <param name="counted">Reports every refusal, with the ACLs that caused it.</param>
internal sealed class ClientPermissions(
    AclPolicy policy, KafkaPrincipal principal, string host, Func<AclSet> acls, Action<Permission, string>? denied = null,
    Action<Attempt, AclSet>? counted = null)
{
    /// <summary>The limits of the cache: the resources of each type, and the characters in a name. Longer names are checked each
    /// time.</summary>
    private const int MaxNames = 2000, MaxNameLength = 249;

    private static readonly AclResourceType[] Types = Enum.GetValues<AclResourceType>();

    private readonly string _principal = principal.ToString();
    private readonly bool _hasAll = principal == KafkaPrincipal.Broker || policy.SuperUsers.Contains(principal.ToString());

    /// <summary>Allowed operations as bits, by the resource's type and name. The name may be in UTF-8.</summary>
    private readonly Dictionary<string, int>.AlternateLookup<ReadOnlySpan<byte>>[] _allowed =
    [
        .. Types.Select(
            _ => new Dictionary<string, int>(NameComparer.Instance).GetAlternateLookup<ReadOnlySpan<byte>>()),
    ];
    private readonly HashSet<(Permission, string)> _reported = [];
    private AclSet _acls = AclSet.Empty;

    /// <summary>The client's identity, such as <c>User:alice</c>.</summary>
    public string Principal => _principal;

    public string Host => host;

    /// <summary>Checks a permission without which the client gets an error.</summary>
    public bool Check(Permission permission, string name)
    {
        if (Has(permission, name)) return true;
        if (_reported.Count >= MaxNames) _reported.Clear();
        if (name.Length > MaxNameLength) name = name[..MaxNameLength];
        counted?.Invoke(new(_principal, host, permission, name), _acls);
        if (denied is not null && _reported.Add((permission, name))) denied(permission, name);
        return false;
    }

    /// <inheritdoc cref="Check(Permission, string)"/>
    /// <param name="utf8">The resource's name in the bytes of a request.</param>
    public bool Check(Permission permission, ReadOnlySpan<byte> utf8)
    {
        if (_hasAll) return true;
        return (AllowedOf(permission.Type).TryGetValue(utf8, out var operations) && (operations & Bit(permission)) != 0)
            || Check(permission, Encoding.UTF8.GetString(utf8));
    }

    /// <summary>True if the client has the permission. A refusal is not reported, so this suits requests that are also served without the
    /// permission.</summary>
    public bool Has(Permission permission, string name)
    {
        if (_hasAll) return true;
        var known = AllowedOf(permission.Type).Dictionary;
        if (known.TryGetValue(name, out var operations) && (operations & Bit(permission)) != 0) return true;
        if (!policy.Allows(_acls, _principal, host, permission, name)) return false;
        if (name.Length > MaxNameLength) return true;
        if (known.Count >= MaxNames) known.Clear();
        CollectionsMarshal.GetValueRefOrAddDefault(known, name, out _) |= Bit(permission);
        return true;
    }

    /// <summary>True if the client may turn an auto-created topic into a queue or an exchange, which can delete its records.</summary>
    public bool MayAdopt(string topic) => Has(Permission.AlterTopic, topic) && Has(Permission.DeleteTopic, topic);

    /// <summary>True if the client has the permission for any resource, existing or not.</summary>
    public bool HasForAny(Permission permission) => _hasAll || acls().AllowsAny(_principal, host, permission.Operation, permission.Type)
        || (policy.AllowsWithoutAcl
            && acls().Allows(_principal, host, permission.Operation, permission.Type, AclSet.OtherName) is not false);

    /// <summary>True if the client has the permission for any resource of a namespace, existing or not.</summary>
    /// <param name="prefix">The start of all names in the namespace.</param>
    /// <param name="includes">Returns whether the name or prefix of an ACL lies within the namespace.</param>
    public bool HasWithin(Permission permission, string prefix, Func<string, bool> includes) =>
        Has(permission, prefix + AclSet.OtherName) || acls().AllowsAny(_principal, host, permission.Operation, permission.Type, includes);

    /// <summary>Returns the allowed operations among these operations, as bits (KIP-430).</summary>
    public int Among(int operations, AclResourceType type, string name)
    {
        var allowed = 0;
        for (var bits = operations; bits != 0; bits &= bits - 1)
        {
            var operation = int.TrailingZeroCount(bits);
            if (Has(new((AclOperation)operation, type), name)) allowed |= 1 << operation;
        }
        return allowed;
    }

    private static int Bit(Permission permission) => 1 << (int)permission.Operation;

    private ref readonly Dictionary<string, int>.AlternateLookup<ReadOnlySpan<byte>> AllowedOf(AclResourceType type)
    {
        var current = acls();
        if (!ReferenceEquals(current, _acls))
        {
            _acls = current;
            foreach (var names in _allowed) names.Dictionary.Clear();
            _reported.Clear();
        }
        return ref _allowed[type is AclResourceType.Subject ? Types.Length - 1 : (int)type];
    }
}
