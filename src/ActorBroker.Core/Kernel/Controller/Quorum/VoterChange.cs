using System.Collections.Immutable;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller.Quorum;

/// <summary>The addition or removal of one voter, while the leader checks that it is safe (KIP-853).</summary>
/// <remarks>The new voters count as soon as they are in the log, so a change that a majority of them can't commit would stop the cluster.
/// Therefore a majority of them must answer a request that was sent after the change began, and a new voter must have the journal first.
/// Nothing is stored before that, so the change ends without a trace with its leader, or when its sender stops repeating it.</remarks>
/// <param name="firstRequest">The number of the leader's first request after the change began.</param>
internal sealed class VoterChange(BrokerId voter, bool adds, long firstRequest, TimeSpan began)
{
    private readonly TimeSpan _began = began;

    public BrokerId Voter { get; } = voter;

    public bool Adds { get; } = adds;

    /// <summary>The time at which the sender last repeated the change.</summary>
    public TimeSpan RepeatedAt { get; set; } = began;

    /// <summary>Checks what depends only on the voters.</summary>
    /// <param name="disk">The id of the disk of the voter to remove, or 0 for any disk.</param>
    public static ApiResult Check(VoterSet voters, BrokerId voter, bool adds, UInt128 disk)
    {
        var isVoter = voters.Disks.TryGetValue(voter, out var known);
        if (adds) return isVoter ? new(ErrorCode.DuplicateVoter, $"Broker {voter} is already a voter.") : ApiResult.Ok;
        if (!isVoter)
            return new(ErrorCode.VoterNotFound, $"Broker {voter} is not a voter. Current voters: {string.Join(", ", voters.Disks.Keys)}.");
        if (disk != UInt128.Zero && disk != known.Disk)
            return new(ErrorCode.VoterNotFound, $"Voter {voter} has directory ID {new TopicId(known.Disk)}, not {new TopicId(disk)}.");
        return voters.Disks.Count == 1 ? new(ErrorCode.InvalidRequest, $"Broker {voter} is the last voter. Add another one first.")
            : ApiResult.Ok;
    }

    /// <param name="progress">The progress of the voters, and of the broker to add.</param>
    /// <param name="timeout">How long a voter may take to answer.</param>
    /// <returns>The outcome. If it has no error, the leader may append the new voters.</returns>
    public VoterOutcome Decide(
        VoterSet voters, IReadOnlyDictionary<BrokerId, VoterProgress> progress, Offset committed, TimeSpan timeout, TimeSpan now)
    {
        var mayWait = now - _began <= timeout;
        var others = voters.Disks.Keys.Where(id => id != Voter).ToImmutableArray();
        var missing = others.RemoveAll(id => Answers(progress[id]) && progress[id].CountsIn(voters));
        var count = others.Length + (Adds ? 1 : 0);
        if (count - missing.Length <= count / 2)
            return new(
                new(
                    ErrorCode.InvalidRequest,
                    $"This change would leave the {count}-voter quorum without a majority. Voters that are not responding or not yet "
                    + $"eligible to vote: {string.Join(", ", missing)}. Start them or remove them from the quorum first."),
                mayWait);
        if (!Adds) return default;
        var added = progress[Voter];
        if (added.IsForeign(voters.Journal))
            return new(new(ErrorCode.InconsistentClusterId, $"Broker {Voter} has a controller journal from another cluster."), false);
        if (!Answers(added))
            return new(new(ErrorCode.RequestTimedOut, $"Broker {added.Address} is not responding; check its log."), mayWait);
        return added.Match >= committed && !added.HasForgotten ? default : new(
            new(ErrorCode.RequestTimedOut,
                $"Broker {Voter} has not caught up: it has {added.Match} of {committed} journal entries."),
            IsPending: true);

        bool Answers(VoterProgress voter) => voter.LastAnswered >= firstRequest && now - voter.LastAnswerAt <= timeout;
    }

    public override string ToString() => Adds ? $"Broker {Voter} is being added as a voter" : $"Voter {Voter} is being removed";
}

/// <summary>The result of one attempt to change the voters.</summary>
/// <param name="IsPending">True if the change waits, and the result says for what. The sender must repeat the change soon, or the change
/// ends.</param>
internal readonly record struct VoterOutcome(ApiResult Result, bool IsPending);
