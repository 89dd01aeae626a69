using System.Runtime.ExceptionServices;
using ActorBroker.Core;
using ActorBroker.Core.Replicas;
using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using Akka.Actor;

namespace ActorBroker.Replicas;

/// <summary>Serves one replica's reads: locates records in the log files, and parks fetches that are waiting for more data.</summary>
internal sealed class ReplicaReads(ReplicaEnvironment environment, LocalReplica replica, ReplicaDisk disk)
{
    private readonly TicketTable<ReadRequest> _delayed = new();
    private readonly ReplicaDisk _disk = disk;
    private readonly ReadAhead _ahead = new(environment, disk);

    /// <summary>The delayed fetches of followers that found nothing, and have had no news since.</summary>
    private readonly List<ReadRequest> _idleFollowers = [];

    /// <summary>The log is not kept in a field, because it may move to another directory.</summary>
    private PartitionLog PartitionLog => _disk.PartitionLog!;

    /// <summary>True if followers that are not in sync count against the broker's quota (KIP-73).</summary>
    public bool ThrottlesFollowers { get; set; }

    /// <summary>The number of readers that wait for more records, also between two of their requests.</summary>
    public int DelayedCount => _delayed.Count;

    public void Read(ReplicaState state, ReadRequest read)
    {
        if (read.Replaces is { } earlier) EndDelay(state, earlier);
        read.CanCommit = state is not LeaderState { HasMinInSync: false };
        var error = state.CheckFetch(
            read.From, read.KnownEpoch, read.ReadsToLogEnd, out var upTo, fromFollower: read.MayReadFollower && !read.IsFollower);
        // A client that names no leader epoch may come from this leader's successor, and would reset a valid offset (KIP-320).
        if (error is ErrorCode.None or ErrorCode.OffsetOutOfRange && read.KnownEpoch.IsNone
            && (read.From > state.LogEnd || read.LastFetchedEpoch > state.LeaderEpoch) && !environment.Replicas.Lease.IsConfirmed)
            error = ErrorCode.NotLeaderOrFollower;
        // Divergence takes precedence over an offset out of range, because the log of a diverging follower may be longer than this log.
        if (error is ErrorCode.None or ErrorCode.OffsetOutOfRange && Diverges(read)) error = ErrorCode.None;
        else if (error == ErrorCode.None && !TryFind(state, read, upTo, out error)) return;
        if (read.Watches && error == ErrorCode.None) Delay(state, read, upTo);
        read.Answer(error, state.HighWatermark, PartitionLog.LastStableOffset(state.HighWatermark), StartFor(state, read), upTo);
    }

    /// <summary>A repair that has hit corrupt offsets gets their end as the log start, and continues there.</summary>
    private Offset StartFor(ReplicaState state, ReadRequest read) =>
        read is { IsCopy: true, IsDamaged: true } && PartitionLog.Damage.FirstFrom(read.From) is { } corrupt && corrupt.From <= read.From
            ? corrupt.To
            : state.LogStart;

    /// <summary>Lets the fetch wait for more records.</summary>
    /// <param name="seenUpTo">The offset up to which the fetch could read.</param>
    public void Delay(ReplicaState state, ReadRequest read, Offset seenUpTo)
    {
        read.Ticket = _delayed.Add(read);
        state.DelayFetch(read.Ticket, seenUpTo, read.KnownEpoch, read.ReadsToLogEnd, read.MayReadFollower);
        if (read is { IsFollower: true, Range: null }) _idleFollowers.Add(read);
    }

    /// <summary>Ends the wait of a fetch. This has no effect if the fetch did not wait.</summary>
    public void EndDelay(ReplicaState state, ReadRequest read)
    {
        if (read.Ticket.IsNone) return;
        state.RemoveFetch(read.Ticket);
        Take(state, read.Ticket);
    }

    /// <summary>Reports to a delayed fetch that it can read this many more bytes.</summary>
    public void Progress(ReplicaState state, Ticket fetch, long bytes)
    {
        var read = _delayed[fetch];
        EndIdle(state, read);
        read.Progress(bytes);
    }

    /// <summary>Ends the wait of a delayed fetch, which must read again.</summary>
    public void ReadAgain(ReplicaState state, Ticket fetch) => Take(state, fetch).Progress(long.MaxValue);

