using System.Collections.Immutable;
using ActorBroker.Core.Security.Acls;

namespace ActorBroker.Core.Groups.Consumers;

/// <summary>The broker's configs of groups with the protocol of KIP-848.</summary>
/// <param name="MaxSize">The most members of one group (<c>group.consumer.max.size</c>).</param>
/// <param name="Assignors">The names of the assignors that members may choose (<c>group.consumer.assignors</c>). The first is the
/// default.</param>
/// <param name="CanUpgrade">True if a classic group changes to the new protocol when a member with the new protocol joins
/// (<c>group.consumer.migration.policy</c>).</param>
/// <param name="CanDowngrade">True if that policy lets a group change back when the last member with the new protocol leaves.</param>
internal sealed record ConsumerGroupSettings(int MaxSize, ImmutableArray<string> Assignors, bool CanUpgrade, bool CanDowngrade)
{
    /// <summary>The policy that decides which topics the regular expressions of members can match. Null means all topics.</summary>
    public AclPolicy? Acls { get; init; }
}
