using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Exchanges;

namespace ActorBroker.Core.Exchanges;

/// <summary>Creates or adopts the topic through which Kafka producers publish to an exchange.</summary>
internal static class InboxRules
{
    /// <summary>Adds the events to the edit, which the caller must discard after an error.</summary>
    public static ApiResult Create(RouteEdit edit, ControllerCommand.CreateInbox command, ControllerPolicy policy, Epoch firstEpoch)
    {
        var topic = WithDefaults(command.Topic);
        if (!Enum.IsDefined(command.Type)) return new(ErrorCode.InvalidRequest, $"Unknown exchange type {command.Type}.");
        if (TopicImage.IsInternalName(topic.Name))
            return new(ErrorCode.InvalidTopicException, $"Topic '{topic.Name}' is internal, so it can't be an exchange.");
        var role = new TopicRole(TopicKind.ExchangeInbox, topic.Name);
        var existing = edit.Image.Topic(topic.Name);
        var result = existing is not null
            ? Adopt(edit, existing, topic, role, command.MayAdopt, policy)
            : CreateTopic(edit, topic, role, policy, firstEpoch);
        if (!result.IsOk) return result;
        if (edit.Image.Exchange(topic.Name) is { } declared && Conflict(declared, command) is { } conflict)
            return new(ErrorCode.InvalidConfig, $"A client has already declared exchange '{topic.Name}' {conflict}.");
        edit.Add(new MetadataEvent.InboxChanged(topic.Name, command.Type, command.Alternate) { User = command.User });
        // The controller can't know whether the topic is empty.
        if (existing is not null && command.Bindings.IsEmpty
            && edit.Image.Exchange(topic.Name) is { Bindings.IsEmpty: true, Alternate: null })
            return new(
                ErrorCode.InvalidRequest,
                $"Topic '{topic.Name}' was auto-created, and an exchange without a target would discard its records. "
                + "Create the exchange with bindings (--bind) or an alternate (--alternate), or delete the topic first.");
        return command.Alternate is { } alternate ? ExchangeRules.CheckTarget(edit.Image, topic.Name, alternate) : ApiResult.Ok;
    }

    /// <summary>By default an inbox deletes the records that it has routed, and no others: a limit of time or size could delete records
    /// that wait, such as replayed records with old timestamps.</summary>
    private static NewTopic WithDefaults(NewTopic topic)
    {
        var consumed = TopicConfigs.ByName[TopicConfigs.RetentionConsumed].Key;
        var keepsRouted = topic.Configs.Any(config => config.Key == consumed.Name && consumed.Normalize(config.Value ?? "") != "true");
        KeyValuePair<string, string?>[] defaults = keepsRouted
            ? []
            : [new(TopicConfigs.RetentionConsumed, "true"), new(TopicConfigs.RetentionBytes, "-1"), new(TopicConfigs.RetentionMs, "-1")];
        return topic with { Configs = [.. topic.Configs.UnionBy(defaults, config => config.Key)] };
    }

    private static ApiResult CreateTopic(RouteEdit edit, NewTopic topic, TopicRole role, ControllerPolicy policy, Epoch firstEpoch)
    {
        if (topic.Assignment.Count > TopicRules.MaxPartitionsPerRequest) return TopicRules.TooManyPartitions;
        var result = TopicRules.CreateOne(edit.Image, topic, role, policy, firstEpoch, out var events);
        foreach (var change in events) edit.Add(change);
        return result;
    }

    private static ApiResult Adopt(
        RouteEdit edit, TopicImage existing, NewTopic wanted, TopicRole role, bool mayAdopt, ControllerPolicy policy)
    {
        if (TopicKindRules.CheckAdoption(edit.Image, existing.Name, mayAdopt, policy) is { IsOk: false } taken) return taken;
        if (!wanted.Assignment.IsEmpty || (wanted.Partitions != -1 && wanted.Partitions != existing.Partitions.Length)
            || (wanted.ReplicationFactor != -1 && wanted.ReplicationFactor != existing.ReplicationFactor))
            return new(
                ErrorCode.InvalidRequest,
                $"Topic '{existing.Name}' was auto-created with {existing.Partitions.Length} partition(s) and replication factor "
                + $"{existing.ReplicationFactor}. Create the exchange without these options, and then alter or reassign the topic.");
        var result = ConfigRules.ForNewTopic(wanted.Configs, out var configs);
        configs = TopicKindRules.Complete(role.Kind, configs);
        if (result.IsOk) result = TopicKindRules.CheckFits(edit.Image, existing.Name, role.Kind, configs);
        if (result.IsOk) result = ConfigRules.CheckTopic(edit.Image, existing.Name, configs, policy);
        if (!result.IsOk) return result;
        edit.Add(new MetadataEvent.ConfigChanged(ConfigResource.Topic(existing.Name), configs));
        edit.Add(new MetadataEvent.TopicRoleChanged(existing.Id, role));
        return ApiResult.Ok;
    }

    private static string? Conflict(ExchangeImage declared, ControllerCommand.CreateInbox command) =>
        declared.Type != command.Type ? $"with type {Exchange.TypeNames[(int)declared.Type]}"
        : declared.IsInternal ? "as internal, so producers can't write to it"
        : command.Alternate is not null ? "over AMQP, so its alternate can't be changed"
        : null;
}