    /// <summary>Marks the fetches of followers whose answer would be another now. A follower needs the high watermark, because it serves
    /// consumers up to there (KIP-392), and the bounds of compaction. One that has left the ISR must show its position again.</summary>
    public void MarkFollowers(LeaderState leader)
    {
        for (var i = _idleFollowers.Count - 1; i >= 0; i--)
        {
            var read = _idleFollowers[i];
            if (read.HighWatermark != leader.HighWatermark || read.Compaction != BoundsOf(leader) || !leader.IsInSync(read.Follower))
                Progress(leader, read.Ticket, bytes: 0);
        }
    }

    private ReadRequest Take(ReplicaState state, Ticket fetch)
    {
        var read = _delayed.Take(fetch);
        read.Ticket = Ticket.None;
        EndIdle(state, read);
        return read;
    }

    private void EndIdle(ReplicaState state, ReadRequest read)
    {
        if (read.IsFollower && _idleFollowers.Remove(read) && read.MayRest)
            (state as LeaderState)?.FollowerRested(read.Follower, environment.Now - read.Silence);
    }

    private CompactionBounds BoundsOf(LeaderState leader) =>
        new(Offset.Min(leader.CleanedByOthers, PartitionLog.Compaction.CleanedUpTo), PartitionLog.Compaction.RemovedBelow);

    /// <summary>Compares the reader's log with this replica's log by the epoch of the reader's last record.</summary>
    private bool Diverges(ReadRequest read)
    {
        if (read.LastFetchedEpoch.IsNone) return false;
        var end = PartitionLog.EndOffsetForEpoch(read.LastFetchedEpoch);
        if (!ReplicaState.Diverges(read.LastFetchedEpoch, read.From, end.Epoch, end.EndOffset)) return false;
        read.Found(null, endsEarly: true, end);
        return true;
    }

    private ErrorCode Find(ReplicaState state, ReadRequest read, Offset upTo)
    {
        if (state is LeaderState leader)
        {
            if (read.IsFollower)
            {
                var error = leader.FollowerFetched(read.Follower, read.From, read.FollowerLogStart, environment.Now, read.FollowerEpoch);
                if (error != ErrorCode.None) return error;
                leader.FollowerCleaned(read.Follower, read.FollowerCleanedUpTo);
                read.Compaction = BoundsOf(leader);
                if (IsOverQuota(leader, read)) return NothingFor(read);
            }
            else if (HasPreferredReplica(leader, read)) return ErrorCode.None;
        }
        if (read.OnlyCommitted) upTo = PartitionLog.LastStableOffset(upTo);
        // Each fetch of a follower outside of the ISR is a chance to propose it, and the controller may have refused the last proposal.
        read.MayRest = read.From >= upTo && (!read.IsFollower || (state as LeaderState)?.IsInSync(read.Follower) is true);
        return Find(read, upTo);
    }

    /// <summary>Followers in the ISR are never throttled, so that they stay there.</summary>
    private bool IsOverQuota(LeaderState leader, ReadRequest read)
    {
        if (!ThrottlesFollowers || environment.Quotas is not { } quotas) return false;
        read.IsThrottled = true;
        return !leader.IsInSync(read.Follower) && quotas.Leader.WaitAt(environment.Now) > TimeSpan.Zero;
    }

    /// <summary>Checks whether another replica is nearer to the consumer, which then gets that replica's id instead of records
    /// (KIP-392).</summary>
    private bool HasPreferredReplica(LeaderState leader, ReadRequest read)
    {
        if (read.Rack.Length == 0 || !read.MayReadFollower || environment.RackOf is not { } rackOf) return false;
        var preferred = leader.PreferredReadReplica(read.Rack, read.From, rackOf);
        if (preferred.IsNone) return false;
        read.Preferred = preferred;
        read.Found(null, endsEarly: true, null);
        return true;
    }

