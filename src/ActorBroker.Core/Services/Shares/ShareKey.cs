using ActorBroker.Core.Positions;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Shares;

/// <summary>One topic partition in one share group.</summary>
internal readonly record struct ShareKey(string Group, TopicId Topic, int Partition)
{
    public PositionKey Position => new(OwnerKind.ShareGroup, Group, Topic, Partition);
}
