namespace ActorBroker.Messages;

/// <summary>A record for a subscriber, which answers with <c>Sender.Tell(delivery.Confirm())</c>.</summary>
/// <param name="Number">Counts the deliveries of the subscription from 0.</param>
/// <param name="DeliveryCount">In a share group the number of deliveries of this record, with this one. In a consumer group it is
/// 1.</param>
public sealed record Delivery(Guid Subscription, long Number, StoredRecord Record, int DeliveryCount) : IGatewayMessage
{
    /// <summary>Returns the request that confirms this delivery.</summary>
    public Confirm Confirm(Outcome outcome = Outcome.Accept) => new(Subscription, Number, outcome);
}

/// <summary>Finishes one delivery, in any order, and returns its credit. Answered by <see cref="Confirmed"/>, also when it is repeated. The
/// gateway commits confirmed records every second.</summary>
public sealed record Confirm(Guid Subscription, long Number, Outcome Outcome = Outcome.Accept) : Request;

public enum Outcome
{
    /// <summary>The record is processed.</summary>
    Accept,

    /// <summary>Only in a share group: the group delivers the record again, until <c>share.delivery.count.limit</c>.</summary>
    Release,

    /// <summary>Only in a share group: no member can process the record. It goes to the group's dead-letter topic, if there is
    /// one.</summary>
    Reject,
}

public sealed record Confirmed(Guid RequestId) : Answer(RequestId);

/// <summary>Stores the confirmations now: offsets in a consumer group, acknowledgements in a share group. Answered by
/// <see cref="Committed"/>.</summary>
public sealed record Commit(Guid Subscription) : Request;

public sealed record Committed(Guid RequestId) : Answer(RequestId);
