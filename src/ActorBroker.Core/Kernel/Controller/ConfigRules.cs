using System.Collections.Immutable;
using System.Globalization;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Quotas;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Configs;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Controller;

/// <summary>Changes configs at run time.</summary>
internal static class ConfigRules
{
    internal static Decision Change(MetadataImage image, ControllerCommand.ChangeConfigs command, ControllerPolicy policy)
    {
        var events = ImmutableArray.CreateBuilder<MetadataEvent>();
        var results = ImmutableArray.CreateBuilder<ConfigResult>(command.Resources.Length);
        // Kafka also refuses a repeated resource. Each repetition could change a long list with a few bytes, and the journal would store
        // the whole list each time.
        var counts = command.Resources.CountBy(static each => each.Resource).ToDictionary();
        foreach (var resource in command.Resources)
        {
            var changes = ImmutableSortedDictionary<string, string?>.Empty;
            var result = counts[resource.Resource] > 1
                ? new ApiResult(ErrorCode.InvalidRequest, "Duplicate resource in the request.")
                : ChangeOne(image, resource, policy, out changes);
            results.Add(new ConfigResult(resource.Resource, result));
            if (!result.IsOk || changes.Count == 0) continue;
            foreach (var change in EventsOf(image, resource.Resource, changes))
            {
                image = image.Apply(change);
                events.Add(change);
            }
        }
        return new Decision(
            command.ValidateOnly ? [] : events.DrainToImmutable(),
            new ControllerCommand.ChangeConfigs.Answer(results.DrainToImmutable()));
    }

    /// <summary>Checks the configs with which a topic is created. A key without a value is an error.</summary>
    internal static ApiResult ForNewTopic(
        ImmutableArray<KeyValuePair<string, string?>> given, out ImmutableSortedDictionary<string, string?> configs)
    {
        configs = ImmutableSortedDictionary<string, string?>.Empty;
        foreach (var (name, value) in given)
        {
            if (!TopicConfigs.ByName.TryGetValue(name, out var key)) return UnknownTopicKey(name);
            if (value is null)
                return new ApiResult(
                    ErrorCode.InvalidConfig, $"Missing value for '{name}'. Expected {key.Key.Allowed}.");
            if (key.Key.Problem(value) is { } problem) return new ApiResult(ErrorCode.InvalidConfig, problem);
            configs = configs.SetItem(name, key.Key.Normalize(value));
        }
        return ApiResult.Ok;
    }

    /// <summary>Checks the configs of a topic that depend on the cluster's state.</summary>
    internal static ApiResult CheckTopic(
        MetadataImage image, string topic, ImmutableSortedDictionary<string, string?> changes, ControllerPolicy policy)
    {
        foreach (var feature in policy.Features)
            if (feature.CheckConfigs(image, topic, changes) is { IsOk: false } rejection) return rejection;
        return ApiResult.Ok;
    }

    private static IEnumerable<MetadataEvent> EventsOf(
        MetadataImage image, ConfigResource resource, ImmutableSortedDictionary<string, string?> changes)
    {
        yield return new MetadataEvent.ConfigChanged(resource, changes);
        // A topic whose kind an operator has removed becomes a journal only if the config is set again.
        if (resource.Type == ConfigResourceType.Topic && TopicKindRules.ImpliesJournal(changes)
            && image.Topic(resource.Name)!.Id is var id && image.StoredRoles.GetValueOrDefault(id) == TopicRole.Plain)
            yield return new MetadataEvent.TopicRoleChanged(id, TopicRole.ImpliedJournal);
    }

