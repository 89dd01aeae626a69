using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using Akka.Actor;

namespace ActorBroker.Kafka.Handlers.Reading;

/// <summary>Names a partition as a fetch does: by its topic's name or by its topic's id.</summary>
internal readonly record struct FetchKey(string Topic, TopicId TopicId, int Index)
{
    /// <summary>The hash has a random seed and uses all bits, so that no client can fill a request with keys that collide.</summary>
    public override int GetHashCode()
    {
        var id = TopicId.Value;
        return HashCode.Combine(Topic, Index, (uint)id, (uint)(id >> 32), (uint)(id >> 64), (uint)(id >> 96));
    }
}

/// <summary>One of the <see cref="WatchedPartitions"/>: what the client asks of it, the last read, and what the client knows.</summary>
/// <remarks>Only <see cref="Mark"/> is thread-safe.</remarks>
internal sealed class WatchedPartition(FetchKey key, FetchMarks marks)
{
    private int _isMarked;
    private (Offset HighWatermark, Offset LogStart, CompactionBounds Compaction)? _sent;

    public FetchKey Key { get; } = key;

    public FetchRequest.Partition Asked { get; private set; }

    /// <summary>The last read, or null before the first.</summary>
    public PartitionFetch? Fetch { get; private set; }

    /// <summary>True if the next response considers this partition.</summary>
    public bool IsListed { get; set; }

    public bool IsRemoved { get; private set; }

    /// <summary>The position of the records among the other bytes of the response.</summary>
    public int RecordsAt { get; set; }

    /// <summary>Stores what the client asks. A partition with the same request and no mark is not read again.</summary>
    public void Ask(in FetchRequest.Partition asked)
    {
        if (Fetch is not null && asked == Asked) return;
        // A follower forgets the bounds of compaction when a leader epoch begins.
        if (asked.CurrentLeaderEpoch != Asked.CurrentLeaderEpoch) _sent = null;
        Asked = asked;
        Mark();
    }

    /// <summary>Makes the next pass read this partition.</summary>
    public void Mark()
    {
        if (Interlocked.Exchange(ref _isMarked, 1) == 0) marks.Add(this);
    }

    /// <summary>Starts a read, which replaces the last one. A change from now on marks the partition again.</summary>
    public void Read(PartitionFetch fetch)
    {
        Interlocked.Exchange(ref _isMarked, 0);
        Fetch?.Release();
        if (Fetch?.Replica == fetch.Replica) fetch.Replaces = fetch.Replica is null ? null : Fetch;
        else EndWatch();
        Fetch = fetch;
        if (fetch.Replica is { } replica) replica.Actor.Tell(fetch, ActorRefs.NoSender);
        else fetch.Refuse(fetch.WhyMissing);
    }

    /// <summary>Returns whether the last read differs from the last response, and counts the read as sent.</summary>
    public bool TakeNews()
    {
        var fetch = Fetch!;
        var before = _sent;
        // After an error or a diverging epoch, the client needs the next ordinary response.
        _sent = fetch is { Error: ErrorCode.None, Diverging: null } ? (fetch.HighWatermark, fetch.LogStart, fetch.Compaction) : null;
        // A follower may have failed to adopt the log start, and earlier releases report theirs only after another response.
        var lacksStart = fetch.IsFollower && !fetch.FollowerLogStart.IsNone && fetch.FollowerLogStart < fetch.LogStart;
        return fetch.Bytes > 0 || fetch.IsFinal || _sent != before || lacksStart;
    }

    public void Remove()
    {
        IsRemoved = true;
        EndWatch();
    }

    private void EndWatch() => Fetch?.Replica?.Actor.Tell(Fetch.EndDelay, ActorRefs.NoSender);
}
