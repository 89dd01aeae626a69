using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.Quorum;

/// <summary>A voter with a disk. A power cut may lose the last effects.</summary>
internal sealed class VoterNode
{
    /// <summary>So small that entries and snapshots take several messages.</summary>
    public static readonly QuorumLimits Limits = new(EntryBytes: 8, SnapshotBytes: 3);

    private readonly BrokerId _id;
    private QuorumVoter _voter;
    private VoterMeta? _meta;
    private QuorumSnapshot? _snapshot;
    private Offset _logStart = Offset.Zero;
    private List<QuorumEntry> _entries = [];
    private Offset _committed = Offset.Zero;
    private Offset _storedCommitted = Offset.Zero;
    private Offset? _lostEnd;
    private bool _isLostEndExact;

    public VoterNode(BrokerId id, UInt128 disk)
    {
        _id = id;
        _voter = new QuorumVoter(id, disk, Limits);
    }

    public QuorumVoter Voter => _voter;

    public QuorumSnapshot? Snapshot => _snapshot;

    /// <summary>Committed entries behind the snapshot.</summary>
    public IEnumerable<QuorumEntry> Committed => _entries.Take((int)(_voter.Committed - _logStart));

    /// <summary>Its disk counts in elections: it never lost one, or its new disk is confirmed.</summary>
    public bool IsWhole { get; private set; } = true;

    /// <summary>It has the disk of another cluster.</summary>
    public bool IsForeign { get; private set; }

    /// <summary>The entries that this disk has lost at the end of its log, until its log is at least as new again.</summary>
    public List<LogTail> Lost { get; } = [];

    /// <summary>The entries on the disk, each with the tail of a log that ends with it.</summary>
    public IEnumerable<(LogTail At, QuorumEntry Entry)> Stored =>
        _entries.Select((entry, index) => (new LogTail(entry.Epoch, _logStart + index + 1), entry));

    /// <summary>The end of the snapshot if the disk has lost it, or 0.</summary>
    public Offset LostSnapshotEnd => _snapshot is null ? _logStart : Offset.Zero;

    /// <summary>The offsets that were rewritten by repairs.</summary>
    public List<long> Repaired { get; } = [];

    public List<VoterEffect.Forked> Forks { get; } = [];

    /// <summary>Runs all effects, or cuts the power.</summary>
    /// <param name="powerLeft">Effects before the power cut. The next one is done by half.</param>
    /// <returns>Whether entries were committed.</returns>
    public bool Run(Action<CandidateId, QuorumResponse> send, int powerLeft = int.MaxValue, int torn = 0)
    {
        while (_voter.TryTakeEffect(out var effect))
        {
            if (powerLeft-- == 0)
            {
                if (effect is VoterEffect.Write w) Do(w with { Entries = w.Entries[..(torn % (w.Entries.Length + 1))] });
                Restart();
                powerLeft = int.MaxValue;
                continue;
            }
            if (effect is VoterEffect.Send message) send(message.To, message.Answer);
            else Do(effect);
        }
        var hasCommitted = _voter.Committed != _committed;
        _committed = _voter.Committed;
        return hasCommitted;
    }

    public void Restart()
    {
        var disk = _voter.Meta.Disk;
        var stored = new StoredVoter(_meta, _snapshot, _logStart, [.. _entries])
        {
            Committed = _storedCommitted,
            LostEnd = _lostEnd,
            IsLostEndExact = _isLostEndExact,
        };
        _voter = _meta is null && stored.LogEnd == Offset.Zero
            ? new QuorumVoter(_id, disk, Limits)
            : new QuorumVoter(_id, stored, () => disk + ((UInt128)1 << 32), Limits);
        IsWhole &= _voter.Forgotten is null;
    }

    /// <summary>Corrupts those of these entries that the disk has, and restarts.</summary>
    public void Corrupt(params long[] offsets)
    {
        foreach (var index in offsets.Select(offset => (int)(offset - _logStart.Value)))
            if (index >= 0 && index < _entries.Count) _entries[index] = QuorumEntry.Corrupt(_entries[index].Epoch);
        Restart();
    }

    public void CorruptSnapshot()
    {
        _snapshot = null;
        Restart();
    }

    /// <summary>Removes the last entries, and restarts.</summary>
    /// <param name="isEndKnown">False if the record of the flushed end is lost too.</param>
    /// <param name="lag">After a crash, the number of entries by which that record is outdated. Null after a clean stop.</param>
    public void LoseTail(int count, bool isEndKnown = true, int? lag = null)
    {
        count = Math.Min(count, _entries.Count);
        if (count == 0) return;
        Lost.AddRange(Stored.TakeLast(count).Select(stored => stored.At));
        _isLostEndExact = lag is null && (_lostEnd is null || _isLostEndExact);
        _lostEnd = isEndKnown ? _lostEnd ?? _logStart + (_entries.Count - Math.Min(lag ?? 0, count - 1)) : Offset.None;
        IsWhole &= lag is null;
        _entries.RemoveRange(_entries.Count - count, count);
        Restart();
    }