    private static ApiResult ChangeOne(
        MetadataImage image, ConfigChange change, ControllerPolicy policy, out ImmutableSortedDictionary<string, string?> changes)
    {
        changes = ImmutableSortedDictionary<string, string?>.Empty;
        var result = change.Resource.Type == ConfigResourceType.ClientQuota && QuotaEntity.Of(change.Resource) is not null
            ? ApiResult.Ok
            : CheckResource(image, change.Resource);
        if (!result.IsOk) return result;

        var current = image.ConfigsOf(change.Resource);
        var seen = new HashSet<string>(StringComparer.Ordinal);
        foreach (var edit in change.Edits)
        {
            if (!seen.Add(edit.Key))
                return new ApiResult(ErrorCode.InvalidRequest, $"Config '{edit.Key}' is specified more than once.");
            result = FindKey(change.Resource, edit.Key, out var key);
            // As in Kafka, any name can be deleted. MirrorMaker 2 deletes all keys that have their default in a cluster of any version.
            if (key is null && edit.Operation is ConfigOperation.Delete && change.Resource.Type is not ConfigResourceType.ClientQuota)
            {
                if (current.ContainsKey(edit.Key)) changes = changes.SetItem(edit.Key, null); // Another release may have set it.
                continue;
            }
            if (!result.IsOk) return result;
            // Append and subtract start from the default if the list is not set.
            result = Edit(
                current.GetValueOrDefault(edit.Key) ?? Default(image, change.Resource, edit.Key, policy), key!, edit,
                out var value);
            if (!result.IsOk) return result;
            if (value != current.GetValueOrDefault(edit.Key)) changes = changes.SetItem(edit.Key, value);
        }
        if (change.Replace)
            foreach (var name in current.Keys)
                if (!seen.Contains(name)) changes = changes.SetItem(name, null);
        return change.Resource.Type switch
        {
            ConfigResourceType.Group => GroupConfigRules.Check(image, change.Resource, changes, policy.Settings),
            ConfigResourceType.ClientQuota => GroupConfigRules.CheckCount(image, change.Resource),
            ConfigResourceType.Topic => TopicKindRules.CheckChanges(image, change.Resource.Name, changes) is { IsOk: false } locked
                ? locked
                : CheckTopic(image, change.Resource.Name, changes, policy),
            _ => ApiResult.Ok,
        };
    }

    private static ApiResult Edit(string? current, ConfigKey key, ConfigEdit edit, out string? value)
    {
        value = null;
        if (edit.Operation == ConfigOperation.Delete) return ApiResult.Ok;
        if (edit.Value is null)
            return new ApiResult(
                ErrorCode.InvalidRequest, $"Missing value for '{key.Name}'. Expected {key.Allowed}.");
        if (edit.Operation is ConfigOperation.Append or ConfigOperation.Subtract && key.Type != ConfigType.List)
            return new ApiResult(ErrorCode.InvalidConfig, $"Config '{key.Name}' is not a list; it can only be set or deleted.");

        var elements = ConfigRule.Elements(current ?? "");
        var given = ConfigRule.Elements(edit.Value);
        switch (edit.Operation)
        {
            case ConfigOperation.Set:
                value = key.Normalize(edit.Value);
                break;
            case ConfigOperation.Append:
                value = string.Join(',', elements.Union(given, StringComparer.Ordinal));
                break;
            case ConfigOperation.Subtract:
                value = string.Join(',', elements.Except(given, StringComparer.Ordinal));
                break;
            default:
                return new ApiResult(
                    ErrorCode.InvalidRequest, $"Unknown operation {(sbyte)edit.Operation} for config '{key.Name}'.");
        }
        return key.Problem(value) is { } problem ? new ApiResult(ErrorCode.InvalidConfig, problem) : ApiResult.Ok;
    }

    private static string? Default(MetadataImage image, ConfigResource resource, string key, ControllerPolicy policy)
    {
        var values = resource.Type == ConfigResourceType.Topic
            ? ConfigLayers.OfTopic(TopicConfigs.ByName[key], image.ConfigsOf(resource), image, BrokerId.None, policy.Settings)
            : ConfigLayers.OfBroker(key, image, BrokerId.None, policy.Settings);
        return values.IsEmpty ? null : values[0].Value;
    }

