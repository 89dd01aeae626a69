using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller.Quorum;

/// <summary>Repairs a candidate's copy of the newest log from the logs of other voters, and decides whose votes the result can rely on
/// (Alagappan et al., "Protocol-Aware Recovery for Consensus-Based Storage").</summary>
/// <remarks>
/// Two entries with the same offset and epoch are equal, so any intact one replaces a corrupt one. If none is left, the log ends before
/// that entry. This is safe only if the entry was never committed, which a majority proves by having voted without it. Otherwise the
/// candidate must wait for more voters.
/// </remarks>
internal sealed class LogMerge
{
    /// <summary>The tail of the newest log.</summary>
    private readonly LogTail _newest;

    /// <summary>The first entry without an intact copy, as the tail of a log that ends with it, or null if there is none.</summary>
    private readonly LogTail? _dropped;

    /// <param name="logs">The logs of the voters of one journal. They are not changed.</param>
    public LogMerge(QuorumLog newest, IReadOnlyList<QuorumLog> logs)
    {
        _newest = newest.Tail;
        Log = Joined(newest, newest);
        // A voter with an older snapshot may still have the entries that a corrupt snapshot has replaced.
        while (Log.Snapshot is { IsCorrupt: true } corrupt
            && logs.FirstOrDefault(log => log.Start < Log.Start && log.Contains(corrupt)) is { } older)
            Log = Joined(older, Log);
        foreach (var log in logs)
            if (log.Snapshot is { IsCorrupt: false } snapshot && Log.Contains(snapshot) && Log.Needs(snapshot.End))
                Log.Install(snapshot);
        for (var at = Log.Start; at < Log.End; at += 1)
            foreach (var log in logs)
                if (Log[at].IsCorrupt && log.Has(at, Log[at].Epoch) && !log[at].IsCorrupt)
                    Log.Repair(at, log[at]);
        Loss = Log.Damage()?.ToString();
        if (Log.FirstCorrupt() is not var (from, _)) return;
        _dropped = new(Log[from].Epoch, from + 1);
        Log.TruncateTo(from);
    }

    /// <summary>The newest log, up to its first entry without an intact copy.</summary>
    public QuorumLog Log { get; }

    /// <summary>What is corrupt in all the logs, or null if the newest log is complete.</summary>
    public string? Loss { get; }

    /// <summary>True if the voter shows that <see cref="Log"/> lacks nothing that was committed with its acknowledgement.</summary>
    /// <param name="log">The voter's log, which was among the merged ones unless it is empty.</param>
    public bool IsSupportedBy(QuorumResponse.Voted vote, QuorumLog log, bool haveAllVoted)
    {
        if (!Log.IsIntact) return false; // A snapshot has only committed entries.
        if (_dropped is not { } dropped) return vote.Supports(_newest, haveAllVoted);
        var offset = dropped.End + -1;
        return log.Start <= offset && !log.Has(offset, dropped.LastEpoch)
            && vote.Supports(dropped with { End = offset }, isNewestOfAll: false);
    }

    /// <summary>Returns a new log with what <paramref name="older"/> has before the start of <paramref name="newer"/>, and the entries of
    /// that log.</summary>
    private static QuorumLog Joined(QuorumLog older, QuorumLog newer)
    {
        var log = new QuorumLog();
        if (older.Snapshot is { } snapshot) log.Install(snapshot);
        foreach (var entry in older.Between(older.Start, newer.Start).AddRange(newer.Between(newer.Start, newer.End))) log.Append(entry);
        return log;
    }
}
