using System.Collections.Immutable;
using ActorBroker.Protocol.Exchanges;

namespace ActorBroker.Core.Metadata;

/// <summary>An exchange in the metadata. It can have two inboxes, which are topics whose records a forwarder routes: the topic of its own
/// name for Kafka's producers, and <see cref="DelayTopic"/>.</summary>
/// <param name="Name">The name in the cluster, which is a legal topic name.</param>
/// <param name="Alternate">The target for records that no binding matches. An alternate exchange need not exist.</param>
/// <param name="AutoDelete">True if the controller deletes the exchange with its last binding, unless the exchange has its own
/// topic.</param>
/// <param name="IsInternal">True if only other exchanges may send records to the exchange.</param>
/// <param name="Delays">True if records with the header <c>ab-deliver-after</c> wait before they are routed.</param>
/// <param name="User">The user that has declared the exchange. The exchange counts for this user's limits.</param>
/// <param name="Declaration">What the client's protocol needs to compare a later declaration. The broker does not read it.</param>
internal sealed record ExchangeImage(
    string Name, string VirtualHost, string Label, ExchangeType Type, Target? Alternate, bool IsDurable, bool AutoDelete, bool IsInternal,
    bool Delays, string User, string Declaration)
{
    /// <summary>No name of a queue starts with two underscores.</summary>
    public const string DelayPrefix = "__delay_";

    private static readonly ImmutableSortedSet<BindingImage> NoBindings = ImmutableSortedSet.Create<BindingImage>(BindingImage.Order);

    // Other events than the declaration set these fields. The generated codec would write properties.
    private ImmutableSortedSet<BindingImage> _bindings = NoBindings;
    private ExchangeOrigins _origins = ExchangeOrigins.Declaration;
    private string _topicUser = "";
    private PolicyImage? _policy;

    public ImmutableSortedSet<BindingImage> Bindings => _bindings;

    public ExchangeOrigins Origins => _origins;

    /// <summary>The user that has created the exchange's own topic. It is empty without such a topic.</summary>
    public string TopicUser => _topicUser;

    /// <summary>The policy that applies to the exchange, or null.</summary>
    public PolicyImage? Policy => _policy;

    public bool IsDeclared => _origins.HasFlag(ExchangeOrigins.Declaration);

    public bool HasOwnTopic => _origins.HasFlag(ExchangeOrigins.Topic);

    /// <summary>The inbox in which delayed records wait, or null if the exchange delays none.</summary>
    public string? DelayTopic => Delays ? DelayPrefix + Name : null;

    /// <summary>The exchange as its declaration has created it.</summary>
    public ExchangeImage AsDeclared() =>
        this with { _bindings = NoBindings, _origins = ExchangeOrigins.Declaration, _topicUser = "", _policy = null };

    public ExchangeImage WithPolicy(PolicyImage? policy) => this with { _policy = policy };

    /// <summary>The target for records that no binding matches, by the declaration or else by the policy.</summary>
    public Target? EffectiveAlternate() => Alternate ?? (_policy?.Alternate is { } name ? new(TargetKind.Exchange, name) : null);

    public ExchangeImage With(ImmutableSortedSet<BindingImage> bindings) => this with { _bindings = bindings };

    public ExchangeImage With(ExchangeOrigins origins) =>
        this with { _origins = origins, _topicUser = origins.HasFlag(ExchangeOrigins.Topic) ? _topicUser : "" };

    public ExchangeImage WithTopicUser(string user) => this with { _topicUser = user };
}

/// <summary>The reasons why an exchange exists.</summary>
[Flags]
internal enum ExchangeOrigins
{
    None = 0,

    /// <summary>A client has declared the exchange.</summary>
    Declaration = 1,

    /// <summary>The topic of the same name is the exchange's inbox.</summary>
    Topic = 2,
}
