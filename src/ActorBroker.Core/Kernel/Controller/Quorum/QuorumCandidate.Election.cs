using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller.Quorum;

/// <summary>Wins the election and copies the newest log.</summary>
internal sealed partial class QuorumCandidate
{
    /// <summary>The voter with the newest log.</summary>
    private VoterProgress? _source;
    private LogTail _sourceTail;

    /// <summary>The voters with which the campaign began, in the order of their ids.</summary>
    private ImmutableArray<VoterAddress> _expected = [];
    private readonly SnapshotParts _snapshot = new();

    /// <summary>Until this time, a majority is not enough to win. A voter that was rolled back can't know it, and with a voter that lags
    /// behind it would form a majority without the newest entries. So after a restart of all voters, the last one gets time to
    /// start.</summary>
    public TimeSpan AwaitsAllVotesUntil { get; init; }

    /// <summary>Requests votes from the voters that have not been asked yet, or were asked at another address.</summary>
    private void RequestVotes(ImmutableArray<VoterAddress> voters, TimeSpan now)
    {
        foreach (var address in voters)
        {
            if (!_voters.TryGetValue(address.Id, out var voter)) _voters.Add(address.Id, voter = new VoterProgress(address));
            else if (voter.Vote is not null || voter.Address == address) continue;
            voter.Address = address;
            RequestVote(voter, now);
        }
    }

    private void Voted(VoterProgress voter, QuorumResponse.Voted vote, TimeSpan now)
    {
        voter.Vote = vote;
        CountVotes(now);
    }

    private void CountVotes(TimeSpan now)
    {
        if (Stage != CandidateStage.Voting) return;
        var votes = _voters.Values.Where(v => v.Vote is not null).Select(v => v.Vote!).ToList();
        // There is only one journal, unless a voter has another cluster's disk or one from before a recovery.
        var journals = votes.Where(v => v.Voters is not null).ToLookup(v => v.Voters!.Journal);
        foreach (var journal in journals)
        {
            if (_journals.Any(other => JournalId.Replaces(other, journal.Key))) continue;
            var newest = journal.First();
            foreach (var other in journal)
                if (other.Tail.IsNewerThan(newest.Tail)) newest = other;
            var voters = newest.Voters!;
            if (!IsOwn(voters)) continue;
            RequestVotes(voters.Addresses([.. _voters.Values.Select(v => v.Address)]), now);
            // A disk that does not count gives no vote. The candidate may still copy its log, because leaders wrote that log.
            if (votes.Count(v => voters.Counts(v.Voter.Id, v.Voter.Disk, v.Voter.IsConfirmed)) < voters.Majority) continue;
            if (now < AwaitsAllVotesUntil && voters.Disks.Keys.Any(id => _voters[id].Vote is null)) return;
            Stage = CandidateStage.Fetching;
            _source = _voters[newest.Voter.Id];
            _sourceTail = newest.Tail;
            _snapshot.Clear();
            Fetch(now);
            return;
        }
        if (journals.Count == 0 && votes.Count == _voters.Count && !votes.Exists(vote => vote.HasLostJournal))
            Lead(VoterSet.Founding(votes.Select(v => KeyValuePair.Create(v.Voter.Id, v.Voter.Disk))), now);
    }

    /// <summary>True if the journal has the voters that this broker expected, or is on this broker's own disk. Otherwise it may belong to
    /// another cluster whose only voter has the address of one of our voters, and that voter alone would elect this candidate.</summary>
    private bool IsOwn(VoterSet voters) =>
        voters.Disks.Keys.SequenceEqual(_expected.Select(voter => voter.Id))
        || (_voters.GetValueOrDefault(_self.Broker)?.Journal is { } own
            && (own == voters.Journal || JournalId.Replaces(voters.Journal, own)));

    /// <summary>The state of each voter, for the log entry that says why there is no controller.</summary>
    public string Describe()
    {
        var journal = _log.Voters?.Journal
            ?? _voters.Values.GroupBy(v => v.Journal).Where(g => g.Key != UInt128.Zero).MaxBy(g => g.Count())?.Key
            ?? UInt128.Zero;
        return string.Join("; ", _voters.Values.Select(v => $"{v.Id} " + (
            v.Disk is null ? v.Address.IsKnown ? "is not responding" : "has no address in controller.quorum.voters"
            : v.Vote is { HasLostJournal: true } ? "has quarantined its corrupt journal"
            : v.Journal == UInt128.Zero ? "has an empty disk"
            : _journals.Any(other => JournalId.Replaces(other, v.Journal)) ? "has a journal that predates a recovery"
            : v.Journal != journal ? "has another cluster's disk"
            : v.Vote is { Voters: { } voters } vote && !voters.Counts(v.Id, vote.Voter.Disk, vote.Voter.IsConfirmed)
                ? "lost its disk and has not yet replicated the journal"
            : "answers")));
    }

    /// <summary>Requests the next entries of the newest log. If that voter stops answering, the shell campaigns again after a
    /// while.</summary>
    private void Fetch(TimeSpan now) => Send(
        _source!, new QuorumRequest.Fetch(_self, Epoch, ++_requests, _log.End, _snapshot.Received), now);

    private void Fetched(VoterProgress voter, QuorumResponse.Fetched fetched, TimeSpan now)
    {
        if (Stage != CandidateStage.Fetching || voter != _source) return;
        // Only this candidate could change the voter's log in this epoch, unless the voter has lost its disk.
        if (voter.Disk != voter.Vote!.Voter.Disk) return;
        if (fetched.Part is { } part && part.End > _log.End)
        {
            if (_snapshot.Add(part) is not { } snapshot)
            {
                Fetch(now);
                return;
            }
            _log.Install(snapshot);
        }
        if (fetched.Start != _log.End) return;
        foreach (var entry in fetched.Entries) _log.Append(entry);
        if (_log.End < _sourceTail.End)
        {
            Fetch(now);
            return;
        }
        Invariant.Holds(_log.Tail == _sourceTail);
        Lead(Moved(_log.Voters!), now);
    }

    /// <summary>Puts the configured addresses into the journal if it has another address for this broker, because the cluster has then
    /// moved.</summary>
    private VoterSet Moved(VoterSet voters) =>
        voters.Disks.GetValueOrDefault(_self.Broker).Address is { } stored && !_expected.Contains(stored)
        && _expected.All(voter => voter.IsKnown) && voters.Disks.Keys.SequenceEqual(_expected.Select(voter => voter.Id))
            ? voters.With(_expected)
            : voters;

    private void Lead(VoterSet voters, TimeSpan now)
    {
        Stage = CandidateStage.Leading;
        Committed = _log.Start;
        _epochStart = _log.End;
        foreach (var id in _voters.Keys.Except(voters.Disks.Keys).ToList()) _voters.Remove(id);
        foreach (var address in voters.Addresses([.. _voters.Values.Select(v => v.Address)]))
            if (!_voters.TryAdd(address.Id, new VoterProgress(address))) _voters[address.Id].Address = address;
        foreach (var voter in _voters.Values)
        {
            voter.Next = _log.End;
            voter.Awaited = 0;
        }

        _log.Append(new QuorumEntry(Epoch, ReadOnlyMemory<byte>.Empty, voters));
        ReplicateToAll(now);
    }
}
