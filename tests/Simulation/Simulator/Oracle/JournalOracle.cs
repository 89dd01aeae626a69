using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Simulation.Simulator.Brokers;
using ActorBroker.Tests.Simulation.Simulator.Storage;
using ActorBroker.Tests.Simulation.Simulator.World;

namespace ActorBroker.Tests.Simulation.Simulator.Oracle;

/// <summary>Works out whether the voters can still know the metadata.</summary>
/// <param name="majority">The number of undamaged voters that is always enough.</param>
/// <param name="smallestMajority">The number of voters that may be enough to commit an entry.</param>
internal sealed class JournalOracle(IReadOnlyList<SimulatedBroker> brokers, int majority, int smallestMajority)
{
    /// <summary>The headers that voters have written. Each voter gives an entry its own timestamp, and so its own CRC.</summary>
    private readonly HashSet<RecordBatchHeader> _headers = [];

    private readonly Dictionary<Entry, HashSet<SimulatedBroker>> _writers = [];
    private readonly Dictionary<SimulatedBroker, Impairment> _impaired = [];

    /// <summary>The entries that may have been committed, that a voter has lost without a trace, and that no majority holds.</summary>
    private readonly HashSet<Entry> _forgotten = [];

    /// <summary>The entries that a misdirected write has moved. A voter need not find them, so they aren't copies.</summary>
    private readonly HashSet<(SimulatedBroker Voter, Entry Entry)> _misplaced = [];

    /// <summary>True if the voters may be unable to elect a controller: a majority is damaged, and repairing entries is not
    /// enough.</summary>
    public bool MayStop => brokers.Count - _impaired.Count < majority
        && _impaired.Values.Any(voter => voter.HasLostState || voter.HasLostLastCopy);

    /// <summary>True once the voters have continued from older metadata, because too many had lost an entry without a trace.</summary>
    public bool HasForgotten { get; private set; }

    public void Write(SimulatedBroker voter, FileWrite write)
    {
        foreach (var batch in FetchJudge.IntactBatchesOf(write.Bytes).Where(batch => batch.Header.RecordCount > 0))
        {
            _headers.Add(batch.Header);
            var entry = Entry.Of(batch);
            if (_writers.TryAdd(entry, [])) HasForgotten |= _forgotten.Any(forgotten => forgotten.Offset >= entry.Offset);
            _writers[entry].Add(voter);
            _misplaced.Remove((voter, entry));
        }
    }

    /// <param name="voters">The present voters. The journal of a former voter is not a copy.</param>
    /// <param name="apply">Applies the edit.</param>
    public void JudgeDamage(SimulatedBroker victim, DiskEdit edit, IEnumerable<SimulatedBroker> voters, Action apply)
    {
        var paths = edit.Paths.Where(DiskFiles.IsInJournal).ToList();
        var before = EntriesOf(victim);
        apply();
        if (paths.Count == 0) return;
        foreach (var entry in RawBatch.AllIn(edit.Misplaced).Where(batch => _headers.Contains(batch.Header)).Select(Entry.Of))
            if (StoredBy(victim).Count(entry.Equals) == 1) _misplaced.Add((victim, entry)); // Otherwise it is also in its own place.
        _impaired.TryAdd(victim, new());
        var voter = _impaired[victim];
        var lost = before.Except(EntriesOf(victim)).ToList();
        voter.LostEntries.UnionWith(lost);
        voter.HasLostLastCopy |= lost.Except(voters.SelectMany(EntriesOf)).Any();
        voter.HasLostState |= !paths.TrueForAll(DiskFiles.IsSegment);
        voter.IsWiped |= edit.Effect == EditEffect.Wipes;
        if (edit.Effect == EditEffect.Corrupts && lost.Count == 0)
            voter.Files.AddRange(paths.Where(victim.Disk.FileExists).Select(path => (path, victim.Disk.ReadableBytes(path))));
        if (victim.IsRunning) voter.Process = victim.Node;
        else victim.Voter.Starts();
        if (edit.Effect == EditEffect.RollsBack) victim.Voter.RollsBack();

        // An empty disk is evident, unless all are empty. That is how a new cluster looks.
        HasForgotten |= _impaired.Values.Count(each => each.IsWiped) == brokers.Count;
        if (edit.Effect != EditEffect.Wipes && voter.HasLostState)
            _forgotten.UnionWith(voter.LostEntries.Where(entry => _writers[entry].Count >= smallestMajority));
        ForgetRestoredEntries();
    }

    /// <summary>Finds the voters that have been repaired.</summary>
    public void Refresh(long metadataVersion)
    {
        foreach (var (broker, voter) in _impaired.ToList())
        {
            if (!broker.IsServing || !broker.Voter.Counts || broker.Metadata.Version < metadataVersion) continue;
            voter.Files.RemoveAll(file =>
                !broker.Disk.FileExists(file.Path) || !broker.Disk.ReadableBytes(file.Path).AsSpan().StartsWith(file.Bytes));
            if (voter.Files.Count > 0) continue;
            var missing = voter.LostEntries.Except(EntriesOf(broker)).ToHashSet();
            var isOnlyInMemory = voter.HasLostLastCopy && voter.Process == broker.Node;
            if (missing.Count == 0 || !(isOnlyInMemory || missing.Overlaps(brokers.SelectMany(EntriesOf)))) _impaired.Remove(broker);
        }
        ForgetRestoredEntries();
    }

    private void ForgetRestoredEntries()
    {
        if (_forgotten.Count == 0) return;
        var held = brokers.Select(EntriesOf).ToList();
        _forgotten.RemoveWhere(entry => held.Count(entries => entries.Contains(entry)) >= majority);
    }

    private HashSet<Entry> EntriesOf(SimulatedBroker voter) => [.. StoredBy(voter).Where(entry => !_misplaced.Contains((voter, entry)))];

    private List<Entry> StoredBy(SimulatedBroker voter) =>
    [
        .. from directory in voter.Folders
           from path in voter.Disk.FilesUnder(Path.Combine(directory, DiskFiles.JournalFolder))
           where DiskFiles.IsSegment(path)
           from batch in RawBatch.AllIn(voter.Disk.ReadableBytes(path))
           where _headers.Contains(batch.Header)
           select Entry.Of(batch),
    ];

    /// <param name="Content">Voters that were all rolled back reuse their epochs, so only this tells a new entry from a lost one.</param>
    private readonly record struct Entry(Offset Offset, Epoch Epoch, string Content)
    {
        public static Entry Of(RawBatch batch) => new(
            batch.Header.BaseOffset, batch.Header.LeaderEpoch, string.Concat(WrittenBatch.RecordsOf(batch).Select(record => record.Value)));
    }

    /// <summary>The damage to one voter's journal since it was last intact.</summary>
    private sealed class Impairment
    {
        /// <summary>The damaged files with their contents. A voter may not notice the damage until it restarts.</summary>
        public List<(string Path, byte[] Bytes)> Files { get; } = [];

        public HashSet<Entry> LostEntries { get; } = [];

        /// <summary>True if a file other than a segment is damaged, such as the vote or the snapshot.</summary>
        public bool HasLostState { get; set; }

        public bool HasLostLastCopy { get; set; }

        public bool IsWiped { get; set; }

        /// <summary>The process that was running during the damage, or null. It still has the lost entries in memory.</summary>
        public SimulatedNode? Process { get; set; }
    }
}
