using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller.Quorum;

/// <summary>Replicates the log to the voters, commits, and changes the voters.</summary>
internal sealed partial class QuorumCandidate
{
    /// <summary>A voter that has not answered for this many request timeouts is missing.</summary>
    private const int TimeoutsUntilMissing = 4;

    private VoterChange? _change;

    /// <summary>The number of the first request after <see cref="ConfirmLeadership"/>, or null if no confirmation is pending.</summary>
    private long? _confirmingFrom;

    /// <summary>The newest voters in the log, committed or not. Only a leader knows them.</summary>
    public ImmutableArray<VoterAddress> Voters => [.. _log.Voters!.Disks.Keys.Select(id => _voters[id].Address)];

    /// <summary>True if a voter's snapshot is corrupt, and newer than this leader's. The shell must then call <see cref="Compact"/>,
    /// because the voter no longer has the entries between the two.</summary>
    public bool NeedsSnapshot => MayAppend && _voters.Values.Any(voter => voter.Damage.SnapshotEnd > _log.Start);

    private TimeSpan VoterTimeout => TimeoutsUntilMissing * _requestTimeout;

    /// <summary>Adds a voter when it has caught up; see <see cref="VoterChange"/>.</summary>
    /// <returns>The outcome. If it has no error, the last entry has the new voters, and <see cref="CandidateEffect.Committed"/>
    /// follows.</returns>
    public VoterOutcome AddVoter(VoterAddress voter, TimeSpan now) => Change(voter, adds: true, UInt128.Zero, now);

    /// <summary>Removes a voter; see <see cref="VoterChange"/>.</summary>
    /// <param name="disk">The id of the voter's disk, or 0 for any disk.</param>
    /// <inheritdoc cref="AddVoter"/>
    public VoterOutcome RemoveVoter(BrokerId voter, UInt128 disk, TimeSpan now) =>
        Change(VoterAddress.Unknown(voter), adds: false, disk, now);

    /// <summary>Checks that no other leader had been elected before this call, without writing to the journal (Raft's ReadIndex).
    /// <see cref="CandidateEffect.Confirmed"/> follows when a majority has answered a later request.</summary>
    public void ConfirmLeadership(TimeSpan now)
    {
        Invariant.Holds(MayAppend);
        _confirmingFrom = _requests + 1;
        ProbeVoters(now);
    }

    /// <summary>The state of all voters. The candidate must be the leader.</summary>
    public QuorumStatus Status(TimeSpan now)
    {
        var voters = _log.Voters!;
        return new(_self.Broker, Epoch, Committed, [.. voters.Disks.Select(v => StatusOf(_voters[v.Key], v.Value.Disk))]);

        VoterStatus StatusOf(VoterProgress voter, UInt128 disk) => new(
            voter.Address, disk, voter.Disk is null ? Offset.None : voter.Match, now - voter.LastAnswerAt,
            voter.CountsIn(voters) && !voter.Damage.IsCorrupt && voter.Match > _epochStart
            && (voter.Awaited == 0 || now - voter.LastAnswerAt <= VoterTimeout));
    }

    private VoterOutcome Change(VoterAddress voter, bool adds, UInt128 disk, TimeSpan now)
    {
        Invariant.Holds(MayAppend);
        var voters = _log.Voters!;
        if (VoterChange.Check(voters, voter.Id, adds, disk) is { IsOk: false } refused) return new(refused, IsPending: false);
        if (_change is not null && _change.Voter != voter.Id)
            return new(new ApiResult(ErrorCode.RequestTimedOut,
                $"{_change}. Only one voter can be changed at a time; try again later."), false);
        var change = _change ??= BeginChange(voter, adds, now);
        change.RepeatedAt = now;
        var outcome = change.Decide(voters, _voters, Committed, VoterTimeout, now);
        if (outcome.Result.IsOk && !VotersAreCommitted())
            outcome =
                new(new ApiResult(ErrorCode.RequestTimedOut, "The previous voter change has not been committed yet."), IsPending: true);
        if (outcome.IsPending) return outcome;
        if (outcome.Result.IsOk)
        {
            voters = voters.With(Voters);
            var changed = _voters[voter.Id];
            _log.Append(new QuorumEntry(
                Epoch, ReadOnlyMemory<byte>.Empty, adds ? voters.Add(changed.Address, changed.Disk!.Value) : voters.Remove(voter.Id)));
        }
        EndChange();
        ReplicateToAll(now);
        return outcome;
    }

    private VoterChange BeginChange(VoterAddress voter, bool adds, TimeSpan now)
    {
        var change = new VoterChange(voter.Id, adds, _requests + 1, now);
        if (adds) _voters.Add(voter.Id, new VoterProgress(voter) { Next = _log.End });
        ProbeVoters(now);
        return change;
    }

    /// <summary>Sends a request to each voter, even if it is up to date or hasn't answered the last one.</summary>
    private void ProbeVoters(TimeSpan now)
    {
        foreach (var voter in _voters.Values)
            if (!voter.IsForeign(_log.Voters!.Journal)) Replicate(voter, now);
    }

