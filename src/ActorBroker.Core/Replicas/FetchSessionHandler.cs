using System.Runtime.InteropServices;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Replicas;

/// <summary>The follower's side of a fetch session (KIP-227). A request names only the partitions that have changed since the last
/// request.</summary>
internal sealed class FetchSessionHandler
{
    private readonly record struct Position(Epoch LeaderEpoch, Offset FetchOffset, Epoch LastFetchedEpoch, Offset LogStart, Offset Cleaned)
    {
        public static Position Of(FollowedPartition partition) =>
            new(partition.LeaderEpoch, partition.FetchOffset, partition.LastFetchedEpoch, partition.LogStart, partition.CleanedUpTo);
    }

    /// <summary>The partitions of the session, as the leader knows them.</summary>
    private readonly Dictionary<(TopicId Topic, int Index), Position> _sent = [];

    /// <summary>The session id, or 0 if there is no session yet.</summary>
    public int Id { get; private set; }

    /// <summary>The session epoch of the next request. 0 asks for a new session.</summary>
    public int Epoch { get; private set; }

    /// <summary>The number of partitions that the next request fetches, whether it names them or not.</summary>
    public int Count => _sent.Count;

    /// <summary>The partitions that the next request names, because they are new in the session or have another position.</summary>
    public List<FollowedPartition> Changed { get; } = [];

    /// <summary>The partitions that leave the session with the next request.</summary>
    public List<(TopicId Topic, int Index)> Forgotten { get; } = [];

    /// <summary>Makes the next request fetch the partition from its present position.</summary>
    public void Fetch(FollowedPartition partition)
    {
        ref var sent = ref CollectionsMarshal.GetValueRefOrAddDefault(_sent, (partition.Topic, partition.Index), out var isKnown);
        if (isKnown && sent == Position.Of(partition)) return;
        sent = Position.Of(partition);
        Changed.Add(partition);
    }

    /// <summary>Makes the next request not fetch the partition.</summary>
    public void Omit(FollowedPartition partition)
    {
        if (_sent.Remove((partition.Topic, partition.Index))) Forgotten.Add((partition.Topic, partition.Index));
    }

    /// <summary>Notes the leader's response.</summary>
    /// <param name="id">The session id, or 0 if the leader keeps no session. The next request then names all partitions.</param>
    public void Responded(int id)
    {
        Changed.Clear();
        Forgotten.Clear();
        if (id == 0) Reset();
        else (Id, Epoch) = (id, Epoch == int.MaxValue ? 1 : Epoch + 1);
    }

    /// <summary>Starts again without a session, for example when a request may be lost.</summary>
    public void Reset()
    {
        (Id, Epoch) = (0, 0);
        _sent.Clear();
        Changed.Clear();
        Forgotten.Clear();
    }
}
