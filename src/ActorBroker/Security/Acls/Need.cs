using System.Collections.Immutable;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Security.Acls;

/// <summary>What a client does not get without a right.</summary>
internal enum Refused
{
    /// <summary>The whole request is refused.</summary>
    Request,

    /// <summary>A part of the request, such as one topic, is refused. The others are served.</summary>
    Part,

    /// <summary>The response omits the resource, without an error.</summary>
    Hidden,
}

/// <summary>A right that requests of an API need.</summary>
internal sealed record Need(AclOperation Operation, AclResourceType Type, Refused Refused)
{
    public Right Right => new(Operation, Type);

    /// <summary>The error of what is refused.</summary>
    public ErrorCode Error => ErrorOf(Type);

    /// <summary>For responses with a text. It does not tell whether the resource exists.</summary>
    public string Message => $"The client lacks the right {Operation} for this {Type}.";

    public static ErrorCode ErrorOf(AclResourceType type) => type switch
    {
        AclResourceType.Topic => ErrorCode.TopicAuthorizationFailed,
        AclResourceType.Group => ErrorCode.GroupAuthorizationFailed,
        AclResourceType.TransactionalId => ErrorCode.TransactionalIdAuthorizationFailed,
        AclResourceType.DelegationToken => ErrorCode.DelegationTokenAuthorizationFailed,
        _ => ErrorCode.ClusterAuthorizationFailed,
    };
}

/// <summary>The rights of a client, and the topics that its request may name by their ids.</summary>
/// <param name="CreatesTopics">Requests for metadata may create topics: <c>auto.create.topics.enable</c>.</param>
internal sealed record Access(ClientRights Rights, MetadataImage Image, bool CreatesTopics)
{
    /// <returns>Null: there is no such topic, and the handler's answer says that.</returns>
    public string? NameOf(string? name, TopicId id) => string.IsNullOrEmpty(name) ? Image.Topic(id)?.Name : name;

    public bool May(AclOperation operation, AclResourceType type, string name) => Rights.Has(new(operation, type), name);

    /// <inheritdoc cref="TopicRules.MayRead"/>
    /// <param name="topic">Null: there is no such topic, and the handler's answer says that.</param>
    public bool MayRead(string? topic) => topic is null || TopicRules.MayRead(Rights, Image, topic);

    /// <summary>An exchange sends the records of its topic to others. So a client that changes one must have the right to read the topic.</summary>
    /// <returns>Null: the configs are not those of an exchange.</returns>
    public static string? ExchangeOf(string topic, IEnumerable<(string Key, string? Value)> configs) =>
        configs.Any(config => Exchange.IsConfig(config.Key)) ? topic : null;

    /// <summary>The client may write to all topics to which these configs bind an exchange. Otherwise it could write to any topic by an
    /// exchange.</summary>
    public bool MayBind(IEnumerable<(string Key, string? Value)> configs) => configs
        .Where(config => config.Key is Exchange.BindingsKey or Exchange.AlternateKey).SelectMany(config => ConfigRule.Elements(config.Value ?? ""))
        .All(binding => Rights.Check(new(AclOperation.Write, AclResourceType.Topic), binding.Split('?')[0]));

    /// <summary>The allowed operations among those that the handler found possible.</summary>
    public int Among(int operations, AclResourceType type, string name) =>
        operations == AuthorizedOperations.NotRequested ? operations : Rights.Among(operations, type, name);
}

/// <summary>The rights that the requests of one API need.</summary>
internal interface IApiRule
{
    ApiKey Key { get; }

    /// <summary>Empty: each client may send the request.</summary>
    ImmutableArray<Need> Needs { get; }
}

/// <summary>An API whose handler checks the rights itself, because that is faster.</summary>
internal sealed record HandlerRule(ApiKey Key, params ImmutableArray<Need> Needs) : IApiRule;
