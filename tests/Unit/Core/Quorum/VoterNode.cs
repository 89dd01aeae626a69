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

    public void Restart() => _voter = _meta is null
        ? new QuorumVoter(_id, _voter.Meta.Disk, Limits)
        : new QuorumVoter(_id, new StoredVoter(_meta, _snapshot, _logStart, [.. _entries]), Limits);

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
        var copy = (_meta, _snapshot, _logStart, Entries: _entries.ToArray());
        return () =>
        {
            _meta = copy._meta;
            _snapshot = copy._snapshot;
            _logStart = copy._logStart;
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
                IsWhole |= save.Meta.IsConfirmed && !IsForeign;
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
                break;
            default: Assert.Fail($"Unknown effect {effect}"); break;
        }
    }
}
