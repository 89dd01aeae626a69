using ActorBroker.Journal.Directories;
using ActorBroker.Tests.Simulation.Simulator.Brokers;

namespace ActorBroker.Tests.Simulation.Simulator.Storage;

/// <summary>Allows damage to the controller's journal on one voter at a time, so that a majority stays intact.</summary>
internal sealed class JournalGuard(IReadOnlyList<SimulatedBroker> brokers)
{
    /// <summary>The victim's files that were corrupted in place, with their corrupt contents. A voter may not notice that until it
    /// restarts.</summary>
    private readonly List<(string Path, byte[] Bytes)> _corrupt = [];

    /// <summary>The voter whose journal may be damaged, as of the last <see cref="Refresh"/>.</summary>
    public SimulatedBroker? Victim { get; private set; }

    public static bool IsInJournal(string path) => path.Contains(DirectoryOwnership.MetadataFolder, StringComparison.Ordinal);

    public static bool IsChanged(DiskImage before, DiskImage after) =>
        before.Files.Any(file => IsInJournal(file.Key) && after.Files.GetValueOrDefault(file.Key) != file.Value);

    /// <summary>Forgets the victim once it has caught up, votes, and has no corrupt file left.</summary>
    public void Refresh(Func<SimulatedBroker, bool> isInSync)
    {
        if (Victim is not { Voter.Counts: true } victim || !isInSync(victim)) return;
        var files = DiskImage.Of(victim).Files;
        _corrupt.RemoveAll(file => !files.TryGetValue(file.Path, out var bytes) || !bytes.AsSpan().StartsWith(file.Bytes));
        if (_corrupt.Count == 0) Victim = null;
    }

    /// <summary>A voter can't tell that all its files were rolled back, and then votes as if it had never stored the later entries. So
    /// both other voters must have those entries.</summary>
    public bool MayDamage(SimulatedBroker victim, bool isRollback)
    {
        var others = brokers.Where(other => other != victim).ToList();
        if ((Victim ?? victim) != victim || !others.TrueForAll(other => other.Voter.Counts)) return false;
        return !isRollback || others.TrueForAll(other => EntriesOf(victim).IsSubsetOf(EntriesOf(other)));
    }

    public void Damages(SimulatedBroker victim, DiskEdit edit, DiskImage after)
    {
        Victim = victim;
        if (!victim.IsRunning) victim.Voter.Starts();
        if (edit.IsRollback) victim.Voter.RollsBack();
        if (edit.Unreadable is var (path, _)) _corrupt.Add((path, after.Files[path]));
        else if (victim.IsRunning) _corrupt.AddRange(edit.Written);
    }

    private static HashSet<BatchId> EntriesOf(SimulatedBroker broker)
    {
        var files = DiskImage.Of(broker).Files;
        return new DiskImage(files.RemoveRange(files.Keys.Where(path => !IsInJournal(path)))).IntactBatches();
    }
}
