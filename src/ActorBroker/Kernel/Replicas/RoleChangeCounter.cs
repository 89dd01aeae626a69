using ActorBroker.Protocol;

namespace ActorBroker.Replicas;

/// <summary>Counts the replicas that became leader or follower, so that the log has one line for thousands of them. Thread-safe.</summary>
internal sealed class RoleChangeCounter
{
    private readonly Lock _gate = new();
    private Counts _counts;

    /// <param name="First">One of the partitions.</param>
    public readonly record struct Counts(int Leaders, int Followers, TopicPartition? First);

    public void AddLeader(TopicPartition partition) => Add(partition, leaders: 1, followers: 0);

    public void AddFollower(TopicPartition partition) => Add(partition, leaders: 0, followers: 1);

    /// <summary>Returns the changes since the last call.</summary>
    public Counts Take()
    {
        lock (_gate)
        {
            var counts = _counts;
            _counts = default;
            return counts;
        }
    }

    private void Add(TopicPartition partition, int leaders, int followers)
    {
        lock (_gate)
            _counts = new(_counts.Leaders + leaders, _counts.Followers + followers, _counts.First ?? partition);
    }
}
