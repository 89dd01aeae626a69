using System.Runtime.InteropServices;

namespace ActorBroker.Protocol.Kafka;

/// <summary>A follower's or consumer's side of a fetch session (KIP-227). A request names only the partitions that have changed
/// since the last request. Not thread-safe; one request is in flight at a time.</summary>
/// <typeparam name="TKey">Identifies a partition.</typeparam>
internal sealed class FetchSessionHandler<TKey>
    where TKey : notnull
{
    /// <summary>The partitions of the session, as the leader knows them.</summary>
    private readonly Dictionary<TKey, FetchRequest.Partition> _sent = [];

    /// <summary>The session id, or 0 if the leader has made no session.</summary>
    public int Id { get; private set; }

    /// <summary>The session epoch of the next request. 0 asks for a new session, which replaces that of <see cref="Id"/>.</summary>
    public int Epoch { get; private set; }

    /// <summary>The partitions that the next request fetches, whether it names them or not.</summary>
    public IReadOnlyCollection<TKey> Partitions => _sent.Keys;

    /// <summary>The partitions that the next request names, because they are new in the session or have another position.</summary>
    public List<(TKey Key, FetchRequest.Partition Asked)> Changed { get; } = [];

    /// <summary>The partitions that leave the session with the next request.</summary>
    public List<TKey> Forgotten { get; } = [];

    /// <summary>Makes the next request fetch the partition.</summary>
    public void Fetch(TKey key, in FetchRequest.Partition asked)
    {
        ref var sent = ref CollectionsMarshal.GetValueRefOrAddDefault(_sent, key, out var isKnown);
        if (isKnown && sent == asked) return;
        sent = asked;
        Changed.Add((key, asked));
    }

    /// <summary>Makes the next request not fetch the partition.</summary>
    public void Omit(TKey key)
    {
        if (_sent.Remove(key)) Forgotten.Add(key);
    }

    /// <summary>Notes a response without an error.</summary>
    /// <param name="id">The session id, or 0 if the leader keeps no session. The next request then names all partitions.</param>
    public void Responded(int id)
    {
        Changed.Clear();
        Forgotten.Clear();
        Id = id;
        Epoch = FetchRequest.SessionEpochAfter(Epoch);
        if (id == 0) Reset();
    }

    /// <summary>Returns whether the error only means that the leader has dropped the session, so that a full request may follow at
    /// once.</summary>
    public bool IsLost(ErrorCode error) => Epoch != 0 && error is ErrorCode.FetchSessionIdNotFound or ErrorCode.InvalidFetchSessionEpoch;

    /// <summary>Starts again without partitions, for example when a request may be lost.</summary>
    public void Reset()
    {
        Epoch = 0;
        _sent.Clear();
        Changed.Clear();
        Forgotten.Clear();
    }
}
