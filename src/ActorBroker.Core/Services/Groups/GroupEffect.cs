using System.Collections.Immutable;
using ActorBroker.Core.Groups.Records;

namespace ActorBroker.Core.Groups;

/// <summary>What a <see cref="Group"/> asks of its actor. Effects are carried out in their order.</summary>
internal abstract record GroupEffect
{
    private GroupEffect() { }

    public sealed record Reply(Ticket To, GroupReply Message) : GroupEffect;

    /// <summary>Asks the actor to append the records as one batch, after those of earlier ids, and then to send
    /// <see cref="GroupInput.Appended"/>.</summary>
    /// <param name="Transaction">The transaction to which the records belong, or null.</param>
    public sealed record Append(long Id, ImmutableArray<OffsetsRecord> Records, OffsetTransaction? Transaction = null) : GroupEffect;

    /// <summary>The group needs <see cref="GroupInput.TransactionEnded"/> of this producer. This effect comes before the reply to the
    /// producer.</summary>
    public sealed record JoinedTransaction(long ProducerId) : GroupEffect;

    public sealed record ArmTimer(GroupTimer Timer, TimeSpan Delay) : GroupEffect;

    public sealed record CancelTimer(GroupTimer Timer) : GroupEffect;

    /// <summary>Asks the actor to log that a client assigns the partitions, because the coordinator can't use this client's
    /// subscription.</summary>
    public sealed record ReportUnusableSubscription(string ClientId) : GroupEffect;

    /// <summary>The group has no members and no records any more. The next request for it starts a new group.</summary>
    public sealed record Removed : GroupEffect;
}

/// <summary>Names a timer of a group. Arming a timer again replaces it, and a cancelled timer never fires.</summary>
internal abstract record GroupTimer
{
    private GroupTimer() { }

    /// <summary>Ends the wait for members that have not joined: after the initial delay, or after the rebalance timeout.</summary>
    public sealed record JoinPhase : GroupTimer;

    /// <summary>Ends the wait for members that have joined and do not sync.</summary>
    public sealed record SyncPhase : GroupTimer;

    /// <summary>Ends a member's session, its first join, or the wait for a new member to return with its id.</summary>
    public sealed record Member(string MemberId) : GroupTimer;

    /// <summary>Ends the wait for a member that must give up partitions.</summary>
    public sealed record Rebalance(string MemberId) : GroupTimer;

    /// <summary>The next assignment is due.</summary>
    public sealed record Assignment : GroupTimer;

    /// <summary>Ends the pause before the group appends records again that the log has refused.</summary>
    public sealed record Retry : GroupTimer;
}
