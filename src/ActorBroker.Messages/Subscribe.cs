namespace ActorBroker.Messages;

/// <summary>Makes the sender a member of a group. It gets <see cref="Subscribed"/>, and then a <see cref="Delivery"/> for each record,
/// which it must confirm. Use <c>Tell</c>, because the sender of an <c>Ask</c> ends with the first answer.</summary>
/// <remarks>A subscription ends when its actor stops, and ends silently when the connection breaks, so repeat the request every few
/// seconds. While the sender has a subscription to this topic and group, a repetition is answered and changes nothing.</remarks>
public abstract record SubscribeRequest : Request
{
    public const int MaxCredit = 10_000;

    private protected SubscribeRequest(string topic, string group) => (Topic, Group) = (topic, group);

    /// <summary>The topic to read. It may be created later.</summary>
    public string Topic { get; init; }

    public string Group { get; init; }

    /// <summary>The maximum number of unconfirmed deliveries, from 1 to <see cref="MaxCredit"/>. The gateway also pauses when they reach 1
    /// MiB.</summary>
    public int Credit { get; init; } = 100;

    /// <summary>The subscription ends if its oldest delivery stays unconfirmed for this long, or if the actor handles no message. The value
    /// must be between 100 ms and an hour.</summary>
    public TimeSpan ConfirmTimeout { get; init; } = TimeSpan.FromMinutes(5);
}

/// <summary>Subscribes in a consumer group, whose members divide the partitions. The group's offset in a partition is that of its first
/// unconfirmed record, so a failure repeats records but loses none.</summary>
/// <remarks><inheritdoc cref="SubscribeRequest" path="/remarks"/></remarks>
public sealed record Subscribe(string Topic, string Group) : SubscribeRequest(Topic, Group)
{
    public Assignor Assignor { get; init; }

    /// <summary>Where a partition starts if the group has no offset for it.</summary>
    public StartAt StartAt { get; init; }
}

/// <summary>Subscribes in a share group (KIP-932), which gives each record to one of its members until one accepts or rejects it. The
/// configs of the group say where it starts and how often it delivers a record. The gateway renews the locks.</summary>
/// <remarks><inheritdoc cref="SubscribeRequest" path="/remarks"/></remarks>
public sealed record SubscribeShared(string Topic, string Group) : SubscribeRequest(Topic, Group);

/// <summary>How a consumer group divides partitions.</summary>
public enum Assignor
{
    /// <summary>The first of the broker's <c>group.consumer.assignors</c>.</summary>
    Default,
    Range,
    RoundRobin,
    Sticky,
}

public enum StartAt
{
    /// <summary>The same start as ActorBroker.Client's default for <c>auto.offset.reset</c>.</summary>
    Default,
    Earliest,
    Latest,
}

/// <summary>The group has accepted the subscriber. Its partitions may follow later.</summary>
/// <param name="Subscription">The id of the subscription. If it differs from the last answer, the previous subscription has ended, and its
/// unconfirmed records are delivered again.</param>
public sealed record Subscribed(Guid RequestId, Guid Subscription) : Answer(RequestId);

/// <summary>Commits the confirmed records and leaves the group. The answer is <see cref="Unsubscribed"/>, even if the subscription has
/// already ended. Only <see cref="Commit"/> reports a commit that fails.</summary>
public sealed record Unsubscribe(Guid Subscription) : Request;

public sealed record Unsubscribed(Guid RequestId) : Answer(RequestId);

/// <summary>The gateway has ended a subscription: it has committed the confirmed records and left the group, which delivers the
/// unconfirmed records again. If a record can't be delivered, the gateway first waits until the earlier deliveries are confirmed, for
/// at most <see cref="SubscribeRequest.ConfirmTimeout"/> each.</summary>
/// <param name="Reason">The cause and how to continue. It also says if the last commit failed.</param>
public sealed record SubscriptionEnded(Guid Subscription, GatewayError Error, string Reason) : IGatewayMessage;
