using System.Collections.Immutable;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Security.Acls;

/// <summary>
/// An immutable set of all ACLs in a cluster. Authorization time is linear in the number of ACLs that match the resource and logarithmic in
/// the rest.
/// </summary>
internal sealed class AclSet
{
    public static readonly AclSet Empty = new(ImmutableSortedSet.Create<Acl>(PatternOrder.Instance));

    /// <summary>A name that only patterns for all names match.</summary>
    internal const string OtherName = "\0";

    private AclSet(ImmutableSortedSet<Acl> all) => All = all;

    public ImmutableSortedSet<Acl> All { get; }

    public AclSet Add(Acl acl) => new(All.Add(acl));

    public AclSet Remove(Acl acl) => new(All.Remove(acl));

    /// <summary>An ACL that denies wins over all that allow. Without an ACL that matches, the operation is denied.</summary>
    /// <returns>Null if no ACL of any principal matches the resource. A config of the broker then decides.</returns>
    public bool? Allows(string principal, string host, AclOperation operation, AclResourceType type, string name)
    {
        bool? allowed = null;
        foreach (var acl in Matching(type, name))
        {
            allowed ??= false;
            if (!acl.MatchesClient(principal, host) || !acl.MatchesOperation(operation)) continue;
            if (acl.PermissionType == AclPermission.Deny) return false;
            allowed = true;
        }
        return allowed;
    }

    /// <summary>True if there is a resource of this type, existing or not, for which an ACL allows the operation and no ACL denies
    /// it.</summary>
    /// <param name="includes">Selects the allowing ACLs by their name or prefix. Null selects all.</param>
    public bool AllowsAny(string principal, string host, AclOperation operation, AclResourceType type, Func<string, bool>? includes = null)
    {
        for (var i = First(type, AclPatternType.Literal, ""); i < All.Count && All[i].ResourceType == type; i++)
        {
            var acl = All[i];
            if (acl.PermissionType == AclPermission.Allow && acl.MatchesClient(principal, host) && acl.MatchesOperation(operation)
                && includes?.Invoke(acl.ResourceName) != false && !DeniesPattern(acl)) return true;
        }
        return false;

        // An ACL that denies a single name leaves the other names of an allowed prefix allowed.
        bool DeniesPattern(Acl allowing) => Matching(type, allowing.IsForAll() ? OtherName : allowing.ResourceName).Any(acl =>
            acl.PermissionType == AclPermission.Deny && acl.MatchesClient(principal, host) && acl.MatchesOperation(operation)
            && (acl.PatternType == AclPatternType.Prefixed || acl.IsForAll() || allowing.PatternType == AclPatternType.Literal));
    }

    /// <summary>The ACLs whose patterns match a resource.</summary>
    public IEnumerable<Acl> Matching(AclResourceType type, string name)
    {
        foreach (var acl in Of(type, AclPatternType.Literal, AclMatching.Any)) yield return acl;
        if (name != AclMatching.Any)
            foreach (var acl in Of(type, AclPatternType.Literal, name)) yield return acl;
        // The patterns are sorted, so each remaining prefix of the name is also a prefix of the last pattern up to `rest`.
        for (var rest = name; ;)
        {
            var last = First(type, AclPatternType.Prefixed, rest + '\0') - 1;
            if (last < 0 || All[last] is not { PatternType: AclPatternType.Prefixed } before || before.ResourceType != type) yield break;
            var found = before.ResourceName;
            var common = found.AsSpan().CommonPrefixLength(rest);
            if (common < found.Length)
            {
                rest = rest[..common];
                continue;
            }
            foreach (var acl in Of(type, AclPatternType.Prefixed, found)) yield return acl;
            if (found.Length == 0) yield break;
            rest = found[..^1];
        }
    }

    private IEnumerable<Acl> Of(AclResourceType type, AclPatternType pattern, string name)
    {
        for (var i = First(type, pattern, name); i < All.Count; i++)
        {
            var acl = All[i];
            if (acl.ResourceType != type || acl.PatternType != pattern || acl.ResourceName != name) yield break;
            yield return acl;
        }
    }

    /// <summary>The position of the first ACL with this pattern or a later one.</summary>
    private int First(AclResourceType type, AclPatternType pattern, string name)
    {
        var at = All.IndexOf(new Acl(type, name, pattern, "", "", AclOperation.Unknown, AclPermission.Unknown));
        return at < 0 ? ~at : at;
    }

    /// <summary>ACLs of one pattern follow each other, and patterns of one type are in the order of their names.</summary>
    private sealed class PatternOrder : IComparer<Acl>
    {
        public static readonly PatternOrder Instance = new();

        public int Compare(Acl? x, Acl? y)
        {
            if (x is null || y is null) return (x is null ? 0 : 1) - (y is null ? 0 : 1);
            var order = ((int)x.ResourceType, (int)x.PatternType).CompareTo(((int)y.ResourceType, (int)y.PatternType));
            if (order == 0) order = string.CompareOrdinal(x.ResourceName, y.ResourceName);
            if (order == 0) order = string.CompareOrdinal(x.Principal, y.Principal);
            if (order == 0) order = string.CompareOrdinal(x.Host, y.Host);
            return order != 0
                ? order
                : ((int)x.Operation, (int)x.PermissionType).CompareTo(((int)y.Operation, (int)y.PermissionType));
        }
    }
}
