using ActorBroker.Core.Metadata;
using ActorBroker.Journal.Directories;
using ActorBroker.Protocol;
using ActorBroker.Tests.Simulation.Simulator.Brokers;
using ActorBroker.Tests.Simulation.Simulator.Faults;
using ActorBroker.Tests.Simulation.Simulator.Mirrors;
using ActorBroker.Tests.Simulation.Simulator.Storage;

namespace ActorBroker.Tests.Simulation.Simulator;

/// <summary>The faults of <see cref="Features.LyingDisks"/>.</summary>
internal sealed partial class ClusterRun
{
    /// <summary>How many places are tried before damage is skipped, because each would destroy the last copy of a batch.</summary>
    private const int DamageAttempts = 10;

    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan RepairLimit = TimeSpan.FromSeconds(90);

    private readonly CopyGuard _copies;
    private readonly JournalGuard _journal;
    private readonly Dictionary<SimulatedBroker, DiskImage> _backups = [];

    /// <summary>Storage faults have their own random numbers, so they don't change the other faults of a seed.</summary>
    private readonly Random _storageRandom;

    /// <summary>The newest metadata that any broker has had. It is kept while all brokers are down.</summary>
    private MetadataImage _newest = MetadataImage.Empty;

    /// <summary>The broker that has not been in sync since one of its directories was replaced, wiped or rolled back. With two such
    /// brokers, the controller can't know whether the third has all records, and rightly reports that some may be lost.</summary>
    private SimulatedBroker? _reverted;

    /// <summary>The damage that was done so far.</summary>
    public List<string> Damages { get; } = [];

    private MetadataImage NewestMetadata() => Brokers.Select(broker => broker.Metadata).Append(_newest).MaxBy(image => image.Version)!;

    private void InflictOnStorage(Fault fault)
    {
        SimulatedBroker[] brokers = [.. fault.Hosts.Select(BrokerOf)];
        switch (fault.Kind)
        {
            case FaultKind.Damage:
                Damage(brokers, fault.Damage!, fault.Seconds);
                break;
            case FaultKind.Backup or FaultKind.BackupAfterStop:
                if (fault.Kind == FaultKind.BackupAfterStop) StopCleanly(brokers[0]);
                _backups[brokers[0]] = DiskImage.Of(brokers[0]);
                break;
            case FaultKind.DiskHangs or FaultKind.DiskSlow:
                var latency = TimeSpan.FromSeconds(fault.Kind == FaultKind.DiskHangs ? 3600 : 0.1 + _storageRandom.NextDouble());
                foreach (var broker in brokers.Where(MayEndUncleanly))
                {
                    _unclean.TryAdd(broker, false); // A clean stop may time out.
                    broker.DiskDelay.Latency = latency;
                    World.Schedule(TimeSpan.FromSeconds(fault.Seconds), broker.DiskDelay.End);
                }
                break;
            case FaultKind.WrongClock:
                brokers[0].SetClockSkew(TimeSpan.FromSeconds(fault.Seconds));
                break;
        }
    }

    private void Damage(SimulatedBroker[] victims, DiskDamage damage, double downSeconds)
    {
        // A failed disk shows bytes that it will never store, and a mute broker is about to revert to an earlier state of its disk.
        if (Brokers.Any(broker => broker.HasFailedDisk || (broker.IsRunning && broker.Node!.IsMute))) return;
        _journal.Refresh(IsInSync);
        _newest = NewestMetadata();
        TakeDown(victims, damage.Downtime, downSeconds);
        string? damagedFolder = null;
        foreach (var victim in victims)
        {
            var image = DiskImage.Of(victim);
            _copies.Refresh(NewestMetadata());
            for (var attempt = 0; attempt < DamageAttempts; attempt++)
            {
                var name = damagedFolder ?? ChooseFolder(damage.Topic, mayBeJournal: victims.Length == 1);
                var folder = victim.Folders.Select(directory => Path.Combine(directory, name)).FirstOrDefault(victim.Disk.DirectoryExists);
                if (folder is null) continue;
                var edit = new DamageChooser(image, _backups.GetValueOrDefault(victim), folder, _storageRandom).Choose(damage.Kind);
                if (edit is null || !TryApply(edit, victim, image, mayOverlap: attempt >= DamageAttempts / 2)) continue;
                damagedFolder = name;
                break;
            }
        }
    }

    private string ChooseFolder(string? topic, bool mayBeJournal)
    {
        var topics = NewestMetadata().Topics.Values.OrderBy(each => each.Name, StringComparer.Ordinal).ToList();
        topic ??= _storageRandom.Next(20) switch
        {
            < 3 when mayBeJournal => DiskDamage.Journal,
            < 9 => Topic,
            < 13 when topics.FindAll(each => each.IsInternal) is { Count: > 0 } all => all[_storageRandom.Next(all.Count)].Name,
            _ => topics[_storageRandom.Next(topics.Count)].Name,
        };
        return topic == DiskDamage.Journal
            ? DirectoryOwnership.MetadataFolder
            : new TopicPartition(topic, _storageRandom.Next(NewestMetadata().Topic(topic)!.Partitions.Length)).ToString();
    }

