using ActorBroker.Core.Metadata;
using ActorBroker.Journal.Integrity;
using ActorBroker.Protocol;
using ActorBroker.Tests.Simulation.Simulator.Brokers;

namespace ActorBroker.Tests.Simulation.Simulator.Storage;

/// <summary>Keeps the precondition of the durability guarantee: each committed batch has an intact copy on at least one replica.</summary>
/// <remarks>It reads the brokers' files and does not rely on what the brokers report about their health.</remarks>
internal sealed class CopyGuard(IReadOnlyList<SimulatedBroker> brokers)
{
    /// <summary>The batches that damage has destroyed on a broker, until that broker has a durable copy again.</summary>
    private readonly HashSet<(SimulatedBroker Broker, BatchId Batch)> _destroyed = [];

    /// <summary>The intact batches of each broker at the last <see cref="Refresh"/>.</summary>
    private Dictionary<SimulatedBroker, HashSet<BatchId>> _intact = [];

    /// <summary>The partitions at the last <see cref="Refresh"/>, by the name of their folder.</summary>
    private Dictionary<string, PartitionImage> _partitions = [];

    /// <summary>The offsets of compacted logs that damage has ever covered, with the gaps on both sides.</summary>
    private readonly List<Hole> _holes = [];

    private HashSet<string> _compacted = [];

    private sealed record Hole(SimulatedBroker Broker, string Partition, OffsetRange Offsets);

    /// <summary>Replicas may be reassigned, which can remove any one copy before latent damage to the others is found.</summary>
    public bool ReplicasMove { get; init; }

    /// <summary>Reads all disks, and forgets damage that is repaired or no longer matters.</summary>
    public void Refresh(MetadataImage metadata)
    {
        _intact = brokers.ToDictionary(broker => broker, broker => Surviving(DiskImage.Of(broker), DestroyedOn(broker)));
        _partitions = metadata.Topics.Values
            .SelectMany(topic => topic.Partitions, (topic, partition) => (new TopicPartition(topic.Name, partition.Index), partition))
            .ToDictionary(each => each.Item1.ToString(), each => each.partition);
        _compacted =
        [
            .. from topic in metadata.Topics.Values
               where metadata.ConfigsOf(ConfigResource.Topic(topic.Name)).GetValueOrDefault("cleanup.policy") == "compact"
               from partition in topic.Partitions
               select new TopicPartition(topic.Name, partition.Index).ToString(),
        ];
        foreach (var (broker, batch) in _destroyed.ToArray())
        {
            var isNeeded = IsReplica(broker, batch) && OtherHolders(broker, batch).Any();
            if (isNeeded && !_intact[broker].Contains(batch)) continue;
            if (isNeeded) broker.Disk.Sync();
            _destroyed.Remove((broker, batch));
        }
    }

    /// <summary>True if a broker other than this one lacks a batch because of damage.</summary>
    public bool HasDamageBesides(SimulatedBroker broker, MetadataImage metadata)
    {
        if (_destroyed.All(each => each.Broker == broker)) return false;
        Refresh(metadata);
        return _destroyed.Any(each => each.Broker != broker);
    }

    /// <summary>The batches of partitions that a broker loses if its files become <paramref name="after"/>.</summary>
    public BatchId[] DestroyedBy(SimulatedBroker victim, DiskImage after) =>
        [.. _intact[victim].Except(Surviving(after, _intact[victim])).Where(batch => _partitions.ContainsKey(batch.Partition))];

    public bool IsDestroyedElsewhere(SimulatedBroker victim, BatchId batch) =>
        brokers.Any(other => other != victim && _destroyed.Contains((other, batch)));

    /// <param name="mayLoseUnreplicated">A batch that no other replica has ever stored is not committed and never will be. This holds
    /// if the victim is down and no other broker has lost unflushed records.</param>
    public bool MayDestroy(SimulatedBroker victim, BatchId batch, bool mayLoseUnreplicated)
    {
        var holders = OtherHolders(victim, batch);
        // An election need not wait for a replica that was out of sync, so the last copy must be on one that is in sync.
        return IsDestroyedElsewhere(victim, batch)
            ? !ReplicasMove && holders.Any(holder => _partitions[batch.Partition].Isr.Contains(holder.Id))
            : holders.Any() || (mayLoseUnreplicated && IsBelowAnotherEnd(victim, batch));
    }

    /// <summary>Returns whether the broker is right to ask an operator after this edit, although no record is lost.</summary>
    public bool NeedsOperator(SimulatedBroker victim, DiskEdit edit, DiskImage after)
    {
        // Appends that wait for the disk would go into the unreadable page before a follower can copy them. That destroys unreplicated
        // batches of a running broker, which MayDestroy rules out for the batches that exist now.
        if (edit.Unreadable is var (path, range)) return victim.HasSlowDisk && after.IsAtEndOfLog(path, range);
        if (edit.DeletedFolder is not { } folder) return false;
        // Nobody knows that the only replica was empty, or the only one that was in sync since the partition was created.
        if (_partitions.Values.Any(partition => partition.Replicas is [var only] && only == victim.Id)) return true;
        if (_partitions.Values.Any(partition => IsOnlyEligible(victim, partition))) return true;
        // A partition that has moved since the backup is in two directories.
        if (after.PartitionFolders.CountBy(path => Path.GetFileName(path)).Any(each => each.Value > 1)) return true;
        if (!_partitions.ContainsKey(Path.GetFileName(folder))) return false;
        // The directory shows no power cut, so a torn write in the old folder looks like corruption. No replica may have those records.
        if (after.HasHoleInLastSegment(folder)) return true;
        // The directory's high watermark makes an old folder's truncated records look committed.
        return after.IntactBatches().Except(_intact[victim]).Any(batch => IsReplacedElsewhere(victim, batch));
    }

