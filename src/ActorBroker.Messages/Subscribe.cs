namespace ActorBroker.Messages;

/// <summary>
/// Makes the sender a member of a group. The sender receives <see cref="Subscribed"/>, and then a <see cref="Delivery"/> for each record,
/// which it must confirm. Use <c>Tell</c>, because the temporary actor behind an <c>Ask</c> stops after the first response.
/// </summary>
/// <remarks>
/// A subscription ends when its actor stops, and ends silently when the connection breaks, so resend the request every few seconds. If the
/// sender is already subscribed to this topic and group, the request is acknowledged and has no other effect.
/// </remarks>
public abstract record SubscribeRequest : Request
{
    public const int MaxCredit = 10_000;

    private protected SubscribeRequest(string topic, string group)
    {
        Topic = topic;
        Group = group;
    }

    /// <summary>The topic to read. It doesn't have to exist yet.</summary>
    public string Topic { get; init; }

    public string Group { get; init; }

    /// <summary>The maximum number of unconfirmed deliveries, from 1 to <see cref="MaxCredit"/>. The gateway also pauses when they reach 1
    /// MiB.</summary>
    public int Credit { get; init; } = 100;

    /// <summary>
    /// The subscription ends if its oldest delivery stays unconfirmed for this long, or if the actor handles no messages. The value must be
    /// between 100 ms and an hour.
    /// </summary>
    public TimeSpan ConfirmTimeout { get; init; } = TimeSpan.FromMinutes(5);
}

/// <summary>
/// Subscribes as part of a consumer group, whose members share the partitions. The group's offset in each partition is that of the first
/// unconfirmed record, so a failure can cause redelivery but not data loss.
/// </summary>
/// <remarks><inheritdoc cref="SubscribeRequest" path="/remarks"/></remarks>
public sealed record Subscribe(string Topic, string Group) : SubscribeRequest(Topic, Group)
{
    public Assignor Assignor { get; init; }

    /// <summary>Where to start reading a partition if the group has no committed offset for it.</summary>
    public StartAt StartAt { get; init; }
}

/// <summary>
/// Subscribes as part of a share group (KIP-932), which delivers each record to one member at a time until it is accepted or rejected. The
/// group's configs determine the starting offset and the delivery limit. The gateway renews record locks automatically.
/// </summary>
/// <remarks><inheritdoc cref="SubscribeRequest" path="/remarks"/></remarks>
public sealed record SubscribeShared(string Topic, string Group) : SubscribeRequest(Topic, Group);

/// <summary>How a consumer group assigns partitions.</summary>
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
    /// <summary>Uses ActorBroker.Client's default for <c>auto.offset.reset</c>.</summary>
    Default,
    Earliest,
    Latest,
}

/// <summary>The group has accepted the subscriber. Partitions may be assigned later.</summary>
/// <param name="Subscription">The subscription ID. If it differs from the ID in the previous response, that subscription has ended and its
/// unconfirmed records will be redelivered.</param>
public sealed record Subscribed(Guid RequestId, Guid Subscription) : Response(RequestId);

/// <summary>
/// Commits the confirmed records and leaves the group. The response is <see cref="Unsubscribed"/>, even if the subscription has already
/// ended. Only <see cref="Commit"/> reports commit failures.
/// </summary>
public sealed record Unsubscribe(Guid Subscription) : Request;

public sealed record Unsubscribed(Guid RequestId) : Response(RequestId);

/// <summary>
/// The gateway has ended a subscription: it has committed the confirmed records and left the group, which will redeliver the unconfirmed
/// records. If a record can't be delivered, the gateway first waits until the earlier deliveries are confirmed, for at most
/// <see cref="SubscribeRequest.ConfirmTimeout"/> each.
/// </summary>
/// <param name="Reason">Why the subscription ended, how to recover, and whether the last commit failed.</param>
public sealed record SubscriptionEnded(Guid Subscription, GatewayError Error, string Reason) : IGatewayMessage;