    private void TakeDown(SimulatedBroker[] victims, Downtime downtime, double seconds)
    {
        if (downtime == Downtime.None) return;
        foreach (var broker in downtime is Downtime.CrashOfAll or Downtime.PowerCutOfAll ? [.. Brokers] : victims)
        {
            if (downtime == Downtime.CleanStop) StopCleanly(broker);
            else if (downtime == Downtime.PowerCutOfAll) CutPower(broker, mayLoseRecords: broker == victims[0]);
            else Crash(broker);
            StartAfter(broker, seconds * (0.2 + _storageRandom.NextDouble()));
        }
    }

    private void Crash(SimulatedBroker broker)
    {
        broker.Crash();
        _unclean.TryAdd(broker, false);
    }

    /// <summary>Unless brokers flush before they acknowledge, a committed record may be only in the page caches of two replicas. So at most
    /// one broker loses its cache, and the others have just written theirs back.</summary>
    private void CutPower(SimulatedBroker broker, bool mayLoseRecords)
    {
        var losesRecords = _features.Flushes || (mayLoseRecords && !HasAnotherLostRecords(broker));
        if (!losesRecords) broker.Disk.Sync();
        broker.LosePower(_storageRandom);
        _unclean[broker] = losesRecords || _unclean.GetValueOrDefault(broker);
    }

    /// <summary>A broker that does not stop in time, for example because it is paused, is killed.</summary>
    private void StopCleanly(SimulatedBroker broker)
    {
        broker.Stop();
        if (!World.RunUntil(HasStopped, StopLimit)) Crash(broker);

        // The metadata can change during the stop, and a stopped broker no longer shows it.
        bool HasStopped()
        {
            _newest = NewestMetadata();
            return !broker.IsRunning;
        }
    }

    private bool HasAnotherLostRecords(SimulatedBroker broker) =>
        (_replaced ?? broker) != broker || (!_features.Flushes && _unclean.Any(other => other.Key != broker && other.Value));

    /// <param name="mayOverlap">The edit may destroy a batch that is already destroyed on another replica.</param>
    /// <returns>False if the edit would break the precondition of the guarantee.</returns>
    private bool TryApply(DiskEdit edit, SimulatedBroker victim, DiskImage image, bool mayOverlap)
    {
        // No broker can detect this (see docs/how-to/corruption.md), and a mirror's offsets are compared with those of its source.
        if (edit.MovesBatchWithinGap && MirroredTopics.Names.Any(edit.Written[0].Path.Contains)) return false;
        var after = edit.AppliedTo(image);
        var destroyed = _copies.DestroyedBy(victim, after);
        var mayLoseUnreplicated = !victim.IsRunning && !HasAnotherLostRecords(victim);
        if (!mayOverlap && destroyed.Any(batch => _copies.IsDestroyedElsewhere(victim, batch))) return false;
        if (!destroyed.All(batch => _copies.MayDestroy(victim, batch, mayLoseUnreplicated))) return false;
        var revertsDirectory = edit.DeletedFolder is { } deleted && victim.Folders.Contains(deleted);
        if (revertsDirectory && (_reverted ?? victim) != victim) return false;
        if (_copies.NeedsOperator(victim, edit, after) || _copies.OverlapsEverywhere(victim, destroyed)) return false;
        if (JournalGuard.IsChanged(image, after))
        {
            if (_features.VoterChanges || (_replaced ?? victim) != victim || !_journal.MayDamage(victim, edit.IsRollback)) return false;
            _journal.Damages(victim, edit, after);
        }
        if (revertsDirectory)
        {
            _reverted = victim;
            _unclean.TryAdd(victim, false);
        }
        _copies.Destroys(victim, destroyed);
        edit.ApplyTo(victim.Disk);
        _recorder.Verifier.ExpectsCorruption = true;
        if (victim.IsRunning && edit.RottenBatch is { } rotten) _recorder.Verifier.Reject(rotten);
        Damages.Add(FormattableString.Invariant($"{World.Now.TotalSeconds,6:F1}s on {victim.Host}, {edit.Description}"));
        World.Trace?.Invoke($"### {Damages[^1]}");
        return true;
    }

    /// <summary>True if another broker depends on this one's disk to repair damage.</summary>
    private bool IsNeededForRepair(SimulatedBroker broker)
    {
        _journal.Refresh(IsInSync);
        return (_journal.Victim ?? broker) != broker || _copies.HasDamageBesides(broker, NewestMetadata());
    }

    /// <summary>The only intact copy of a batch may be on the broker that the liveness check takes away, so repairs come first.</summary>
    private bool RepairsDamage()
    {
        if (Damages.Count == 0) return true;
        Heal(Brokers);
        var isRepaired = RunUntil(() => IsHealthy() && Defect() is null, RepairLimit);
        _journal.Refresh(IsInSync);
        return isRepaired;
    }
}