    private ErrorCode Find(ReadRequest read, Offset upTo)
    {
        if (read.From >= upTo) return NothingFor(read);
        try
        {
            if (read.LoadFailure is { } failure) ExceptionDispatchInfo.Throw(failure);
            var verified = read.IsLoaded ? read.Verified : _ahead.VerifiedFrom(read.From);
            if (Search(PartitionLog, read, upTo, verified) is not var (from, range, aborted)) return ErrorCode.OffsetOutOfRange;
            read.From = from;
            // A coordinator's replay ignores the limit of file handles, because all its clients wait for it.
            if (!read.ToLogEnd && range.Handle is { } file && !environment.Handles.AllowsFetch(file))
            {
                // The client fetches again. By then other fetches have closed their files, and this file gets a lower handle.
                range.DisposeAndClose();
                if (environment.ShortOfHandles.Occurred(out var count))
                    Log.ShortOfHandles(environment.Log, count, environment.Handles.Limit);
                return NothingFor(read);
            }
            _ahead.After(range, read.IsLoaded, from, upTo, read.MaxBytes);
            read.Aborted = aborted;
            read.Found(range.IsEmpty ? null : range, endsEarly: !range.IsEmpty && PartitionLog.HasRecordsAfter(range), null);
            return ErrorCode.None;
        }
        catch (Exception e) when (LogStorageException.IsStorageError(e))
        {
            read.IsDamaged = LogStorageException.KindOf(e) == LogStorageFailure.Corrupt;
            if (read.IsDamaged && PartitionLog.Damage.Contains(read.From)) return ErrorCode.KafkaStorageError; // The repair has begun.
            Log.ReadFailed(environment.Log, e, replica.Partition, read.From);
            // The failure is sent as a message, because the log may be lent now.
            replica.Actor.Tell(new Replica.StorageFailed(e), replica.Actor);
            return ErrorCode.KafkaStorageError;
        }
    }

    private static ErrorCode NothingFor(ReadRequest read)
    {
        read.Found(null, endsEarly: false, null);
        return ErrorCode.None;
    }

    /// <returns>False if the records or their indexes are not in the page cache, or are being verified. The replica then
    /// receives the request again.</returns>
    private bool TryFind(ReplicaState state, ReadRequest read, Offset upTo, out ErrorCode error)
    {
        try
        {
            if (read.IsLoaded || !_ahead.IsLoading(read.From))
            {
                // The second attempt may wait, so that a request ends even if memory is short.
                using (DiskWaits.Refuse(!read.IsLoaded)) error = Find(state, read, upTo);
                return true;
            }
        }
        catch (WouldWaitException)
        {
            // A thread of the disk goes first.
        }
        LoadAndRepeat(PartitionLog, read, read.OnlyCommitted ? PartitionLog.LastStableOffset(upTo) : upTo);
        error = ErrorCode.None;
        return false;
    }

    /// <summary>Searches on a thread that may wait for the disk, only to fill the page cache. That thread must not answer, because the
    /// replica may lose its role and truncate its log meanwhile.</summary>
    private void LoadAndRepeat(PartitionLog log, ReadRequest read, Offset upTo) => _ahead.Schedule(read.From, verified =>
    {
        var segments = log.Segments;
        try
        {
            using var range = log.IsClosed ? null : Search(log, read, upTo, verified)?.Range;
            read.Verified = range?.Verified ?? default;
        }
        catch (Exception e) // The reader needs an answer after any exception.
        {
            // The second attempt reports the failure, unless a change of the log may have caused it.
            if (LogStorageException.IsStorageError(e) && !log.IsClosed && ReferenceEquals(segments, log.Segments)) read.LoadFailure = e;
        }
        read.IsLoaded = true;
        replica.Actor.Tell(read, ActorRefs.NoSender);
    });

    /// <summary>Finds and verifies the records, which loads them into the page cache, so that the thread that sends them need not
    /// wait.</summary>
    /// <returns>Null if the offset is out of range.</returns>
    private (Offset From, LogRange Range, IReadOnlyList<AbortedTransaction> Aborted)? Search(
        PartitionLog log, ReadRequest read, Offset upTo, VerifiedBytes verified)
    {
        long? nowMs = read.Distrusts ? null : environment.NowMs;
        var from = read.From;
        IReadOnlyList<AbortedTransaction> aborted = [];
        if (from >= upTo) return (from, LogRange.Empty(from), aborted);
        var isFound = read.OnlyCommitted
            ? log.TryReadCommitted(
                from, upTo, read.MaxBytes, read.MinOneBatch, out var range, out aborted, read.NeedsRecords, nowMs, verified)
            : log.TryRead(
                from, upTo, read.MaxBytes, read.MinOneBatch, out range, skipsEmpty: !read.ReadsToLogEnd, read.NeedsRecords, nowMs,
                verified);
        if (isFound && read.NeedsRecords && range is { IsEmpty: false, HasRecords: false } && range.EndOffset == upTo)
        {
            range.Dispose();
            range = LogRange.Empty(from);
        }
        return isFound ? (from, range, aborted) : null;
    }
}
