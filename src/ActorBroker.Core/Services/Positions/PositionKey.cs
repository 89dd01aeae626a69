using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Positions;

/// <summary>Identifies the progress of one owner in one partition.</summary>
/// <remarks>Kafka's APIs only ever name share groups, so no client can read, change or collide with the position of another kind.</remarks>
/// <param name="Owner">The group id of a share group, or the id of a sink. It is empty for the queue or exchange of a topic, because a
/// topic has only one.</param>
internal readonly record struct PositionKey(OwnerKind Kind, string Owner, TopicId Topic, int Partition)
{
    /// <summary>Selects the partition of <c>__share_group_state</c>. One coordinator has all positions of a share group, and one has all
    /// other positions in a topic.</summary>
    public string CoordinatorKey() => Kind is OwnerKind.ShareGroup ? Owner : Topic.ToString();
}