    public void LoseState()
    {
        _meta = null;
        Restart();
    }

    public static VoterAddress AddressOf(int id) => new(new(id), "host", 1000 + id);

    /// <summary>Gives the request to the voter, as its actor does.</summary>
    public void Receive(QuorumRequest request)
    {
        if (_voter.IsReplacedBy(request)) LoseDisk(_voter.Meta.Disk + 500);
        _voter.Receive(request);
    }

    /// <summary>Copies the disk.</summary>
    /// <returns>Puts the copy back.</returns>
    public Action Backup()
    {
        var copy = (_meta, _snapshot, _logStart, _storedCommitted, Entries: _entries.ToArray());
        return () =>
        {
            _meta = copy._meta;
            _snapshot = copy._snapshot;
            _logStart = copy._logStart;
            _storedCommitted = copy._storedCommitted;
            _entries = [.. copy.Entries];
            Restart();
        };
    }

    /// <summary>Makes this disk the only one of a new journal.</summary>
    public void Recover(uint random)
    {
        foreach (var effect in new JournalRecovery(_id, _voter, []).Effects(random)) Do(effect);
        Restart();
    }

    public void LoseDisk(UInt128 newDisk)
    {
        _meta = null;
        _snapshot = null;
        _logStart = Offset.Zero;
        _entries = [];
        _storedCommitted = Offset.Zero;
        _lostEnd = null;
        Lost.Clear();
        IsWhole = false;
        IsForeign = false;
        _voter = new QuorumVoter(_id, newDisk, Limits);
    }

    /// <summary>Replaces the disk by that of another cluster, which has brokers with the same ids.</summary>
    public void InsertForeignDisk(UInt128 disk, int voters, Epoch votedEpoch)
    {
        var set = VoterSet.Founding(Enumerable.Range(0, voters).Select(
            i => KeyValuePair.Create(new BrokerId(i), i == _id.Value ? disk : disk + 1000 + (ulong)i)));
        _meta = new VoterMeta(disk, votedEpoch, new CandidateId(new(0), -1), IsConfirmed: true);
        _snapshot = null;
        _logStart = Offset.Zero;
        _storedCommitted = Offset.Zero;
        IsWhole = false;
        IsForeign = true;
        _entries =
        [
            new(Epoch.Zero, ReadOnlyMemory<byte>.Empty, set), new(Epoch.Zero, "foreign"u8.ToArray()), new(votedEpoch, "more"u8.ToArray()),
        ];
        Restart();
    }

    private void Do(VoterEffect effect)
    {
        switch (effect)
        {
            case VoterEffect.SaveMeta save:
                _meta = save.Meta;
                _lostEnd = null;
                IsWhole |= save.Meta is { IsConfirmed: true, LostTail: not { IsExact: false } } && !IsForeign;
                break;
            case VoterEffect.SaveSnapshot save: _snapshot = save.Snapshot; break;
            case VoterEffect.DropBefore drop:
                _entries.RemoveRange(0, (int)(drop.Start - _logStart));
                _logStart = drop.Start;
                break;
            case VoterEffect.Reset reset: (_logStart, _entries) = (reset.Start, []); break;
            case VoterEffect.Truncate truncate: _entries = _entries[..(int)(truncate.End - _logStart)]; break;
            case VoterEffect.Write write:
                Assert.Equal(_logStart + _entries.Count, write.Start);
                _entries.AddRange(write.Entries);
                if (!write.Entries.IsEmpty) _storedCommitted = write.Committed;
                break;
            case VoterEffect.Repair repair:
                foreach (var (index, entry) in repair.Entries.Index())
                {
                    var at = (int)(repair.Start - _logStart) + index;
                    Assert.Equal(QuorumEntry.Corrupt(entry.Epoch), _entries[at]);
                    _entries[at] = entry;
                    Repaired.Add(repair.Start.Value + index);
                }
                break;
            case VoterEffect.Forked fork: Forks.Add(fork); break;
            default: Assert.Fail($"Unknown effect {effect}"); break;
        }
        var tail = _entries.Count > 0 ? Stored.Last().At : new(_snapshot?.LastEpoch ?? Epoch.None, _logStart);
        Lost.RemoveAll(lost => !lost.IsNewerThan(tail));
    }
}
