using ActorBroker.Protocol;
using ActorBroker.Tests.Simulation.Simulator.Brokers;
using ActorBroker.Tests.Simulation.Simulator.Faults;
using ActorBroker.Tests.Simulation.Simulator.Oracle;
using ActorBroker.Tests.Simulation.Simulator.World;

namespace ActorBroker.Tests.Simulation.Simulator.Storage;

/// <summary>Injects the faults that can destroy stored data, and shows each of them to the oracle. It never skips a fault because of its
/// consequences.</summary>
/// <param name="random">Storage faults have their own random numbers, so they don't change the other faults of a seed.</param>
/// <param name="startAfter">Restarts a stopped broker after a number of seconds.</param>
internal sealed class StorageFaults(
    SimulatedWorld world, IReadOnlyList<SimulatedBroker> brokers, StorageOracle oracle, Random random,
    Action<SimulatedBroker, double> startAfter)
{
    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(15);

    private readonly Dictionary<SimulatedBroker, DiskHistory> _histories =
        brokers.ToDictionary(broker => broker, broker => new DiskHistory(broker));

    /// <summary>True if brokers confirm records before they flush them.</summary>
    public bool CachesWrites { get; init; }

    /// <summary>The damage that was done so far.</summary>
    public List<string> Damages { get; } = [];

    /// <summary>The brokers that may have lost records which they had confirmed.</summary>
    public HashSet<SimulatedBroker> Victims { get; } = [];

    public void Inflict(Fault fault, SimulatedBroker[] victims)
    {
        switch (fault.Kind)
        {
            case FaultKind.Damage when fault.Damage is { } damage:
                TakeDown(victims, damage.Downtime, fault.Seconds);
                Damage(victims, damage);
                break;
            case FaultKind.Backup or FaultKind.BackupAfterStop:
                foreach (var broker in victims)
                {
                    if (fault.Kind == FaultKind.BackupAfterStop) StopCleanly(broker);
                    _histories[broker].TakeBackup();
                }
                break;
            case FaultKind.DiskHangs or FaultKind.DiskSlow:
                var latency = TimeSpan.FromSeconds(fault.Kind == FaultKind.DiskHangs ? 3600 : 0.1 + random.NextDouble());
                foreach (var broker in victims)
                {
                    broker.DiskDelay.Latency = latency;
                    world.Schedule(TimeSpan.FromSeconds(fault.Seconds), broker.DiskDelay.End);
                }
                break;
            default: throw new ArgumentException($"Not a storage fault: {fault}", nameof(fault));
        }
    }

    public void CutPower(SimulatedBroker broker)
    {
        if (CachesWrites) Victims.Add(broker);
        oracle.JudgePowerCut(broker, () => broker.LosePower(random));
    }

    /// <summary>Kills a broker, and replaces one of its data directories with an empty disk.</summary>
    public void ReplaceDisk(SimulatedBroker broker, string directory)
    {
        broker.Crash();
        Apply(DiskEdit.Wipe(broker.Disk, directory), broker);
    }

    private void Damage(SimulatedBroker[] victims, DiskDamage damage)
    {
        var partition = ChoosePartition(damage);
        var aim = damage.HitsSameBatch && partition is { } aimed ? ChooseBatch(victims[0], aimed) : null;
        foreach (var victim in victims)
        {
            var folder = partition is { } hit
                ? victim.PartitionFolders()[hit].FirstOrDefault()
                : victim.Folders.Select(each => Path.Combine(each, DiskFiles.JournalFolder)).FirstOrDefault(victim.Disk.DirectoryExists);
            if (folder is not null && new DamageChooser(victim, _histories[victim], folder, aim, random).Choose(damage) is { } edit)
                Apply(edit, victim);
        }
    }

    /// <returns>Null for the controller's journal.</returns>
    private TopicPartition? ChoosePartition(DiskDamage damage)
    {
        var place = new Random(damage.Place);
        var topics = oracle.Metadata.Topics.Values.OrderBy(each => each.Name, StringComparer.Ordinal).ToList();
        var topic = damage.Topic ?? place.Next(20) switch
        {
            < 3 => DiskDamage.Journal,
            < 8 => ClusterRun.Topic,
            < 12 when topics.FindAll(each => each.IsInternal) is { Count: > 0 } all => all[place.Next(all.Count)].Name,
            _ => topics[place.Next(topics.Count)].Name,
        };
        return oracle.Metadata.Topic(topic) is { } image ? new(topic, place.Next(image.Partitions.Length)) : null;
    }

    private Offset? ChooseBatch(SimulatedBroker broker, TopicPartition partition)
    {
        var batches = broker.SegmentsOf(partition).SelectMany(path => RawBatch.AllIn(broker.Disk.ReadAll(path))).ToList();
        if (batches.Count == 0) return null;
        return batches[random.Next(4) == 0 ? batches.Count - 1 : random.Next(batches.Count)].Header.BaseOffset;
    }

    private void Apply(DiskEdit edit, SimulatedBroker victim)
    {
        Victims.Add(victim);
        Damages.Add(FormattableString.Invariant($"{world.Now.TotalSeconds,6:F1}s on {victim.Host}, {edit.Description}"));
        world.Trace?.Invoke($"### {Damages[^1]}");
        oracle.JudgeDamage(victim, edit);
    }

    private void TakeDown(SimulatedBroker[] victims, Downtime downtime, double seconds)
    {
        if (downtime == Downtime.None) return;
        foreach (var broker in downtime is Downtime.CrashOfAll or Downtime.PowerCutOfAll ? brokers : victims)
        {
            if (downtime == Downtime.CleanStop) StopCleanly(broker);
            else if (downtime == Downtime.PowerCutOfAll) CutPower(broker);
            else broker.Crash();
            startAfter(broker, seconds * (0.2 + random.NextDouble()));
        }
    }

    /// <summary>A broker that does not stop in time, for example because it is paused, is killed.</summary>
    private void StopCleanly(SimulatedBroker broker)
    {
        broker.Stop();
        if (!world.RunUntil(() => !broker.IsRunning, StopLimit)) broker.Crash();
    }
}
