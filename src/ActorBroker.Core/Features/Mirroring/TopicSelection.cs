using System.Collections.Immutable;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Kinds;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Mirroring;

/// <summary>Decides which of a source's topics a mirror copies, and with which configs.</summary>
internal static class TopicSelection
{
    /// <summary>Returns the source's topics that the mirror follows or should follow, ordered by name. A topic that no longer matches the
    /// pattern is still followed, because it would otherwise be neither current nor writable.</summary>
    /// <param name="findings">Receives the topics that can't be mirrored.</param>
    public static List<MetadataResponse.Topic> Select(
        MetadataImage image, MirrorImage mirror, IReadOnlyList<MetadataResponse.Topic> listed, Findings findings)
    {
        var matches = new MirrorSettings(mirror.Options).TopicFilter();
        List<MetadataResponse.Topic> selected = [];
        foreach (var topic in listed.OrderBy(topic => topic.Name, StringComparer.Ordinal))
        {
            var name = topic.Name!;
            var own = OwnTopic(image, mirror, name);
            var isWanted = own is null
                ? !IsReserved(topic) && matches(name)
                : own.Phase < MirrorPhase.Sealing;
            if (!isWanted) continue;
            if (ProblemWith(topic, own) is { } problem) findings.Add(name, problem);
            else selected.Add(topic);
        }
        var names = listed.Select(topic => topic.Name).ToHashSet();
        foreach (var topic in image.Mirrors.TopicsOf(mirror.Name).Where(topic => topic.Phase < MirrorPhase.Sealing))
            if (image.Topic(topic.Topic)!.Name is var name && !names.Contains(name) && !ScheduledTopic.Is(name))
                findings.Add(name, $"Topic '{name}' has been deleted on the source, or the mirror may no longer describe it.");
        return selected;
    }

    /// <returns>Null if no such topic exists here, or if it does not belong to this mirror.</returns>
    public static MirroredTopic? OwnTopic(MetadataImage image, MirrorImage mirror, string name) =>
        image.Topic(name) is { } topic && image.Mirrors.Topic(topic.Id) is { } mirrored && mirrored.Mirror == mirror.Name ? mirrored : null;

    /// <summary>Returns the name that a mirrored topic has in its source. That of a log of delayed records contains a topic ID.</summary>
    public static string SourceNameOf(MetadataImage image, MirroredTopic topic) =>
        image.Topic(topic.Topic)!.Name is var name && ScheduledTopic.Is(name)
            ? ScheduledTopic.NameOf(ScheduledTopic.IdOf(topic.SourceId))
            : name;

    /// <summary>True if a queue or an exchange owns the topic.</summary>
    public static bool HasOwner(TopicKind kind) => kind is TopicKind.Queue or TopicKind.ExchangeInbox or TopicKind.DelayLog;

    /// <summary>Returns the copy that a selected topic should have, or null if there can be none.</summary>
    /// <param name="described">The source's response to DescribeConfigs for the topic.</param>
    public static SourceTopic? CopyOf(
        MetadataImage image, MirrorImage mirror, MetadataResponse.Topic topic, DescribeConfigsResponse.Result described, Findings findings)
    {
        var name = topic.Name!;
        if (described.ErrorCode is not ErrorCode.None)
        {
            findings.Add(name, $"Can't read the configs of topic '{name}' on the source: {described.ErrorCode}.");
            return null;
        }
        var rules = TopicKinds.Of(topic.Kind);
        var configs = ImmutableSortedDictionary.CreateBuilder<string, string>();
        foreach (var config in described.Configs)
        {
            var isSet = config.ConfigSource is ConfigSource.TopicConfig;
            if (config.Value is not { } value || !CopiedConfigs.Include(config)) continue;
            if (config is { Name: "remote.storage.enable", Value: "true" })
                findings.Warn($"Topic '{name}' uses tiered storage on the source. Its copy keeps all records on the brokers' disks.");
            if (TopicConfigs.WithoutEffect.Contains(config.Name)) continue;
            if (TopicConfigs.ByName.TryGetValue(config.Name, out var key) && key.Key.Problem(value) is { } problem)
            {
                findings.Add(name, $"Topic '{name}' has a config that is not supported here. {problem}");
                return null;
            }
            if (key is not null && rules.AllowsInitially(config.Name, value)) configs[config.Name] = key.Key.Normalize(value);
            else if (isSet) findings.Warn($"Config '{config.Name}' of topic '{name}' is not supported here, and is not copied.");
        }
        var role = topic.Kind is TopicKind.Plain ? TopicRole.Plain : new TopicRole(topic.Kind, topic.Owner);
        var replicas = ReplicationFactorOf(image, mirror, topic, findings);
        return new(name, topic.TopicId, topic.FirstId(), topic.Partitions.Length, replicas, role, configs.ToImmutable());
    }

    /// <summary>Returns why a mirror can't take over an existing topic, or null if it can.</summary>
    /// <param name="adopted">The names of all topics that the mirror takes over.</param>
    public static string? AdoptionProblem(MetadataImage image, TopicImage topic, SourceTopic source, IReadOnlySet<string> adopted)
    {
        var kind = image.RoleOf(topic.Name).Kind;
        var reason = image.MirrorOf(topic.Name) is { } other ? $"it belongs to mirror '{other}'"
            : kind != source.Role.Kind ? $"its kind is {kind.Name()} here, but {source.Role.Kind.Name()} on the source"
            : topic.Partitions.Length > source.Partitions ? "it has more partitions here than on the source"
            : image.Routes.To(new(TargetKind.Topic, topic.Name)).Any(IsForwarded) ? "an exchange routes records to it"
            : null;
        return reason is null ? null : $"Can't adopt topic '{topic.Name}' because {reason}.";

        bool IsForwarded(RouteTable.Route route) => image.Exchange(route.Exchange)!.HasOwnTopic && !adopted.Contains(route.Exchange);
    }

    /// <summary>An exchange's delay topic has a reserved name too, but its records must be copied.</summary>
    private static bool IsReserved(MetadataResponse.Topic topic) =>
        topic.IsInternal || (topic.Name!.StartsWith("__", StringComparison.Ordinal) && topic.Kind is not TopicKind.DelayLog);

    private static string? ProblemWith(MetadataResponse.Topic topic, MirroredTopic? own) =>
        topic.ErrorCode is not ErrorCode.None || topic.Partitions.Length == 0
            ? $"The source can't describe topic '{topic.Name}': {topic.ErrorCode}."
        : own is not null && own.SourceId != topic.TopicId ? RecreatedProblem(topic.Name!)
        : !Enum.IsDefined(topic.Kind) ? $"Topic '{topic.Name}' has a kind that this release doesn't know."
        : null;

    public static string RecreatedProblem(string topic) =>
        $"Topic '{topic}' has been deleted and re-created on the source. Save any records that you need, then delete the topic here to "
        + "copy the new one, or force its promotion.";

    private static int ReplicationFactorOf(MetadataImage image, MirrorImage mirror, MetadataResponse.Topic topic, Findings findings)
    {
        if (new MirrorSettings(mirror.Options).ReplicationFactor is { } chosen) return chosen;
        // A partition that is being reassigned lists both its old and its new replicas.
        var original = topic.Partitions.Min(partition => partition.ReplicaNodes.Length);
        var replicas = image.Topic(topic.Name!)?.ReplicationFactor ?? Math.Min(original, image.DataBrokers.Count());
        if (replicas < original)
            findings.Warn($"Topic '{topic.Name}' has {original} replicas on the source, but only {replicas} here.");
        return Math.Max(replicas, 1);
    }
}