    /// <summary>Returns whether some offset of a compacted log would be on no replica. Compaction may have removed its record, but no
    /// replica could show that.</summary>
    public bool OverlapsEverywhere(SimulatedBroker victim, BatchId[] destroyed) => HolesOf(victim, destroyed).Any(hole =>
        brokers.Where(other => other != victim && _partitions[hole.Partition].Replicas.Contains(other.Id))
            .All(other => MayLack(other, hole)));

    /// <summary>Records the damage, and makes the remaining copies durable, so that a later power cut can't take them.</summary>
    public void Destroys(SimulatedBroker victim, BatchId[] batches)
    {
        _holes.AddRange(HolesOf(victim, batches));
        foreach (var batch in batches) _destroyed.Add((victim, batch));
        foreach (var broker in brokers) broker.Disk.Sync();
    }

    private static bool IsOnlyEligible(SimulatedBroker broker, PartitionImage partition) =>
        partition.Isr.Union(partition.Elr).Union(partition.LastKnownElr).SequenceEqual([broker.Id]);

    /// <summary>If the longest log loses its flushed end, the controller can't know that those records were uncommitted, and rightly
    /// reports them as lost.</summary>
    private bool IsBelowAnotherEnd(SimulatedBroker victim, BatchId batch) => brokers.Any(other =>
        other != victim && IsReplica(other, batch)
        && _intact[other].Any(each => each.Partition == batch.Partition && each.Last >= batch.Last && each.Epoch >= batch.Epoch));

    /// <summary>The intact batches that survive a power cut. Above the checkpointed high watermark, recovery may take a corrupt batch for
    /// a torn write, and drop all that follow.</summary>
    /// <param name="expected">Batches that the broker has had.</param>
    private static HashSet<BatchId> Surviving(DiskImage image, IEnumerable<BatchId> expected)
    {
        var intact = image.IntactBatches();
        foreach (var lost in expected.Where(batch => !intact.Contains(batch)).GroupBy(batch => batch.Partition).ToList())
        {
            var folder = image.PartitionFolders.FirstOrDefault(path => Path.GetFileName(path) == lost.Key);
            var committed = folder is null ? Offset.Zero : image.HighWatermarkOf(folder);
            if (lost.Where(batch => batch.Last >= committed).Min(batch => (long?)batch.Last.Value) is { } end)
                intact.RemoveWhere(batch => batch.Partition == lost.Key && batch.Last.Value >= end);
        }
        return intact;
    }

    private bool MayLack(SimulatedBroker broker, Hole hole) =>
        _holes.Exists(known => known.Broker == broker && known.Partition == hole.Partition && known.Offsets.Overlaps(hole.Offsets))
        || !_intact[broker].Any(batch => batch.Partition == hole.Partition && batch.Last + 1 >= hole.Offsets.To);

    private IEnumerable<Hole> HolesOf(SimulatedBroker victim, BatchId[] destroyed)
    {
        foreach (var lost in destroyed.GroupBy(batch => batch.Partition).Where(lost => _compacted.Contains(lost.Key)))
        {
            var first = lost.Min(batch => batch.First.Value);
            var last = lost.Max(batch => batch.Last.Value);
            var all = _intact[victim].Where(batch => batch.Partition == lost.Key).ToList();
            var from = all.Select(batch => batch.Last.Value + 1).Where(end => end <= first).DefaultIfEmpty(0).Max();
            var to = all.Select(batch => batch.First.Value).Where(start => start > last).DefaultIfEmpty(last + 1).Min();
            yield return new(victim, lost.Key, new(new(from), new(to)));
        }
    }

    private IEnumerable<BatchId> DestroyedOn(SimulatedBroker broker) =>
        _destroyed.Where(each => each.Broker == broker).Select(each => each.Batch);

    private bool IsReplacedElsewhere(SimulatedBroker victim, BatchId batch) => brokers.Any(other => other != victim
        && _intact[other].Any(each => each.Partition == batch.Partition && each.First <= batch.Last && each.Epoch > batch.Epoch));

    private bool IsReplica(SimulatedBroker broker, BatchId batch) =>
        _partitions.TryGetValue(batch.Partition, out var partition) && partition.Replicas.Contains(broker.Id);

    private IEnumerable<SimulatedBroker> OtherHolders(SimulatedBroker broker, BatchId batch) =>
        brokers.Where(other => other != broker && IsReplica(other, batch) && _intact[other].Contains(batch));
}
