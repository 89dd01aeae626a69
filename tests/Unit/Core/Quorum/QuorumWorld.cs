using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.Quorum;

/// <summary>
/// Voters, candidates, and a network that loses, repeats and reorders messages. Compares them with the simplest model of the journal: one
/// list of committed entries that only grows.
/// </summary>
internal sealed class QuorumWorld
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    private const int Brokers = 6;

    private readonly int _count;
    private readonly bool _votersChange;
    private readonly ImmutableArray<VoterAddress> _configured;
    private readonly bool _disksFail;
    private readonly List<VoterNode> _voters = [];
    private readonly List<QuorumCandidate> _candidates = [];
    private readonly Dictionary<long, int> _runs = [];
    private readonly int[] _brokers = new int[3];

    /// <summary>The voters with which each candidate began its last campaign.</summary>
    private readonly ImmutableArray<VoterAddress>[] _expected = [[], [], []];
    private readonly List<Action> _network = [];
    private readonly Dictionary<Epoch, QuorumCandidate> _committers = [];

    /// <summary>For each pending confirmation of a leader, the number of entries that were committed when it was requested.</summary>
    private readonly Dictionary<QuorumCandidate, int> _reads = [];
    private readonly List<int> _states = [0];

    /// <summary>The sets of voters that a leader has appended and a later leader may still use: the last committed one and those
    /// after it.</summary>
    private readonly List<BrokerId[]> _sets = [];
    private int _changed;
    private long _run;
    private long _events;
    private ulong _disk;
    private TimeSpan _now;

    public QuorumWorld(int voters, bool disksFail, bool votersChange)
    {
        _count = votersChange ? Brokers : voters;
        _disksFail = disksFail;
        _votersChange = votersChange;
        _configured = [.. Enumerable.Range(0, voters).Select(VoterNode.AddressOf)];
        _sets.Add([.. _configured.Select(voter => voter.Id)]);
        for (var id = 0; id < _count; id++) _voters.Add(new VoterNode(new(id), ++_disk));
        for (var i = 0; i < 3; i++) _candidates.Add(NewCandidate(i, votersChange ? i % voters : i));
    }

    /// <summary>True if any voter's entries and snapshot can become corrupt, and its last entries can be lost, whatever the others
    /// have.</summary>
    public bool Corrupts { get; init; }

    /// <summary>The entries that voters have repaired.</summary>
    public int Repairs => _voters.Sum(voter => voter.Repaired.Count);

    /// <summary>The changes of the voters that leaders have appended.</summary>
    public int Changes { get; private set; }

    /// <summary>All committed entries.</summary>
    public List<string> Committed { get; } = [];

    public int Events => Committed.Count(e => !e.EndsWith("voters", StringComparison.Ordinal));

    public int Elections => _committers.Count;

    public void Step(int random)
    {
        var argument = (int)((uint)random / 64);
        switch ((uint)random % 64)
        {
            case < 8 when _votersChange: Change(argument); break;
            case < 40:
                for (var i = 0; i <= argument % 5; i++) Deliver(argument / 5, again: false, lose: false);
                break;
            case < 43: Deliver(argument, again: true, lose: false); break;
            case < 46: Deliver(argument, again: false, lose: true); break;
            case < 48: Campaign(argument); break;
            case < 53: Append(argument); break;
            case < 58: Tick(argument); break;
            case < 59: _candidates[argument % 3] = NewCandidate(argument % 3, _votersChange ? argument / 3 % _count : argument % 3); break;
            case 60 when Corrupts: Corrupt(argument); break;
            case < 61: _voters[argument % _count].Restart(); break;
            case < 62: Compact(argument); break;
            default:
                if (_disksFail && argument % 5 == 0 && !_votersChange) InsertForeignDisk(argument / 5);
                else if (_disksFail) LoseDisk(argument);
                break;
        }
        RunAll(crash: argument % 11 == 0, argument / 11);
    }

    /// <summary>Without further faults, a candidate must win, and all voters must get all of its entries.</summary>
    /// <returns>False if no candidate has won, which only the loss of all copies of an entry may cause.</returns>
    public bool Settle()
    {
        if (Corrupts)
            for (var i = 1; i < 3; i++) _candidates[i] = NewCandidate(i, 0); // Their logs in memory would be further copies.
        // The operator empties disks of another cluster.
        foreach (var node in _voters.Where(v => v.IsForeign)) node.LoseDisk(++_disk);
        QuorumCandidate? leader = null;
        for (var round = 0; round < 200; round++)
        {
            if (leader is null or { Stage: CandidateStage.Idle } || (round % 20 == 19 && !leader.MayAppend))
            {
                // A broker with an empty disk may not know the voters; the broker with the newest log does.
                var broker = Enumerable.Range(0, _count)
                    .MaxBy(i => (_voters[i].Voter.Tail.LastEpoch.Value, _voters[i].Voter.Tail.End.Value));
                if (leader is null) _candidates[0] = NewCandidate(0, broker);
                leader = _candidates[0];
                leader.Campaign(KnownOn(_brokers[0]), _now);
            }
            _now += Timeout;
            leader.Tick(_now);
            if (leader.NeedsSnapshot) leader.Compact(leader.Committed, Encoding.UTF8.GetBytes(StateAt(leader.Committed)), _now);
            RunAll(crash: false, 0);
            while (_network.Count > 0) Deliver(0, again: false, lose: false);
        }
        if (!leader!.MayAppend && Corrupts && _sets.Exists(set => MayHaveLostCommitted([.. set.Select(id => _voters[id.Value])])))
            return false;
        Assert.True(leader.MayAppend, leader.Describe());
        Assert.Equal(leader.End, leader.Committed);
        foreach (var node in leader.Voters.Select(voter => _voters[voter.Id.Value]))
        {
            Assert.Equal(leader.End, node.Voter.Committed);
            Assert.True(node.Voter.Meta.IsConfirmed);
            Assert.True(node.IsWhole);
            Assert.Null(node.Voter.Damage);
            node.Restart();
            Assert.Null(node.Voter.Damage);
        }
        return true;
    }

    /// <summary>True if the disks that count and have lost nothing for good are no majority. It looks only at the disks.</summary>
    private bool MayHaveLostCommitted(List<VoterNode> voters)
    {
        var snapshotEnd = voters.Max(node => node.Snapshot?.End.Value ?? 0);
        var intact = voters.SelectMany(node => node.Stored).Where(each => !each.Entry.IsCorrupt).Select(each => each.At).ToHashSet();
        return voters.Exists(LacksCommitted) || voters.Count(node => node.IsWhole && !HasLoss(node)) <= voters.Count / 2;

        bool IsGone(LogTail entry) => entry.End.Value > snapshotEnd && !intact.Contains(entry);

        bool HasLoss(VoterNode node) => node.Lost.Concat(node.Stored.Select(each => each.At)).Any(IsGone);

        bool LacksCommitted(VoterNode node) => Committed.Take((int)node.LostSnapshotEnd.Value).Index()
            .Any(each => IsGone(new(new(int.Parse(each.Item.Split(' ')[0], CultureInfo.InvariantCulture)), new(each.Index + 1))));
    }

    private void Corrupt(int argument)
    {
        var node = _voters[argument % _count];
        if (node.IsForeign) return;
        argument /= _count;
        var end = node.Voter.Tail.End.Value;
        switch (argument % 8)
        {
            case 0: node.CorruptSnapshot(); break;
            case 1: node.LoseTail(1 + (argument / 8 % 3)); break;
            case 2 when _disksFail && MayLose(node) && node.Voter.Damage is null && end > 0: node.LoseState(); break;
            case 3 when _disksFail && MayLose(node): node.LoseTail(1 + (argument / 8 % 3), isEndKnown: false); break;
            case 4 when _disksFail && MayLose(node): node.LoseTail(1 + (argument / 8 % 3), lag: argument / 24 % 3); break;
            default: node.Corrupt(end - 1 - (argument / 8 % 8), end - 1 - (argument / 64 % 8)); break;
        }
    }

    private QuorumCandidate NewCandidate(int index, int broker)
    {
        _runs[++_run] = index;
        _brokers[index] = broker;
        return new(new CandidateId(new(broker), _run), Timeout, VoterNode.Limits);
    }

    /// <summary>The voters as a broker knows them from its log. A broker without one has the last committed voters, which stand for its
    /// metadata.</summary>
    private ImmutableArray<VoterAddress> KnownOn(int broker) => !_votersChange ? _configured
        : _voters[broker].Voter.Voters is { } own ? [.. own.Addresses(_configured).Append(VoterNode.AddressOf(broker)).Distinct()]
        : [.. _sets[0].Select(id => VoterNode.AddressOf(id.Value))];

    /// <summary>Each leader goes on with the last change, or sometimes begins another one.</summary>
    private void Change(int argument)
    {
        if (argument % 8 == 0) _changed = argument / 8 % _count;
        foreach (var leader in _candidates.Where(candidate => candidate.MayAppend))
        {
            // A leader can't know of a disk that was lost after its last answer, so the faults spare a majority of the new voters too.
            var next = leader.Voters.Select(voter => voter.Id.Value).ToHashSet();
            next.SymmetricExceptWith([_changed]);
            if (next.Count > 0 && next.Count(id => _voters[id].IsWhole) <= next.Count / 2) continue;
            var outcome = leader.Voters.Any(voter => voter.Id.Value == _changed)
                ? leader.RemoveVoter(new(_changed), UInt128.Zero, _now)
                : leader.AddVoter(VoterNode.AddressOf(_changed), _now);
            if (!outcome.Result.IsOk) continue;
            _sets.Add([.. leader.Voters.Select(voter => voter.Id)]);
            Changes = Changes + 1;
            _changed = argument / 8 % _count;
        }
    }

    private void Deliver(int which, bool again, bool lose)
    {
        if (_network.Count == 0) return;
        // Mostly in order, or hardly any election would have a winner.
        var index = which % 4 == 0 ? which / 4 % _network.Count : which % Math.Min(3, _network.Count);
        var message = _network[index];
        if (!again) _network.RemoveAt(index);
        if (!lose) message();
        RunAll(crash: false, 0);
    }

    private void Campaign(int argument)
    {
        // A leader does not campaign.
        var candidate = _candidates[argument % 3];
        if (!candidate.MayAppend) candidate.Campaign(_expected[argument % 3] = KnownOn(_brokers[argument % 3]), _now);
    }

    private void Append(int argument)
    {
        foreach (var candidate in _candidates)
        {
            if (!candidate.MayAppend) continue;
            for (var i = 0; i <= argument % 3; i++)
                candidate.Append([Encoding.UTF8.GetBytes((++_events).ToString(CultureInfo.InvariantCulture))], _now);
        }
    }

    private void Tick(int argument)
    {
        _now += Timeout;
        var candidate = _candidates[argument % 3];
        candidate.Tick(_now);
        if (!candidate.MayAppend || argument / 3 % 2 == 0) return;
        _reads[candidate] = Committed.Count;
        candidate.ConfirmLeadership(_now);
    }

    private void Compact(int argument)
    {
        foreach (var candidate in _candidates)
        {
            if (!candidate.MayAppend) continue;
            var end = new Offset(candidate.Committed.Value - (argument % 3));
            if (end > Offset.Zero) candidate.Compact(end, Encoding.UTF8.GetBytes(StateAt(end)), _now);
        }
    }

    private void LoseDisk(int argument)
    {
        var node = _voters[argument % _count];
        if (!MayLose(node)) return;
        node.LoseDisk(++_disk);
    }

    private void InsertForeignDisk(int argument)
    {
        var node = _voters[argument % _count];
        if (!MayLose(node)) return;
        node.InsertForeignDisk(_disk += 2000, _count, new Epoch(argument % 50));
    }

    private bool MayLose(VoterNode node) =>
        _sets.TrueForAll(set => set.Select(id => _voters[id.Value]).Count(v => v.IsWhole && v != node) > set.Length / 2)
        && !HasLastJournalOfOutdatedVoters(node);

    /// <summary>Former voters that all have empty disks can't be told from a new cluster. docs/how-to/voters.md warns of that.</summary>
    private bool HasLastJournalOfOutdatedVoters(VoterNode node) => _votersChange && Enumerable.Range(0, 3).Any(
        i => _candidates[i].Stage == CandidateStage.Voting
            && _expected[i].Select(voter => _voters[voter.Id.Value]).Where(each => each.Voter.Voters is not null).SequenceEqual([node]));

    private void RunAll(bool crash, int argument)
    {
        foreach (var node in _voters)
        {
            if (node.Run(Answer, crash ? argument % 4 : int.MaxValue, argument / 4))
                CheckPrefix(node.Voter.Snapshot, node.Committed);
            Assert.Empty(node.Forks);
        }
        for (var i = 0; i < _candidates.Count; i++)
        {
            var candidate = _candidates[i];
            while (candidate.TryTakeEffect(out var effect)) Handle(candidate, effect);
        }
    }

    private void Answer(CandidateId to, QuorumResponse answer) => _network.Add(() =>
    {
        // Answers to an earlier candidate of the broker are lost.
        if (to.Run == CurrentRun(_runs[to.Run])) _candidates[_runs[to.Run]].Receive(answer, _now);
    });

    private long CurrentRun(int index) => _runs.Where(s => s.Value == index).Max(s => s.Key);

    private void Handle(QuorumCandidate candidate, CandidateEffect effect)
    {
        switch (effect)
        {
            case CandidateEffect.Send send: _network.Add(() => _voters[send.To.Id.Value].Receive(send.Request)); break;
            case CandidateEffect.Won won:
                Assert.False(won.Snapshot is { IsCorrupt: true } || won.Entries.Any(entry => entry.IsCorrupt));
                CheckPrefix(won.Snapshot, won.Entries);
                var end = (won.Snapshot?.End ?? Offset.Zero) + won.Entries.Length;
                // A replaced candidate may win late; others may have committed more entries since.
                if (_committers.Keys.All(e => e <= candidate.Epoch))
                    Assert.True(end.Value >= Committed.Count, "A committed entry is lost.");
                Extend(candidate, won.Snapshot?.End ?? Offset.Zero, won.Entries);
                break;
            case CandidateEffect.Committed committed:
                var known = Offset.Min(new Offset(Committed.Count), committed.End);
                Extend(candidate, known, candidate.Between(known, committed.End));
                break;
            case CandidateEffect.Confirmed:
                Assert.True(_reads.Remove(candidate, out var entries));
                Assert.True(candidate.Committed.Value >= entries, "A replaced leader was confirmed.");
                break;
            case CandidateEffect.Lost or CandidateEffect.ForeignVoter: break;
            default: Assert.Fail($"Unexpected effect {effect}"); break;
        }
    }

    private void Extend(QuorumCandidate candidate, Offset start, IEnumerable<QuorumEntry> entries)
    {
        Assert.Same(candidate, _committers.GetValueOrDefault(candidate.Epoch, candidate));
        _committers[candidate.Epoch] = candidate;
        var at = (int)start.Value;
        foreach (var entry in entries)
        {
            if (at < Committed.Count) Assert.Equal(Committed[at], Show(entry));
            else Add(entry);
            at++;
        }
    }

    /// <summary>The entries that a voter or a new leader has as committed are the committed ones.</summary>
    private void CheckPrefix(QuorumSnapshot? snapshot, IEnumerable<QuorumEntry> entries)
    {
        var at = 0;
        if (snapshot is not null)
        {
            if (!snapshot.IsCorrupt) Assert.Equal(StateAt(snapshot.End), Encoding.UTF8.GetString(snapshot.State.Span));
            at = (int)snapshot.End.Value;
        }
        foreach (var entry in entries)
        {
            if (at < Committed.Count && !entry.IsCorrupt) Assert.Equal(Committed[at], Show(entry));
            at++;
        }
    }

    private void Add(QuorumEntry entry)
    {
        if (entry.Voters is { } voters) _sets.RemoveRange(0, _sets.FindIndex(set => set.SequenceEqual(voters.Disks.Keys)));
        Committed.Add(Show(entry));
        _states.Add(HashCode.Combine(_states[^1], Committed[^1]));
    }

    /// <summary>The state of a controller: a hash of all entries.</summary>
    private string StateAt(Offset end) => _states[(int)end.Value].ToString(CultureInfo.InvariantCulture);

    private static string Show(QuorumEntry entry) =>
        $"{entry.Epoch} " + (entry.Voters is null ? Encoding.UTF8.GetString(entry.Events.Span) : "voters");
}
