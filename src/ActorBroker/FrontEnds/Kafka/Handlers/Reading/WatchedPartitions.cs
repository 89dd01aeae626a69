using System.Runtime.InteropServices;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Replicas;
using ActorBroker.Threads;

namespace ActorBroker.Kafka.Handlers.Reading;

/// <summary>
/// Tracks the partitions that a connection fetches across requests. A partition whose last read was empty stays idle until its replica
/// marks it as changed, and only marked partitions are read. The cost of a fetch is therefore proportional to the number of changed
/// partitions.
/// </summary>
/// <remarks>
/// Clients without a fetch session benefit too. Their requests and responses list every partition, but no message is sent to the replica of
/// an idle partition. Not thread-safe: a connection handles one fetch at a time.
/// </remarks>
internal sealed class WatchedPartitions(LocalReplicas replicas, FetchMarks marks) : IDisposable
{
    /// <summary>The most partitions without a replica that are kept after a response. A client could otherwise add invented partitions
    /// forever.</summary>
    private const int MaxUnknownPartitions = 1000;

    private readonly Dictionary<FetchKey, WatchedPartition> _all = [];
    private readonly List<WatchedPartition> _listed = [];
    private readonly List<WatchedPartition> _taken = [];
    private (FetchSession? Session, int Epoch) _next;
    private FetchTerms _terms;

    /// <summary>True if the response has all partitions, including those without changes.</summary>
    private bool _isFull;

    public FetchMarks Marks => marks;

    /// <summary>The number of partitions that the fetch has to look at now.</summary>
    public int Work => _listed.Count + marks.Count;

    /// <summary>The size of the records that were found.</summary>
    public long Bytes { get; private set; }

    /// <summary>True if a partition's answer must be sent without a wait for more records.</summary>
    public bool IsFinal { get; private set; }

    /// <summary>Adopts the partitions of a request.</summary>
    /// <param name="session">The request's session, which has applied the request already.</param>
    public void Begin(FetchRequest request, FetchSession? session)
    {
        _isFull = session is null || _next != (session, request.SessionEpoch);
        _next = (session, FetchRequest.SessionEpochAfter(request.SessionEpoch));
        // A session may continue on another connection than that of its last request.
        if (_isFull) Replace(session is null || request.SessionEpoch == 0 ? request.Topics : session.ToTopics());
        else Change(request);
    }

    /// <summary>Reads the marked partitions, and waits for the answers of their replicas.</summary>
    /// <param name="maxBytes">The limit of the whole response.</param>
    public async ValueTask ReadAsync(FetchTerms terms, int maxBytes)
    {
        if (terms != _terms)
            foreach (var partition in _all.Values) partition.Mark();
        _terms = terms;
        SendReads(maxBytes);
        await marks.AnsweredAsync().ConfigureAwait(false);
        Bytes = 0;
        IsFinal = _all.Count == 0;
        foreach (var partition in _listed)
        {
            Bytes = Bytes + partition.Fetch!.Bytes;
            IsFinal = IsFinal || partition.Fetch.IsFinal;
        }
    }

    /// <summary>Returns the partitions of the response, in a list that is valid until <see cref="End"/>. It releases the records above the
    /// limit, but keeps the first records whatever their size.</summary>
    public List<WatchedPartition> Select(int maxBytes)
    {
        Bytes = 0;
        foreach (var partition in _listed)
        {
            var fetch = partition.Fetch!;
            if (Bytes > 0 && Bytes + fetch.Bytes > maxBytes) fetch.Release();
            Bytes += fetch.Bytes;
            if (partition.TakeNews() || _isFull) _taken.Add(partition);
        }
        return _taken;
    }

    /// <summary>Releases the files of the records. Partitions that don't rest are read again by the next fetch: those that got records
    /// last, because a response has a limit.</summary>
    /// <returns>False if too many partitions are unknown, so that the caller must dispose this object.</returns>
    public bool End()
    {
        _taken.Clear();
        var kept = 0;
        var unknown = 0L;
        foreach (var partition in CollectionsMarshal.AsSpan(_listed))
        {
            var fetch = partition.Fetch;
            if (fetch?.Replica is null) unknown += partition.Key.Topic.Length > TopicNames.MaxLength ? MaxUnknownPartitions + 1 : 1;
            partition.IsListed = fetch is not { MayRest: true };
            if (!partition.IsListed) continue;
            partition.Mark();
            if (fetch is { Bytes: > 0 }) _taken.Add(partition);
            else _listed[kept++] = partition;
            fetch?.Release();
        }
        CollectionsMarshal.SetCount(_listed, kept);
        _listed.AddRange(_taken);
        _taken.Clear();
        return unknown <= MaxUnknownPartitions;
    }

    public void Dispose()
    {
        foreach (var partition in _all.Values) partition.Remove();
        marks.Dispose();
    }

    private void Replace(FetchRequest.Topic[] topics)
    {
        foreach (var partition in _listed) partition.IsListed = false;
        _listed.Clear();
        Ask(topics);
        if (_all.Count == _listed.Count) return;
        foreach (var partition in _all.Values) // A dictionary allows removals during an enumeration.
            if (!partition.IsListed) Remove(partition.Key);
    }

    private void Change(FetchRequest request)
    {
        foreach (var topic in request.ForgottenTopicsData)
            foreach (var index in topic.Partitions) Remove(new(topic.Name, topic.TopicId, index));
        if (request.ForgottenTopicsData.Length > 0) _listed.RemoveAll(static partition => partition.IsRemoved);
        Ask(request.Topics);
    }

    /// <summary>If a request repeats a partition, its last entry counts, as in Kafka.</summary>
    private void Ask(FetchRequest.Topic[] topics)
    {
        foreach (var topic in topics)
            foreach (var asked in topic.Partitions)
            {
                var key = new FetchKey(topic.Name, topic.TopicId, asked.Index);
                var partition = CollectionsMarshal.GetValueRefOrAddDefault(_all, key, out _) ??= new(key, marks);
                partition.Ask(asked);
                List(partition);
            }
    }

    private void Remove(FetchKey key)
    {
        if (_all.Remove(key, out var partition)) partition.Remove();
    }

    private void List(WatchedPartition partition)
    {
        if (!partition.IsListed) _listed.Add(partition);
        partition.IsListed = true;
    }

    private void SendReads(int maxBytes)
    {
        marks.TakeInto(_taken);
        using (CallerThread.Lend())
        {
            foreach (var partition in _taken)
            {
                List(partition);
                partition.Read(_terms.ToRead(partition, marks, maxBytes, replicas));
            }
            _taken.Clear();
        }
    }
}
