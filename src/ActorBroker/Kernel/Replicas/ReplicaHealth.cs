using System.Collections.Immutable;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Journal;
using ActorBroker.Journal.Integrity;
using ActorBroker.Protocol;
using Akka.Actor;

namespace ActorBroker.Replicas;

/// <summary>Keeps the controller's record of one replica up to date: its faults, and its log position while there is no leader. It also
/// asks for repairs.</summary>
/// <remarks>It compares each new assignment with the log, and reports the difference. So a lost report is sent again.</remarks>
internal sealed class ReplicaHealth
{
    private const ReplicaFaultKind OfLog = ReplicaFaultKind.AnyCorruption | ReplicaFaultKind.Diverged;

    private readonly ReplicaEnvironment _environment;
    private readonly LocalReplica _replica;
    private readonly ReplicaDisk _disk;
    private Replica.Assign _assigned;

    /// <summary>What the log has lost before it was opened. The list is empty once the controller has recorded it.</summary>
    private ImmutableArray<ReplicaFault> _incomplete;

    /// <summary>The log's corrupt offsets when they were last reported.</summary>
    private ImmutableArray<OffsetRange> _corrupt = [];

    private ImmutableArray<OffsetRange> _unrepairable = [];

    /// <summary>The committed offsets that the leader lacks, or null.</summary>
    private OffsetRange? _diverged;

    private bool _hasRequestedRebuild;
    private bool _hadBadPrefix;
    private bool _isRepairWaiting;

    public ReplicaHealth(ReplicaEnvironment environment, LocalReplica replica, ReplicaDisk disk, Replica.Assign assigned)
    {
        _environment = environment;
        _replica = replica;
        _disk = disk;
        _assigned = assigned;
        _incomplete = [.. LossesAtOpening()];
        foreach (var fault in _incomplete) Log.IsIncomplete(environment.Log, replica.Partition, fault.Kind, fault.From);
        // A log does not store its damage, so the controller's record saves finding it again.
        foreach (var fault in Recorded(ReplicaFaultKind.AnyCorruption))
            PartitionLog.MarkCorrupt(RangeOf(fault), PartitionLog.Directory, static () => true);
        _unrepairable = [.. Recorded(ReplicaFaultKind.Unrepairable).Select(RangeOf)];
        _diverged = Recorded(ReplicaFaultKind.Diverged).Select(fault => (OffsetRange?)RangeOf(fault)).FirstOrDefault();
    }

    /// <summary>True until <see cref="Acknowledge"/>. Meanwhile the replica must take no role, because the controller may still count it as
    /// complete.</summary>
    public bool IsIncomplete => !_incomplete.IsEmpty;

    /// <summary>True if the controller knows what the log has lost.</summary>
    public bool IsLossRecorded =>
        _incomplete.All(fault => Recorded(ReplicaFaultKind.AnyIncomplete).Any(fault.IsSameAs));

    /// <summary>True if the log can't tell a retry from a new batch until it is repaired. An only replica goes on, as no repair will
    /// come.</summary>
    public bool LacksProducerState => PartitionLog.Damage.IsStale && _assigned.Image.Replicas.Length > 1;

    /// <summary>True while the log has committed records that its leader lacks, and no operator has accepted their loss.</summary>
    public bool KeepsDiverged => _diverged is { } range && PartitionLog.LogEndOffset > Offset.Max(range.From, PartitionLog.LogStartOffset)
        && !Recorded(ReplicaFaultKind.Diverged).Any(fault => fault.IsAccepted);

    /// <summary>The controller's latest record of the partition.</summary>
    public PartitionImage Image => _assigned.Image;

    /// <summary>Repairs must wait, because an uncommitted tail may diverge, and a copied batch's epoch would hide that.</summary>
    public bool HasUnconfirmedDamage =>
        !Image.Isr.Contains(Self) && PartitionLog.Damage.Ranges is [.., var last] && last.To > PartitionLog.HighWatermark;

    private PartitionLog PartitionLog => _disk.PartitionLog!;

    private BrokerId Self => _environment.Broker;

    public void Assigned(Replica.Assign assigned)
    {
        _assigned = assigned;
        if (assigned.Image.Isr.Contains(Self) && !Recorded(ReplicaFaultKind.Diverged).Any()) _diverged = null;
        _hasRequestedRebuild = false; // A replica without a role does no maintenance.
        if (!IsLossRecorded) Report(ReplicaFaultKind.AnyIncomplete, _incomplete);
        _corrupt = PartitionLog.Damage.Ranges;
        if (_corrupt.IsEmpty && _diverged is null && assigned.Image.Health.IsHealthy) return;
        var faults = FaultsOfLog();
        var recorded = Recorded(OfLog).ToList();
        if (faults.Length != recorded.Count || !faults.All(fault => recorded.Exists(fault.IsSameAs))) Report(OfLog, faults);
        RequestRepair(); // Another replica may have become available, or an operator may have accepted the loss.
    }

    public void Acknowledge() => _incomplete = [];

    /// <summary>Reports committed offsets that a truncation has dropped only because their batch reached past its end.</summary>
    public void ReportDropped(OffsetRange committed) =>
        Report(ReplicaFaultKind.Truncated, [new(Self, ReplicaFaultKind.Truncated, committed.From, committed.To)]);