    private void EndChange()
    {
        if (!_log.Voters!.Disks.ContainsKey(_change!.Voter)) _voters.Remove(_change.Voter);
        _change = null;
    }

    private void Advance(VoterProgress voter, TimeSpan now)
    {
        var hasNews = Commit();
        CountConfirmations();
        hasNews |= RecordNewDisk(voter);
        if (hasNews) ReplicateToAll(now);
        else if (voter.Awaited == 0) ReplicateIfBehind(voter, now);
        if (voter.IsForeign(_log.Voters!.Journal) && _foreign.Add(voter.Id))
            _effects.Enqueue(new CandidateEffect.ForeignVoter(voter.Id));
    }

    private bool Commit()
    {
        var voters = _log.Voters!;
        var ends = _voters.Values.Where(v => v.CountsIn(voters)).Select(v => v.Match).OrderDescending().ToList();
        if (ends.Count < voters.Majority) return false;
        var end = ends[voters.Majority - 1];
        if (end <= Committed || end <= _epochStart) return false;
        var hadWon = MayAppend;
        Committed = end;
        _effects.Enqueue(
            hadWon ? new CandidateEffect.Committed(end)
            : new CandidateEffect.Won(Epoch, _log.Snapshot, _log.Between(_log.Start, end)));
        return true;
    }

    private void CountConfirmations()
    {
        if (_confirmingFrom is not { } first) return;
        var voters = _log.Voters!;
        if (_voters.Values.Count(v => v.CountsIn(voters) && v.LastAnswered >= first) < voters.Majority) return;
        _confirmingFrom = null;
        _effects.Enqueue(new CandidateEffect.Confirmed());
    }

    /// <summary>Records the new disk of a voter that has caught up; see <see cref="VoterSet"/>. The leader records a disk only after the
    /// last change is committed, because two changes at once could make two majorities without a common voter.</summary>
    private bool RecordNewDisk(VoterProgress voter)
    {
        if (!MayAppend || voter.Disk is not { } disk || voter.HasForgotten) return false;
        if (!_log.Voters!.Disks.TryGetValue(voter.Id, out var known) || known.Disk == disk) return false;
        if (voter.Match < _log.End || voter.SnapshotEnd < _log.Start || !VotersAreCommitted()) return false;
        _log.Append(new QuorumEntry(Epoch, ReadOnlyMemory<byte>.Empty, _log.Voters.With(voter.Id, disk)));
        return true;
    }

    private bool VotersAreCommitted()
    {
        for (var at = Committed; at < _log.End; at += 1)
            if (_log[at].Voters is not null) return false;
        return true;
    }

    private void ReplicateToAll(TimeSpan now)
    {
        foreach (var voter in _voters.Values)
            if (voter.Awaited == 0) ReplicateIfBehind(voter, now);
    }

    private void ReplicateIfBehind(VoterProgress voter, TimeSpan now)
    {
        if (voter.IsForeign(_log.Voters!.Journal)) return;
        if (voter.Next < _log.End || LacksSnapshot(voter) || NeedsRepair(voter) || voter.SentCommitted < Committed) Replicate(voter, now);
    }

    private bool LacksSnapshot(VoterProgress voter) => voter.SnapshotEnd < _log.Start && voter.Damage.SnapshotEnd <= _log.Start;

    private bool NeedsRepair(VoterProgress voter) =>
        voter.Damage is var (_, from, to, _) && from < to && from >= _log.Start && from < voter.Next;

    private void Replicate(VoterProgress voter, TimeSpan now)
    {
        // A voter that has not answered in this epoch may already have the snapshot, so the leader sends entries first.
        if (voter.Disk is not null && LacksSnapshot(voter))
        {
            var position = voter.Snapshot.End == _log.Start ? voter.Snapshot.Position : 0;
            var part = SnapshotPart.Of(_log.Snapshot!, position, _limits.SnapshotBytes);
            Send(voter, new QuorumRequest.Install(_self, Epoch, ++_requests, part), now);
            return;
        }
        if (voter.Next < _log.Start) voter.Next = _log.Start;
        var isRepair = NeedsRepair(voter);
        var start = isRepair ? voter.Damage.From : voter.Next;
        var entries = _log.From(start, _limits.EntryBytes);
        if (isRepair) entries = entries[..(int)Math.Min(entries.Length, voter.Damage.To - start)];
        voter.SentCommitted = Offset.Min(Committed, start + entries.Length);
        Send(voter, new QuorumRequest.Append(
            _self, Epoch, ++_requests, _log.Voters!.Journal, start, _log.EpochBefore(start), entries, Committed)
        {
            RestoredDisk = voter.HasForgotten ? voter.Disk!.Value : UInt128.Zero,
            ChecksumBefore = start > voter.Match && start > _log.Start ? _log[start + -1].Checksum() : 0,
        }, now);
    }
}
