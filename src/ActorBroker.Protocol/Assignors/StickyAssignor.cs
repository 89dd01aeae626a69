namespace ActorBroker.Protocol.Assignors;

/// <summary>
/// Divides partitions as evenly as the subscriptions allow, and otherwise lets members keep those that they own: a partition moves only
/// if its owner has at least two partitions more than another subscribed member (KIP-54), or to a member on a rack with a replica.
/// </summary>
internal sealed class StickyAssignor : IAssignor
{
    public string Name => "sticky";

    public IReadOnlyDictionary<string, List<TopicPartition>> Assign(
        IReadOnlyCollection<AssignableTopic> topics, IReadOnlyCollection<MemberSubscription> members)
    {
        var input = new StickyInput(topics, members);
        var kept = Divide(input, keepsFar: true);
        if (!input.RacksMatter) return input.AssignmentOf(kept);
        // The assignor moves partitions only if that saves traffic between racks. Otherwise partitions could move in each rebalance.
        var moved = Divide(input, keepsFar: false);
        return input.AssignmentOf(input.CountFar(moved) < input.CountFar(kept) ? moved : kept);
    }

    /// <param name="keepsFar">Members also keep the partitions that have no replica on their rack.</param>
    /// <returns>The new owner of each partition.</returns>
    internal static int[] Divide(StickyInput input, bool keepsFar) => input.HasEqualSubscriptions
        ? new EqualShares(input, keepsFar).Divide()
        : new BalancedShares(input, keepsFar).Divide();
}

/// <summary>Like <see cref="StickyAssignor"/>, for members that keep their partitions while the group rebalances (KIP-429).</summary>
/// <remarks>When a member revokes partitions, the group rebalances again. Revocations because of racks end: each lowers the number of
/// partitions without a replica on their owner's rack.</remarks>
internal sealed class CooperativeStickyAssignor : IAssignor
{
    public string Name => "cooperative-sticky";

    public bool IsCooperative => true;

    public IReadOnlyDictionary<string, List<TopicPartition>> Assign(
        IReadOnlyCollection<AssignableTopic> topics, IReadOnlyCollection<MemberSubscription> members)
    {
        var input = new StickyInput(topics, members);
        var kept = StickyAssignor.Divide(input, keepsFar: true);
        if (input.RacksMatter)
        {
            var moved = input.WithoutRevoked(StickyAssignor.Divide(input, keepsFar: false));
            var next = input.After(moved);
            var final = StickyAssignor.Divide(next, keepsFar: true);
            if (!next.Revokes(final) && input.CountFar(final) < input.CountFar(kept)) return input.AssignmentOf(moved);
        }
        return input.AssignmentOf(input.WithoutRevoked(kept));
    }
}
