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

    /// <summary>Prepares a request that fetches exactly the partitions in <paramref name="wanted"/>.</summary>
    /// <param name="changed">Gets the partitions that are new in the session or have another position.</param>
    /// <param name="forgotten">Gets the partitions that leave the session.</param>
    public void StartRequest(
        IReadOnlyCollection<FollowedPartition> wanted, List<FollowedPartition> changed,
        List<(TopicId Topic, int Index)> forgotten)
    {
        var keys = new HashSet<(TopicId, int)>(wanted.Count);
        foreach (var partition in wanted)
        {
            var key = (partition.Topic, partition.Index);
            keys.Add(key);
            var position = Position.Of(partition);
            if (Id != 0 && _sent.TryGetValue(key, out var sent) && sent == position) continue;
            _sent[key] = position;
            changed.Add(partition);
        }
        if (_sent.Count == keys.Count) return;
        foreach (var key in _sent.Keys) // A dictionary allows removals during an enumeration.
        {
            if (keys.Contains(key)) continue;
            if (Id != 0) forgotten.Add(key);
            _sent.Remove(key);
        }
    }

    /// <summary>Notes the leader's response.</summary>
    /// <param name="id">The session id, or 0 if the leader keeps no session. The next request then names all partitions.</param>
    public void Responded(int id)
    {
        if (id == 0) Reset();
        else (Id, Epoch) = (id, Epoch == int.MaxValue ? 1 : Epoch + 1);
    }

    /// <summary>Starts again without a session, for example when a request may be lost.</summary>
    public void Reset()
    {
        (Id, Epoch) = (0, 0);
        _sent.Clear();
    }
}
