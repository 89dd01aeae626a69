using ActorBroker.Amqp.Wire;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Queues;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Queues;

namespace ActorBroker.Amqp.Topology;

/// <summary>A queue or an exchange, by the client's name for it.</summary>
internal readonly record struct Resource(TargetKind Kind, string Label)
{
    public static Resource Queue(string label) => new(TargetKind.Queue, label);

    public static Resource Exchange(string label) => new(TargetKind.Exchange, label);
}

/// <summary>The queues and exchanges as one channel sees them: by their labels, and within the permissions of its client.</summary>
/// <param name="owner">Identifies the channel's connection.</param>
/// <param name="permissions">The client's permissions, or null if clients may do everything.</param>
internal sealed class VirtualHost(string name, string owner, string user, ClientPermissions? permissions, Func<MetadataImage> image)
{
    /// <summary>The exchanges that every virtual host has, apart from the default exchange.</summary>
    public static readonly IReadOnlyDictionary<string, ExchangeType> StandardExchanges = new Dictionary<string, ExchangeType>
    {
        ["amq.direct"] = ExchangeType.Direct,
        ["amq.fanout"] = ExchangeType.Fanout,
        ["amq.topic"] = ExchangeType.Topic,
        ["amq.headers"] = ExchangeType.Headers,
        ["amq.match"] = ExchangeType.Headers,
    };

    public string Name => name;

    public string Owner => owner;

    public MetadataImage Image => image();

    /// <summary>The label of the queue that the channel has declared last.</summary>
    public string? LastQueue { get; set; }

    public static bool IsReplyAddress(string label) => label.StartsWith(QueueClient.ReplyPrefix, StringComparison.Ordinal);

    public string NameOf(string label) => QueueNames.Of(name, label);

    public string Describe(Resource resource) =>
        $"{(resource.Kind == TargetKind.Queue ? "queue" : "exchange")} '{resource.Label}' in vhost '{name}'";

    public AmqpException NotFound(Resource resource) => ReplyCode.NotFound.Because($"no {Describe(resource)}");

    public AmqpException Locked(string label) => ReplyCode.ResourceLocked.Because(
        $"cannot obtain exclusive access to locked {Describe(Resource.Queue(label))}. Another connection owns it, or 'exclusive' differs "
        + "from its declaration.");

    public string OrLastQueue(string label) =>
        label.Length > 0 ? label : LastQueue ?? throw ReplyCode.NotFound.Because("no previously declared queue");

    /// <exception cref="AmqpException">The queue is exclusive to another connection.</exception>
    public QueueImage? FindQueue(string label) => Image.Queue(NameOf(label)) is not { } queue ? null
        : queue.Owner.Length == 0 || queue.Owner == owner ? queue
        : throw Locked(label);

    /// <summary>Finds also the standard exchanges, which are in the metadata only from their first binding on.</summary>
    public ExchangeImage? FindExchange(string label) => Image.Exchange(NameOf(label)) ?? (StandardExchanges.TryGetValue(label, out var type)
        ? new(NameOf(label), name, label, type, null, IsDurable: true, AutoDelete: false, IsInternal: false, Delays: false, "", "")
        : null);

    public QueueImage QueueToRead(string label)
    {
        label = OrLastQueue(label);
        return ReadRefusal(label) is { } refusal ? throw refusal : FindQueue(label) ?? throw NotFound(Resource.Queue(label));
    }

    /// <param name="exchangeName">The result of <see cref="NameOf"/>, which the caller keeps for the next message.</param>
    public ExchangeImage ExchangeToPublish(string label, string exchangeName)
    {
        var resource = Resource.Exchange(label);
        if (Refusal(Permission.WriteTopic, resource, exchangeName) is { } refusal) throw refusal;
        var exchange = Image.Exchange(exchangeName) ?? FindExchange(label) ?? throw NotFound(resource);
        return exchange.IsInternal ? throw ReplyCode.AccessRefused.Because($"cannot publish to internal {Describe(resource)}") : exchange;
    }

    /// <summary>Checks a publish to the default exchange. A reply address is a secret of its channel, and needs no permission.</summary>
    public void CheckWrites(ReadOnlySpan<string> queues)
    {
        foreach (var label in queues)
            if (permissions is not null && !IsReplyAddress(label)) Check(Permission.WriteTopic, Resource.Queue(label));
    }

    public void Check(Permission permission, Resource resource)
    {
        if (Refusal(permission, resource, NameOf(resource.Label)) is { } refusal) throw refusal;
    }

    /// <summary>Checks a declaration. The permission to create also allows to repeat it, or a program could start only once.</summary>
    public void CheckDeclare(Resource resource, bool isNew)
    {
        if (permissions?.Has(Permission.CreateTopic, NameOf(resource.Label)) is false)
            Check(isNew ? Permission.CreateTopic : Permission.DescribeTopic, resource);
    }

    /// <inheritdoc cref="ClientPermissions.MayAdopt"/>
    public bool MayAdopt(Resource resource) => permissions?.MayAdopt(NameOf(resource.Label)) ?? true;

    public AmqpException? ReadRefusal(string label) => Refusal(Permission.ReadTopic, Resource.Queue(label), NameOf(label))
        ?? Refusal(Permission.ReadGroup, Resource.Queue(label), QueueImage.GroupPrefix + NameOf(label));

    public AmqpException? ErrorOf(QueueImage queue, QueueResponse answer) => (answer.Error, Resource.Queue(queue.Label)) switch
    {
        (QueueError.None, _) => null,
        (QueueError.NotFound, var resource) => NotFound(resource),
        (QueueError.Exclusive, var resource) => ReplyCode.AccessRefused.Because($"{Describe(resource)} in exclusive use"),
        (QueueError.InUse, var resource) => ReplyCode.PreconditionFailed.Because($"{Describe(resource)} in use"),
        (QueueError.NotEmpty, var resource) => ReplyCode.PreconditionFailed.Because($"{Describe(resource)} not empty"),
        var (_, resource) => ReplyCode.InternalError.Because($"{Describe(resource)} is not available"),
    };

    private AmqpException? Refusal(Permission permission, Resource resource, string aclName) =>
        permissions?.Check(permission, aclName) is false
        ? ReplyCode.AccessRefused.Because(
            $"access to {Describe(resource)} refused for user '{user}': requires {permission.Operation} on {permission.Type} {aclName}")
        : null;
}
