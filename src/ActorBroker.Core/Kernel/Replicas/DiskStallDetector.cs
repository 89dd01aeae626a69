using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Replicas;

/// <summary>Decides from periodic samples whether the disk of one data directory has stalled.</summary>
/// <remarks>
/// <list type="table">
/// <listheader><term>state</term><description>transitions</description></listheader>
/// <item><term>responsive</term><description>a slow call → <b>suspect</b>, or <b>slow</b> if a peer's disk is slow</description></item>
/// <item><term>suspect</term><description>more slow calls → <b>slow</b>; fast probes → <b>responsive</b></description></item>
/// <item><term>slow</term><description>still slow after the grace period → <b>stalled</b>; fast probes for a long time →
/// <b>responsive</b></description></item>
/// <item><term>stalled</term><description>fast probes → <b>slow</b></description></item>
/// </list>
/// Followers receive records only after the leader has flushed them, so the leader is always the first to notice slow storage. It therefore
/// reports <see cref="ReplicaFaultKind.Slow"/> first, which moves nothing but makes its peers probe their own disks. When it reports
/// <see cref="ReplicaFaultKind.Stalled"/>, the controller knows whether any of them is faster. Recovery passes through the same state, so
/// the first disk to recover from a shared slowdown does not take over. Periods are counted in checks, so a pause of the process counts
/// only once.
/// </remarks>
/// <param name="threshold">A write or flush that takes this long is slow.</param>
internal sealed class DiskStallDetector(TimeSpan threshold)
{
    public static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);

    private const int SlowChecksToReport = 3;
    private const int GraceChecks = 6;
    private const int MaxGraceChecks = 120;
    private const int FastChecksToImprove = 6;
    private const int FastChecksToRecover = 20;

    /// <summary>Bulk flushes and reads of cold data move megabytes, and no producer waits for them. They may take this many times the
    /// threshold.</summary>
    private const int BulkFactor = 10;

    /// <summary>A disk counts as fast only well below the threshold, so disks of about the same speed get the same state.</summary>
    private readonly TimeSpan _fastLimit = threshold * 2 / 3;

    /// <summary>The checks since the state last changed.</summary>
    private long _checksInState;

    /// <summary>The checks in this state that found a slow call.</summary>
    private long _slowChecks;

    /// <summary>The checks in this state that proved the disk fast, since the last call that was not fast.</summary>
    private long _fastChecks;

    /// <summary>The checks that it took until the metadata showed this disk's fault. The peers' reports may take as long.</summary>
    private long _unannouncedChecks;

    /// <summary>The checks for which the metadata have shown this disk's fault, and no further peer has reported a slow disk.</summary>
    private long _announcedChecks;

    /// <summary>The number of peers with a slow disk at the last check.</summary>
    private int _slowPeers;

    /// <summary>True if the peers have had the time to report their own disks. It stays true until this disk is responsive.</summary>
    private bool _isCompared;

    public DiskState State { get; private set; }

    /// <summary>True if the caller must start a probe, unless one is running. An idle, responsive disk is never probed.</summary>
    public bool NeedsProbe { get; private set; }

    /// <summary>The fault to report for each replica in the directory.</summary>
    public ReplicaFaultKind Fault => State switch
    {
        DiskState.Stalled when _isCompared => ReplicaFaultKind.Stalled,
        DiskState.Stalled or DiskState.Slow => ReplicaFaultKind.Slow,
        _ => ReplicaFaultKind.None,
    };

    /// <param name="slowPeers">The other brokers that have a partition of this directory on a slow or stalled disk.</param>
    /// <param name="isAnnounced">The metadata show this disk as slow or stalled.</param>
    public void Check(DiskSample sample, int slowPeers, bool isAnnounced)
    {
        var isPeerSlow = slowPeers > 0;
        // A probe queues behind write-back. While that makes progress, a slow probe shows only that the disk is busy.
        var countsProbe = !sample.HasWrittenBack || isPeerSlow;
        var latency = countsProbe && sample.LongestProbe > sample.LongestCall ? sample.LongestProbe : sample.LongestCall;
        if (sample.LongestRead / BulkFactor > latency) latency = sample.LongestRead / BulkFactor;
        var isSlow = latency >= threshold;
        var isFast = latency < _fastLimit;
        _checksInState++;
        if (isSlow) _slowChecks++;
        if (!isFast) _fastChecks = 0;
        else if (sample.HasProbed || sample.HasWrittenBack) _fastChecks++;

        Enter(State switch
        {
            DiskState.Responsive or DiskState.Suspect when isPeerSlow && !isFast => DiskState.Slow,
            DiskState.Responsive when isSlow => DiskState.Suspect,
            DiskState.Suspect when _slowChecks + 1 >= SlowChecksToReport => DiskState.Slow,
            DiskState.Suspect when _fastChecks >= FastChecksToImprove => DiskState.Responsive,
            DiskState.Slow when isSlow && _checksInState >= GraceChecks => DiskState.Stalled,
            DiskState.Slow when _fastChecks >= FastChecksToRecover => DiskState.Responsive,
            DiskState.Stalled when _fastChecks >= FastChecksToImprove => DiskState.Slow,
            _ => State,
        });
        AwaitPeers(slowPeers, isAnnounced);
        NeedsProbe = State != DiskState.Responsive || isPeerSlow || sample.HasBlockedWrites
            || sample.LongestMaintenance >= threshold || sample.LongestBulkFlush / BulkFactor >= threshold;
        Invariant.Holds(Fault == ReplicaFaultKind.None || NeedsProbe); // Without probes, an idle disk would never recover.
    }

    /// <summary>If every disk is slow, so is the controller's journal. It then records one broker's report every few seconds, in any order,
    /// so the grace period grows with the time that the own report took, and restarts with each further report.</summary>
    private void AwaitPeers(int slowPeers, bool isAnnounced)
    {
        if (State < DiskState.Slow) _unannouncedChecks = 0;
        else if (!isAnnounced) _unannouncedChecks++;
        _announcedChecks = isAnnounced && State >= DiskState.Slow && slowPeers <= _slowPeers ? _announcedChecks + 1 : 0;
        _slowPeers = slowPeers;
        var grace = Math.Clamp(3 * _unannouncedChecks, GraceChecks, MaxGraceChecks);
        _isCompared = State >= DiskState.Slow && (_isCompared || _announcedChecks >= grace);
    }

    private void Enter(DiskState next)
    {
        if (next == State) return;
        Invariant.Holds(next != DiskState.Stalled || State == DiskState.Slow);
        Invariant.Holds(State != DiskState.Stalled || next == DiskState.Slow);
        State = next;
        _checksInState = 0;
        _slowChecks = 0;
        _fastChecks = 0;
    }
}

/// <summary>The states of <see cref="DiskStallDetector"/>, from best to worst.</summary>
internal enum DiskState
{
    Responsive,
    Suspect,
    Slow,
    Stalled,
}

/// <summary>What a disk has done since the last check. The durations include calls that have not returned yet.</summary>
internal readonly record struct DiskSample
{
    /// <summary>The longest write or flush that producers wait for.</summary>
    public TimeSpan LongestCall { get; init; }

    public TimeSpan LongestProbe { get; init; }

    /// <summary>The longest step of write-back, or flush of a topic without a flush rule.</summary>
    public TimeSpan LongestBulkFlush { get; init; }

    /// <summary>The longest read of records that were not in the page cache.</summary>
    public TimeSpan LongestRead { get; init; }

    /// <summary>The longest exclusive work on a log, such as recovery or retention. It may take long on a healthy disk.</summary>
    public TimeSpan LongestMaintenance { get; init; }

    /// <summary>A probe has completed.</summary>
    public bool HasProbed { get; init; }

    /// <summary>A bulk flush has made progress.</summary>
    public bool HasWrittenBack { get; init; }

    /// <summary>Writes are waiting for a thread, and other work has not released any.</summary>
    public bool HasBlockedWrites { get; init; }
}
