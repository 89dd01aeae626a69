using ActorBroker.Core.Metadata;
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

    /// <summary>Replicas may be reassigned, which can remove any one copy before latent damage to the others is found.</summary>
    public bool ReplicasMove { get; init; }

    /// <summary>Reads all disks, and forgets damage that is repaired or no longer matters.</summary>
    public void Refresh(MetadataImage metadata)
    {
        _intact = brokers.ToDictionary(broker => broker, broker => DiskImage.Of(broker).IntactBatches());
        _partitions = metadata.Topics.Values
            .SelectMany(topic => topic.Partitions, (topic, partition) => (new TopicPartition(topic.Name, partition.Index), partition))
            .ToDictionary(each => each.Item1.ToString(), each => each.partition);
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
        [.. _intact[victim].Except(after.IntactBatches()).Where(batch => _partitions.ContainsKey(batch.Partition))];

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
        if (edit.DeletedFolder is not { } folder) return false;
        // Nobody knows that the only replica was empty.
        if (_partitions.Values.Any(partition => partition.Replicas is [var only] && only == victim.Id)) return true;
        // A partition that has moved since the backup is in two directories.
        if (after.PartitionFolders.CountBy(path => Path.GetFileName(path)).Any(each => each.Value > 1)) return true;
        // The directory's high watermark makes an old folder's truncated records look committed.
        return _partitions.ContainsKey(Path.GetFileName(folder))
            && after.IntactBatches().Except(_intact[victim]).Any(batch => IsReplacedElsewhere(victim, batch));
    }

    /// <summary>Records the damage, and makes the remaining copies durable, so that a later power cut can't take them.</summary>
    public void Destroys(SimulatedBroker victim, IEnumerable<BatchId> batches)
    {
        foreach (var batch in batches) _destroyed.Add((victim, batch));
        foreach (var broker in brokers) broker.Disk.Sync();
    }

    /// <summary>If the longest log loses its flushed end, the controller can't know that those records were uncommitted, and rightly
    /// reports them as lost.</summary>
    private bool IsBelowAnotherEnd(SimulatedBroker victim, BatchId batch) => brokers.Any(other =>
        other != victim && IsReplica(other, batch)
        && _intact[other].Any(each => each.Partition == batch.Partition && each.Last >= batch.Last));

    private bool IsReplacedElsewhere(SimulatedBroker victim, BatchId batch) => brokers.Any(other => other != victim
        && _intact[other].Any(each => each.Partition == batch.Partition && each.First <= batch.Last && each.Epoch > batch.Epoch));

    private bool IsReplica(SimulatedBroker broker, BatchId batch) =>
        _partitions.TryGetValue(batch.Partition, out var partition) && partition.Replicas.Contains(broker.Id);

    private IEnumerable<SimulatedBroker> OtherHolders(SimulatedBroker broker, BatchId batch) =>
        brokers.Where(other => other != broker && IsReplica(other, batch) && _intact[other].Contains(batch));
}
