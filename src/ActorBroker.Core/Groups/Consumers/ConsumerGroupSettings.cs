using System.Collections.Immutable;
using ActorBroker.Core.Security.Acls;

namespace ActorBroker.Core.Groups.Consumers;

/// <summary>The broker's configs of groups with the protocol of KIP-848.</summary>
/// <param name="MaxSize"><c>group.consumer.max.size</c>: members of one group.</param>
/// <param name="Assignors"><c>group.consumer.assignors</c>: the names of those that members may choose. The first is the default.</param>
/// <param name="CanUpgrade"><c>group.consumer.migration.policy</c>: a group of the classic protocol changes to the new one when a member
/// with the new one joins.</param>
/// <param name="CanDowngrade">The same policy: a group changes back when the last member with the new protocol leaves.</param>
internal sealed record ConsumerGroupSettings(int MaxSize, ImmutableArray<string> Assignors, bool CanUpgrade, bool CanDowngrade)
{
    /// <summary>Decides which topics the regular expressions of members can match; null: all.</summary>
    public AclPolicy? Acls { get; init; }
}
