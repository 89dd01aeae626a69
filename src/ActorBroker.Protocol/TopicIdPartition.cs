namespace ActorBroker.Protocol;

/// <summary>One partition of a topic by the topic's id, so that a topic which was deleted and created again is another one.</summary>
internal readonly record struct TopicIdPartition(TopicId Topic, int Partition)
{
    public override int GetHashCode() => Topic.GetHashCode() + (Partition * 31);
}