    private static ApiResult FindKey(ConfigResource resource, string name, out ConfigKey? key)
    {
        key = null;
        if (resource.Type == ConfigResourceType.Topic)
        {
            if (!TopicConfigs.ByName.TryGetValue(name, out var topicKey)) return UnknownTopicKey(name);
            key = topicKey.Key;
            return ApiResult.Ok;
        }
        if (resource.Type == ConfigResourceType.Group)
        {
            if (BrokerConfigs.OfGroups.FirstOrDefault(k => k.Name == name) is not { } groupKey)
                return UnknownKey("group", name, BrokerConfigs.OfGroups.Select(k => k.Name));
            key = groupKey.Key;
            return ApiResult.Ok;
        }
        if (resource.Type == ConfigResourceType.ClientQuota)
        {
            var known = QuotaConfigs.Of(QuotaEntity.Of(resource)!.Value);
            key = known.FirstOrDefault(k => k.Name == name);
            return key is null
                ? new ApiResult(ErrorCode.InvalidRequest, UnknownKey("quota", name, known.Select(k => k.Name)).Message)
                : ApiResult.Ok;
        }
        key = BrokerConfigs.Find(name);
        if (key is null)
        {
            if (string.IsNullOrWhiteSpace(name)) return new ApiResult(ErrorCode.InvalidRequest, "The config name must not be empty.");
            key = BrokerConfigs.Unused(name);
            return ForeignKeys.WhyRefused(name) is { } what
                ? new ApiResult(ErrorCode.InvalidConfig, $"'{name}' configures {what}, which ActorBroker does not support yet.")
                : ApiResult.Ok;
        }
        return key.IsDynamic
            ? ApiResult.Ok
            : new ApiResult(
                ErrorCode.InvalidRequest,
                $"Cannot update these configs dynamically: [{name}]. Set it in the broker's configuration file and restart the broker.");
    }

    private static ApiResult UnknownTopicKey(string name) => name switch
    {
        "sinks" => NotAConfig(name, "sinks create"),
        "exchange.type" or "exchange.alternate" => NotAConfig(name, "exchanges create"),
        "exchange.bindings" => NotAConfig(name, "exchanges bind"),
        "confluent.key.schema.validation" or "confluent.value.schema.validation" =>
            new(ErrorCode.InvalidConfig, $"Unknown topic config '{name}'. Use {name["confluent.".Length..]}=id instead."),
        _ => UnknownKey("topic", name, TopicConfigs.All.Select(k => k.Name)),
    };

    private static ApiResult NotAConfig(string name, string command) =>
        new(ErrorCode.InvalidConfig, $"'{name}' is not a topic config. Use: actorbroker {command}");

    private static ApiResult UnknownKey(string resource, string name, IEnumerable<string> known) =>
        new(ErrorCode.InvalidConfig, $"Unknown {resource} config '{name}'. Valid configs: {string.Join(", ", known)}.");

    /// <summary>Checks that the topic or broker exists. Each group id can have configs.</summary>
    public static ApiResult CheckResource(MetadataImage image, ConfigResource resource) => resource.Type switch
    {
        ConfigResourceType.Topic when TopicNames.Problem(resource.Name) is { } problem =>
            new ApiResult(ErrorCode.InvalidTopicException, problem),
        ConfigResourceType.Topic when image.Topic(resource.Name) is null =>
            new ApiResult(ErrorCode.UnknownTopicOrPartition, $"Topic '{resource.Name}' does not exist."),
        ConfigResourceType.Topic => ApiResult.Ok,
        ConfigResourceType.Broker when resource == ConfigResource.AllBrokers => ApiResult.Ok,
        ConfigResourceType.Broker when !int.TryParse(resource.Name, NumberStyles.None, CultureInfo.InvariantCulture, out var id)
            || !image.Brokers.ContainsKey(new BrokerId(id)) =>
            new ApiResult(
                ErrorCode.InvalidRequest,
                $"Broker '{resource.Name}' does not exist. Known brokers: {string.Join(", ", image.Brokers.Keys)}."),
        ConfigResourceType.Broker => ApiResult.Ok,
        ConfigResourceType.Group when resource.Name.Length == 0 =>
            new ApiResult(ErrorCode.InvalidRequest,
                "The group ID must not be empty. To change the defaults for all groups, use broker configs."),
        ConfigResourceType.Group => ApiResult.Ok,
        _ =>
            new ApiResult(
                ErrorCode.InvalidRequest,
                $"Resource type {(sbyte)resource.Type} does not support configs. Expected topic (2), broker (4) or group (32)."),
    };
}