    /// <summary>Reports corrupt offsets that are new or repaired. It runs after each message, so it is cheap without any.</summary>
    public void CheckDamage()
    {
        var canRebuild = PartitionLog.Damage.CanRebuild;
        if (canRebuild && !_hasRequestedRebuild) _replica.Actor.Tell(Replica.Maintain.Instance, _replica.Actor);
        _hasRequestedRebuild = canRebuild;
        var hasBadPrefix = PartitionLog.HasBadPrefix;
        if ((hasBadPrefix && !_hadBadPrefix) || (_isRepairWaiting && !HasUnconfirmedDamage)) RequestRepair();
        _hadBadPrefix = hasBadPrefix;
        var ranges = PartitionLog.Damage.Ranges;
        if (ranges == _corrupt) return;
        _corrupt = ranges;
        _unrepairable = [.. _unrepairable.Intersect(ranges)];
        Report(OfLog, FaultsOfLog());
        RequestRepair();
    }

    public void SetUnrepairable(ImmutableArray<OffsetRange> ranges)
    {
        if (ranges.SequenceEqual(_unrepairable)) return;
        foreach (var range in ranges.Except(_unrepairable)) Log.Unrepairable(_environment.Log, _replica.Partition, range);
        _unrepairable = ranges;
        Report(OfLog, FaultsOfLog());
    }

    /// <summary>Returns whether the follower must keep committed records that its leader lacks, and reports them. It must until an
    /// operator has accepted their loss.</summary>
    public bool MustKeep(OffsetRange committed)
    {
        var accepted = Recorded(ReplicaFaultKind.Diverged).Where(fault => fault.IsAccepted).Select(RangeOf).ToList();
        if (accepted.Exists(range => range.From <= committed.From)) return false;
        // The leader lacks more than the operator has given up, so the larger range needs a new report and a new decision.
        if (accepted.Exists(range => range == _diverged)) _diverged = null;
        if (_diverged is not null) return true;
        Log.KeepsCommitted(_environment.Log, _replica.Partition, committed, _assigned.Image.Leader);
        _diverged = committed;
        Report(OfLog, FaultsOfLog());
        return true;
    }

    /// <summary>Reports the log's position if the partition has no leader and needs it. The log must not change in this leader
    /// epoch.</summary>
    public void ReportPosition(Offset highWatermark)
    {
        var image = _assigned.Image;
        if (!image.Leader.IsNone || image.Isr.Contains(Self) || image.Elr.Contains(Self)) return;
        if (image.Replicas.Length == 1 && !image.Health.Has(Self, ReplicaFaultKind.AnyIncomplete)) return;
        var epochs = PartitionLog.Epochs.Entries.TakeLast(LogPosition.MaxEpochs).Select(e => new EpochBoundary(e.Epoch, e.StartOffset));
        var position = new LogPosition(Self, PartitionLog.LogEndOffset, highWatermark, [.. epochs]);
        if (position != image.Health.PositionOf(Self))
            _environment.Offline.Tell(new PositionReport(_replica.Topic, image.Index, image.LeaderEpoch, position), _replica.Actor);
    }

    private IEnumerable<ReplicaFault> LossesAtOpening()
    {
        if (_environment.Logs.LossOf(_replica.Partition, _replica.Topic) is not ReplicaFaultKind.None and var kind)
            yield return new(Self, kind, PartitionLog.LogEndOffset, Offset.None);
        if (PartitionLog.Damage.LostTail is not { } tail) yield break;
        if (tail.Flushed != tail.From) yield return new(Self, ReplicaFaultKind.Truncated, tail.From, tail.Flushed);
        if (tail.Committed != tail.From) yield return new(Self, ReplicaFaultKind.UnflushedLost, tail.From, tail.Committed);
    }

    private ImmutableArray<ReplicaFault> FaultsOfLog()
    {
        var corrupt = _corrupt.Select(range => new ReplicaFault(
            Self, _unrepairable.Contains(range) ? ReplicaFaultKind.Unrepairable : ReplicaFaultKind.Corrupt, range.From, range.To));
        if (_diverged is { } diverged) corrupt = corrupt.Prepend(new(Self, ReplicaFaultKind.Diverged, diverged.From, diverged.To));
        return [.. corrupt.Take(PartitionHealth.MaxRanges)];
    }

    private IEnumerable<ReplicaFault> Recorded(ReplicaFaultKind kinds) => _assigned.Image.Health.Faults.Where(f => f.Is(Self, kinds));

    private void Report(ReplicaFaultKind kinds, ImmutableArray<ReplicaFault> faults) =>
        _environment.Offline.Tell(new FaultReport(_replica.Topic, _replica.Partition.Partition, kinds, faults), _replica.Actor);

    private void RequestRepair()
    {
        _isRepairWaiting = HasUnconfirmedDamage;
        if (PartitionLog.NeedsRepair && !_isRepairWaiting)
            _environment.Repairer.Tell(new RepairRequest(_replica.Actor, PartitionLog, _assigned.Image), _replica.Actor);
    }

    private static OffsetRange RangeOf(ReplicaFault fault) => new(fault.From, fault.To);
}
