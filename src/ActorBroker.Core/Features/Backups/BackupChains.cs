using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Backups;

/// <summary>What the coordinator of a backup knows to be in the target: the chains of the latest recovery point, and whatever has been
/// uploaded since. Not thread-safe.</summary>
/// <param name="latest">Null if the target has no readable point.</param>
internal sealed class BackupChains(RecoveryPoint? latest)
{
    /// <summary>How long the status shows a loss.</summary>
    private const long LossShownMs = 24 * 3600 * 1000;

    private const int MaxLosses = 20;

    /// <summary>A loaded chain is compared with its log again, because a cluster whose disks were rolled back reuses its epochs.</summary>
    private readonly Dictionary<TopicIdPartition, SegmentChain> _current =
        latest?.Logs.ToDictionary(log => log.Log, log => log.Chain with { LeaderEpoch = Epoch.None }) ?? [];

    /// <summary>The chains that will replace current ones. They are uploaded between recovery points, so as not to delay any.</summary>
    private readonly Dictionary<TopicIdPartition, SegmentChain> _renewals = [];

    /// <summary>The logs whose bounds in this round have the start of their chain. A new chain has the log's own, lower start.</summary>
    private readonly HashSet<TopicIdPartition> _raised = [];

    /// <summary>The time of the latest recovery point, or -1.</summary>
    private long _lastPointMs = latest?.Name.TimeMs ?? -1;

    public ImmutableArray<BackupLoss> Losses { get; private set; } = latest?.Losses ?? [];

    /// <summary>Returns the chain to extend, or null if the partition has none.</summary>
    public SegmentChain? Of(TopicIdPartition log, bool isRenewal = false) => (isRenewal ? _renewals : _current).GetValueOrDefault(log);

    /// <summary>Adapts the chains to the cut of a new round.</summary>
    /// <returns>The bounds to upload. A new leader may still have records that its predecessor had deleted, which are left out.</returns>
    public List<LogBounds> BeginRound(MetadataImage image, List<LogBounds> cut, long round, long nowMs)
    {
        foreach (var deleted in _current.Keys.Where(log => image.Topic(log.Topic) is null).ToList()) Forget(deleted);
        Losses = Losses.RemoveAll(loss => Math.Abs(nowMs - loss.AtMs) > LossShownMs);
        _raised.Clear();
        return cut.ConvertAll(bounds =>
        {
            if (Of(bounds.Log) is not { } chain)
                _current[bounds.Log] = SegmentChain.Begin(round, bounds.Start, nowMs) with { LeaderEpoch = bounds.LeaderEpoch };
            else if (chain.Start > bounds.Start && chain.End <= bounds.End)
            {
                _raised.Add(bounds.Log);
                return bounds with { Start = chain.Start };
            }
            return bounds;
        });
    }

    /// <summary>Records the result of an upload.</summary>
    public void Uploaded(MetadataImage image, LogBounds bounds, SegmentChain chain, bool isRenewal, long nowMs)
    {
        var log = bounds.Log;
        if (isRenewal)
        {
            _renewals[log] = chain;
            if (chain.End != bounds.End || chain.Start > bounds.Start || chain.LeaderEpoch != bounds.LeaderEpoch) return;
            _current[log] = chain;
            _renewals.Remove(log);
            return;
        }
        var before = _current[log];
        _current[log] = chain;
        if (chain.Generation != before.Generation) _renewals.Remove(log);
        var topic = image.Topic(log.Topic)!.Name;
        // The first upload of a partition may be overtaken too, but no recovery point has promised those records.
        if (chain.Start > before.End && before.CurrentAtMs <= _lastPointMs && !CutRules.IsTransient(image, topic))
            AddLoss(
                $"Offsets {before.End} to {chain.Start + -1} of partition '{new TopicPartition(topic, log.Partition)}' were deleted before "
                + "they could be backed up.",
                nowMs);
    }

    /// <summary>Returns the logs of a recovery point. Each chain must be complete at its bounds.</summary>
    public ImmutableArray<BackedUpLog> Complete(MetadataImage image, List<LogBounds> cut, PointName point)
    {
        foreach (var bounds in cut)
        {
            var chain = _current[bounds.Log];
            Invariant.Holds(chain.IsCompleteAt(bounds, point.Round));
            var start = _raised.Contains(bounds.Log) ? chain.Start : bounds.Start;
            _current[bounds.Log] = chain with { Start = start, CurrentAtMs = point.TimeMs };
        }
        _lastPointMs = point.TimeMs;
        return
        [
            .. cut.Select(bounds => bounds.Log)
                .Select(log => new BackedUpLog(log, _current[log], IsMirrored: image.Mirrors.Topic(log.Topic) is { IsReadOnly: true })),
        ];
    }

    /// <summary>Starts the renewals that are due, and returns the bounds of all that are in progress.</summary>
    /// <param name="round">A round after those of all current chains.</param>
    public List<LogBounds> Renewals(List<LogBounds> cut, Predicate<TopicId> isCompacted, long retentionMs, long round, long nowMs)
    {
        foreach (var bounds in cut.Where(bounds => !_renewals.ContainsKey(bounds.Log)))
        {
            if (Of(bounds.Log) is not { } chain) continue;
            var isExpired = round - chain.Generation > retentionMs;
            if (chain.IsWorthRenewing(bounds.SizeBytes, isCompacted(bounds.Log.Topic), isExpired))
                _renewals[bounds.Log] = SegmentChain.Begin(round, chain.Start, nowMs) with { LeaderEpoch = bounds.LeaderEpoch };
        }
        return cut.FindAll(bounds => _renewals.ContainsKey(bounds.Log));
    }

    /// <summary>Makes the next round upload a partition from its start.</summary>
    public void Forget(TopicIdPartition log)
    {
        _current.Remove(log);
        _renewals.Remove(log);
    }

    /// <summary>A repeated loss replaces its earlier report, so that it doesn't displace others.</summary>
    public void AddLoss(string text, long nowMs) =>
        Losses = [.. Losses.Where(loss => loss.Text != text).TakeLast(MaxLosses - 1), new(nowMs, text)];
}
