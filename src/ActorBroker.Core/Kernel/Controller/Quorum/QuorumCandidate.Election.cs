using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller.Quorum;

/// <summary>Wins the election and copies the newest log.</summary>
internal sealed partial class QuorumCandidate
{
    /// <summary>The <see cref="LogMerge.Loss"/> of this campaign's last merge.</summary>
    private string? _loss;

    /// <summary>The voters with which the campaign began, in the order of their ids.</summary>
    private ImmutableArray<VoterAddress> _expected = [];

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
        if (voter.Copy?.Fits(vote) == false) voter.Copy = null;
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
            var newest = journal.OrderByDescending(v => (v.Tail.LastEpoch.Value, v.Tail.End.Value)).ThenBy(IsCorrupt).First();
            if (!IsOwn(newest.Voters!)) continue;
            var merge = IsCorrupt(newest) ? Merge(newest, journal, now) : null;
            // A merged log may end before the newest voters. They may still have the entry that it lacks.
            var voters = merge?.Log.Voters ?? newest.Voters!;
            foreach (var set in new[] { newest.Voters!, voters })
                RequestVotes(set.Addresses([.. _voters.Values.Select(v => v.Address)]), now);
            // A disk that does not count gives no vote. The candidate may still copy its log, because leaders wrote that log.
            var counted = votes.FindAll(v => voters.Counts(v.Voter.Id, v.Voter.Disk, v.Voter.IsConfirmed));
            var haveAllVoted = counted.Count == voters.Disks.Count;
            if (counted.Count(Supports) < voters.Majority) continue;
            if (now < AwaitsAllVotesUntil && voters.Disks.Keys.Any(id => _voters[id].Vote is null)) return;
            if (merge is null) FetchNewest(_voters[newest.Voter.Id], now);
            else Lead(merge.Log, voters, now);
            return;

            bool Supports(QuorumResponse.Voted vote) => !IsCorrupt(newest)
                ? vote.Supports(newest.Tail, haveAllVoted)
                : merge is not null && CopyOf(vote) is { } log && merge.IsSupportedBy(vote, log, haveAllVoted);
        }
        if (journals.Count == 0 && votes.Count == _voters.Count && !votes.Exists(vote => vote.HasLostJournal))
            Lead(new QuorumLog(), VoterSet.Founding(votes.Select(v => KeyValuePair.Create(v.Voter.Id, v.Voter.Disk))), now);
    }

    private static bool IsCorrupt(QuorumResponse.Voted vote) => vote.Damage is { IsCorrupt: true };

    /// <summary>Copies the logs of all voters of a journal, and merges those that have arrived.</summary>
    /// <returns>Null until the newest log has arrived.</returns>
    private LogMerge? Merge(QuorumResponse.Voted newest, IEnumerable<QuorumResponse.Voted> journal, TimeSpan now)
    {
        foreach (var vote in journal) BeginCopy(_voters[vote.Voter.Id], now);
        if (CopyOf(newest) is not { } log) return null;
        var merge = new LogMerge(log, [.. journal.Select(CopyOf).OfType<QuorumLog>()]);
        _loss = merge.Loss;
        return merge;
    }

    /// <returns>The voter's log, or null if the copy is not complete.</returns>
    private QuorumLog? CopyOf(QuorumResponse.Voted vote) =>
        vote.Tail.End == Offset.Zero ? new() : _voters[vote.Voter.Id].Copy is { IsComplete: true } copy ? copy.Log : null;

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
        var voters = string.Join("; ", _voters.Values.Select(v => $"{v.Id} " + (
            v.Disk is null ? v.Address.IsKnown ? "is not responding" : "has no address in controller.quorum.voters"
            : v.Vote is { Damage: { } damage } ? $"reports that {damage}"
            : v.Vote is { HasLostJournal: true } ? "has lost its journal to corruption"
            : v.Journal == UInt128.Zero ? "has an empty disk"
            : _journals.Any(other => JournalId.Replaces(other, v.Journal)) ? "has a journal that predates a recovery"
            : v.Journal != journal ? "has another cluster's disk"
            : v.Vote is { Voters: { } own } vote && !own.Counts(v.Id, vote.Voter.Disk, vote.Voter.IsConfirmed)
                ? "lost its disk and has not yet replicated the journal"
            : "answers")));
        return _loss is null ? voters : $"{voters}; no intact copy is left on the responding voters where {_loss}";
    }

    private void FetchNewest(VoterProgress source, TimeSpan now)
    {
        Stage = CandidateStage.Fetching;
        foreach (var voter in _voters.Values) voter.Copy = null;
        BeginCopy(source, now);
    }

    private void BeginCopy(VoterProgress voter, TimeSpan now)
    {
        if (voter.Copy is not null) return;
        voter.Copy = new(voter.Vote!);
        Fetch(voter, now);
    }

    /// <summary>Requests the next part of a voter's log. If that voter stops answering, the shell campaigns again after a while.</summary>
    private void Fetch(VoterProgress voter, TimeSpan now) => Send(
        voter, new QuorumRequest.Fetch(_self, Epoch, ++_requests, voter.Copy!.Log.End, voter.Copy.SnapshotPosition) { KnowsDamage = true },
        now);

    private void Fetched(VoterProgress voter, QuorumResponse.Fetched fetched, TimeSpan now)
    {
        if (voter.Copy is not { IsComplete: false } copy || !copy.Add(fetched)) return;
        if (!copy.IsComplete) Fetch(voter, now);
        else if (Stage == CandidateStage.Voting) CountVotes(now);
        // If the voter has restarted with a corrupt log since its vote, the next campaign merges the logs.
        else if (copy.Log.IsIntact) Lead(copy.Log, copy.Log.Voters!, now);
    }

    /// <summary>Puts the configured addresses into the journal if it has another address for this broker, because the cluster has then
    /// moved.</summary>
    private VoterSet Moved(VoterSet voters) =>
        voters.Disks.GetValueOrDefault(_self.Broker).Address is { } stored && !_expected.Contains(stored)
        && _expected.All(voter => voter.IsKnown) && voters.Disks.Keys.SequenceEqual(_expected.Select(voter => voter.Id))
            ? voters.With(_expected)
            : voters;

    private void Lead(QuorumLog log, VoterSet voters, TimeSpan now)
    {
        Invariant.Holds(log.IsIntact);
        _log = log;
        voters = Moved(voters);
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
            voter.Copy = null;
        }

        _log.Append(new QuorumEntry(Epoch, ReadOnlyMemory<byte>.Empty, voters));
        ReplicateToAll(now);
    }
}
