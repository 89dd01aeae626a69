using System.Collections.Immutable;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Kinds;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller;

/// <summary>Applies the table in <see cref="TopicKinds"/> to the controller's commands, and sets and removes kinds.</summary>
internal static class TopicKindRules
{
    private const int MaxOwnerLength = 255;

    /// <param name="error">The error of a rejection. As in Kafka, an internal topic is reported as invalid instead.</param>
    public static ApiResult Check(MetadataImage image, string topic, TopicOperation operation, ErrorCode error, bool asOwner = false) =>
        TopicKinds.ProblemWith(image, topic, operation, asOwner) is { } problem
            ? new(TopicImage.IsInternalName(topic) ? ErrorCode.InvalidTopicException : error, problem)
            : ApiResult.Ok;

    /// <summary>Checks a change of an existing topic's configs.</summary>
    /// <param name="changes">A null value deletes the key.</param>
    public static ApiResult CheckChanges(MetadataImage image, string topic, ImmutableSortedDictionary<string, string?> changes)
    {
        if (!changes.Keys.All(CopiedConfigs.IsLocal) && MirroredTopics.Rejection(image, topic, "change its configs") is { } mirrored)
            return new(ErrorCode.InvalidConfig, mirrored);
        var role = image.RoleOf(topic);
        if (role.Kind == TopicKind.Plain)
            return ImpliesJournal(changes) ? CheckFits(image, topic, TopicKind.Journal, changes) : ApiResult.Ok;
        var rules = TopicKinds.Of(role.Kind);
        var locked = changes.Keys.Where(key => !rules.AllowsChange(key, changes[key])).ToList();
        if (locked.Count == 0) return ApiResult.Ok;
        // AlterConfigs resets each config that the request omits, which its sender may not expect.
        var advice = locked.TrueForAll(key => changes[key] is null)
            ? "To change other configs, use IncrementalAlterConfigs, which leaves unspecified configs unchanged."
            : rules.ConfigAdvice;
        return new(ErrorCode.InvalidConfig, rules.Rejection(topic, role, $"you can't change its {string.Join(", ", locked)}", advice));
    }

    /// <summary>Checks that a new or plain topic can get a kind.</summary>
    /// <param name="changes">The configs that change together with the kind. A null value deletes the key.</param>
    public static ApiResult CheckFits(MetadataImage image, string topic, TopicKind kind, ImmutableSortedDictionary<string, string?> changes)
    {
        if (kind is TopicKind.Schemas && !image.Allows(MetadataVersion.V9))
            return VersionGate.Requires(MetadataVersion.V9, "The schema registry");
        var rules = TopicKinds.Of(kind);
        var configs = changes.Aggregate(
            image.ConfigsOf(ConfigResource.Topic(topic)),
            (all, change) => change.Value is { } value ? all.SetItem(change.Key, value) : all.Remove(change.Key));
        var missing = rules.FixedConfigs.Where(config => configs.GetValueOrDefault(config.Key) != config.Value).ToList();
        var forbidden = configs.Where(config => !rules.AllowsInitially(config.Key, config.Value)).ToList();
        var problem = missing.Count > 0 ? $"requires {TextOf(missing)}"
            : forbidden.Count > 0 ? $"can't have {TextOf(forbidden)}"
            : !rules.Allows(TopicOperation.RouteTo) && image.Routes.To(new(TargetKind.Topic, topic)).Any() ? "can't be bound to an exchange"
            : null;
        return problem is null ? ApiResult.Ok : new(ErrorCode.InvalidConfig, $"As {rules.Description}, topic '{topic}' {problem}.");

        static string TextOf(List<KeyValuePair<string, string>> configs) => string.Join(", ", configs.Select(c => $"{c.Key}={c.Value}"));
    }

    /// <summary>Checks a role that a client asks for.</summary>
    public static ApiResult CheckDeclared(string topic, TopicRole role) =>
        !Enum.IsDefined(role.Kind) || !TopicKinds.Of(role.Kind).IsDeclaredByClients
            ? new(ErrorCode.InvalidRequest, $"Topic kind '{role.Kind.Name()}' can only be assigned by the broker.")
        : role.Kind != TopicKind.Plain && TopicImage.IsInternalName(topic)
            ? new(ErrorCode.InvalidTopicException, $"Topic '{topic}' is internal, so its kind is determined by its name.")
        : role.Owner.Length > MaxOwnerLength || role.Owner.Any(char.IsControl)
            ? new(ErrorCode.InvalidRequest, $"The owner name must consist of at most {MaxOwnerLength} printable characters.")
        : ApiResult.Ok;

