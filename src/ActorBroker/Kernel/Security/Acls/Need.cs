using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Security.Acls;

/// <summary>What a client does not get without a permission.</summary>
internal enum Refused
{
    /// <summary>The whole request is refused.</summary>
    Request,

    /// <summary>A part of the request, such as one topic, is refused. The others are served.</summary>
    Part,

    /// <summary>The response omits the resource, without an error.</summary>
    Hidden,
}

/// <summary>A permission that requests of an API need.</summary>
internal sealed record Need(Permission Permission, Refused Refused)
{
    public AclOperation Operation => Permission.Operation;

    public AclResourceType Type => Permission.Type;

    /// <summary>The error for a refused request or part.</summary>
    public ErrorCode Error => ErrorOf(Type);

    /// <summary>The text for responses that have a message. It does not reveal whether the resource exists.</summary>
    public string Message => $"The client does not have {Operation} permission on this {Type}.";

    public static ErrorCode ErrorOf(AclResourceType type) => type switch
    {
        AclResourceType.Topic => ErrorCode.TopicAuthorizationFailed,
        AclResourceType.Group => ErrorCode.GroupAuthorizationFailed,
        AclResourceType.TransactionalId => ErrorCode.TransactionalIdAuthorizationFailed,
        AclResourceType.DelegationToken => ErrorCode.DelegationTokenAuthorizationFailed,
        _ => ErrorCode.ClusterAuthorizationFailed,
    };
}

/// <summary>The permissions of a client, and the topics that its request may name by their ids.</summary>
/// <param name="CreatesTopics">True if requests for metadata may create topics (<c>auto.create.topics.enable</c>).</param>
internal sealed record Access(ClientPermissions Permissions, MetadataImage Image, bool CreatesTopics)
{
    /// <returns>Null if there is no such topic. The handler's answer then reports that.</returns>
    public string? NameOf(string? name, TopicId id) => string.IsNullOrEmpty(name) ? Image.Topic(id)?.Name : name;

    /// <returns>Null if the permissions for the configs of this resource belong to another type of resources.</returns>
    public static string? NameOf(ConfigResource resource, AclResourceType type) => resource.Type switch
    {
        ConfigResourceType.Topic => type == AclResourceType.Topic ? resource.Name : null,
        ConfigResourceType.Group => type == AclResourceType.Group ? resource.Name : null,
        _ => type == AclResourceType.Cluster ? AclMatching.ClusterName : null,
    };

    /// <summary>Unlike <see cref="ClientPermissions.Check(Permission, string)"/>, this writes no denial to the audit log.</summary>
    public bool May(Permission permission, string name) => Permissions.Has(permission, name);

    /// <inheritdoc cref="May"/>
    public bool MayOnCluster(AclOperation operation) => May(new(operation, AclResourceType.Cluster), AclMatching.ClusterName);

    /// <param name="topics">The topics, or null if the member keeps its subscription.</param>
    public bool MaySubscribe(string[]? topics) =>
        Array.TrueForAll(topics ?? [], topic => Permissions.Check(Permission.DescribeTopic, topic));

    /// <param name="topic">The topic, or null if there is no such topic. The handler's answer then reports that.</param>
    public bool MayRead(string? topic) => topic is null || MayRead(Permissions, Image, topic);

    /// <summary>To read waiting records, the client must also have the permission for their topic or exchange.</summary>
    public static bool MayRead(ClientPermissions permissions, MetadataImage image, string topic) =>
        permissions.Check(Permission.ReadTopic, topic)
        && (image.Routes.OfDelayTopic(topic) is not { } exchange || permissions.Check(Permission.ReadTopic, exchange.Name))
        && (!ScheduledTopic.TryParse(topic, out var id) || (image.Topic(id) is { } target && MayRead(permissions, image, target.Name)));

    /// <summary>Returns the allowed operations among those that the handler found possible.</summary>
    public int Among(int operations, AclResourceType type, string name) =>
        operations == AuthorizedOperations.NotRequested ? operations : Permissions.Among(operations, type, name);

    public int AmongOfCluster(int operations) => Among(operations, AclResourceType.Cluster, AclMatching.ClusterName);
}

/// <summary>The permissions that the requests of one API need.</summary>
internal interface IApiPermissions
{
    ApiKey Key { get; }

    /// <summary>The permissions. If there are none, every client may send the request.</summary>
    ImmutableArray<Need> Needs { get; }
}
