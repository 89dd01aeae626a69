using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Mirroring;

/// <summary>Decides which of a source's ACLs a mirror copies: those for its topics, its groups and all transactional IDs, and those for
/// subjects if it follows the schema registry. ACLs for the cluster are left out, because they would make the source's administrators
/// administrators here.</summary>
internal static class AclSelection
{
    /// <param name="topics">The names of the topics that the mirror follows.</param>
    /// <param name="registry">The name of this cluster's schema registry topic.</param>
    public static (List<Acl> Created, List<Acl> Deleted) Changes(
        MetadataImage image, MirrorImage mirror, IReadOnlySet<string> topics, string registry, IReadOnlyList<Acl> source, Findings findings)
    {
        var groups = new MirrorSettings(mirror.Options).GroupFilter();
        var foreign = image.Topics.Values.Where(topic => !topic.IsInternal && !topics.Contains(topic.Name))
            .Where(topic => image.Mirrors.Topic(topic.Id)?.Mirror != mirror.Name).Select(topic => topic.Name).ToList();
        var wanted = source.Where(acl => !image.Acls.All.Contains(acl) && IsSelected(acl)).SelectMany(Narrowed).Distinct().ToList();
        List<Acl> created = [];
        foreach (var acl in wanted.Where(acl => !image.Acls.All.Contains(acl)))
        {
            var result = AclRules.Check(image, acl);
            if (result.IsOk) created.Add(acl);
            else findings.Warn($"An ACL for {acl.Principal} on {acl.ResourceType} '{acl.ResourceName}' is not copied. {result.Message}");
        }
        var others = source.Count(acl => acl.ResourceType
            is not (AclResourceType.Topic or AclResourceType.Group or AclResourceType.TransactionalId or AclResourceType.Subject));
        if (others > 0) findings.Warn($"{others} ACL(s) for resources other than topics, groups and transactional IDs are not copied.");

        // A promoted topic keeps its ACLs when they are removed on the source.
        var kept = image.Mirrors.TopicsOf(mirror.Name).Where(topic => topic.Phase >= MirrorPhase.Sealing)
            .Select(topic => image.Topic(topic.Topic)!.Name).ToHashSet();
        var present = source.Concat(wanted).ToHashSet();
        var removed = image.Acls.All.Where(acl => image.Mirrors.Acls.GetValueOrDefault(acl) == mirror.Name && !present.Contains(acl));
        return (created, [.. removed.Where(acl => !IsKept(acl))]);

        bool IsKept(Acl acl) => acl.ResourceType is AclResourceType.Subject ? kept.Contains(registry) : IsForOnly(acl, kept);

        // A wildcard or a prefix must not grant access to this cluster's own topics.
        IEnumerable<Acl> Narrowed(Acl acl) =>
            acl is { ResourceType: AclResourceType.Topic, PermissionType: AclPermission.Allow }
            && foreign.Exists(name => acl.MatchesName(name))
                ? topics.Where(name => acl.MatchesName(name)).Order(StringComparer.Ordinal)
                    .Select(name => acl with { PatternType = AclPatternType.Literal, ResourceName = name })
                : [acl];

        bool IsSelected(Acl acl) => acl.ResourceType switch
        {
            AclResourceType.Topic => IsForOneName(acl) ? topics.Contains(acl.ResourceName) : topics.Any(name => acl.MatchesName(name)),
            AclResourceType.Group => !IsForOneName(acl) || groups(acl.ResourceName),
            AclResourceType.TransactionalId => true,
            AclResourceType.Subject => topics.Contains(registry),
            _ => false,
        };
    }

    private static bool IsForOneName(Acl acl) => acl.PatternType is AclPatternType.Literal && !acl.IsForAll();

    private static bool IsForOnly(Acl acl, HashSet<string> topics) =>
        acl.ResourceType is AclResourceType.Topic && IsForOneName(acl) && topics.Contains(acl.ResourceName);
}