    public static bool ImpliesJournal(ImmutableSortedDictionary<string, string?> changes) =>
        changes.GetValueOrDefault(TopicRole.JournalKey) == TopicRole.JournalValue;

    /// <summary>Adds the fixed configs of a kind that are missing.</summary>
    public static ImmutableSortedDictionary<string, string?> Complete(TopicKind kind, ImmutableSortedDictionary<string, string?> configs) =>
        TopicKinds.Of(kind).FixedConfigs.Where(config => !configs.ContainsKey(config.Key))
            .Aggregate(configs, (all, config) => all.Add(config.Key, config.Value));

    /// <summary>Checks that a queue or an exchange may take over an existing topic.</summary>
    /// <param name="mayAdopt">True if the user may alter and delete the topic.</param>
    public static ApiResult CheckAdoption(MetadataImage image, string topic, bool mayAdopt, ControllerPolicy policy)
    {
        var role = image.RoleOf(topic);
        var cleanup = image.ConfigsOf(ConfigResource.Topic(topic)).GetValueOrDefault(TopicConfigs.CleanupPolicy, "delete");
        var problem = role.Kind != TopicKind.Plain ? $"and its kind is {role.Kind.Name()}. Use another name."
            : image.MirrorOf(topic) is { } mirror ? $"and belongs to mirror '{mirror}'. Use another name."
            : !role.IsAutoCreated ? "and was not auto-created. Use another name, or delete the topic."
            : cleanup.Length == 0 ? "and has an empty cleanup.policy. Use another name, or remove that config."
            : cleanup != "delete" ? $"and has cleanup.policy={cleanup}. Use another name, or remove that config."
            : !mayAdopt ? "and adopting it requires the Alter and Delete permissions."
            : !policy.DeleteTopicEnabled ? "and adopting it requires delete.topic.enable=true, because its records would be deleted."
            : null;
        return problem is null ? ApiResult.Ok : new(ErrorCode.TopicAlreadyExists, $"Topic '{topic}' already exists, {problem}");
    }

    public static Decision Change(MetadataImage image, ControllerCommand.ChangeTopicKind command)
    {
        var edit = new RouteEdit(image);
        var role = command.Kind == TopicKind.Plain ? TopicRole.Plain : new(command.Kind, command.Owner);
        var result = image.Topic(command.Topic) is not { } topic
            ? new(ErrorCode.UnknownTopicOrPartition, $"Topic '{command.Topic}' does not exist.")
            : role.Kind == TopicKind.Plain ? Remove(edit, topic) : Set(edit, topic, role);
        return new(edit.Finish(), new ControllerCommand.ChangeTopicKind.Answer(result));
    }

    private static ApiResult Remove(RouteEdit edit, TopicImage topic)
    {
        var result = Check(edit.Image, topic.Name, TopicOperation.RemoveKind, ErrorCode.PolicyViolation);
        if (result.IsOk && edit.Image.RoleOf(topic.Name).Kind != TopicKind.Plain) edit.Release(topic);
        return result;
    }

    /// <summary>The topic must already have the configs of the kind, so that a mistaken command can't start to compact it.</summary>
    private static ApiResult Set(RouteEdit edit, TopicImage topic, TopicRole role)
    {
        if (CheckDeclared(topic.Name, role) is { IsOk: false } invalid) return invalid;
        var current = edit.Image.RoleOf(topic.Name);
        if (current == role) return ApiResult.Ok;
        if (MirroredTopics.Rejection(edit.Image, topic.Name, "change its kind") is { } mirrored)
            return new(ErrorCode.PolicyViolation, mirrored);
        if (current.Kind != TopicKind.Plain && current.Kind != role.Kind)
            return new(
                ErrorCode.PolicyViolation,
                TopicKinds.Of(current.Kind).Rejection(topic.Name, current, "you can't change its kind", "Check the topic name."));
        var result = CheckFits(edit.Image, topic.Name, role.Kind, ImmutableSortedDictionary<string, string?>.Empty);
        if (result.IsOk) edit.Add(new MetadataEvent.TopicRoleChanged(topic.Id, role));
        return result;
    }
}
