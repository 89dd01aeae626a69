using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller.Quorum;

/// <summary>A candidate's copy of the log with which one voter has voted, including its corrupt parts. Only this candidate could change
/// that log in this epoch.</summary>
internal sealed class VoterLogCopy(QuorumResponse.Voted vote)
{
    private readonly SnapshotParts _snapshot = new();

    public QuorumLog Log { get; } = new();

    public bool IsComplete => Log.Tail == vote.Tail;

    /// <summary>The position of the next part of the snapshot.</summary>
    public int SnapshotPosition => _snapshot.Received;

    /// <summary>True if the voter has voted with the same log again.</summary>
    public bool Fits(QuorumResponse.Voted other) => other.Voter.Disk == vote.Voter.Disk && other.Tail == vote.Tail;

    /// <returns>False if the answer does not continue the copy, for example because the voter has lost its disk since.</returns>
    public bool Add(QuorumResponse.Fetched fetched)
    {
        if (fetched.Voter.Disk != vote.Voter.Disk) return false;
        var end = Log.End;
        if (fetched.Part is { } part && part.End > Log.End)
        {
            if (_snapshot.Add(part) is not { } snapshot) return true;
            Log.Install(snapshot);
        }
        if (fetched.Start != Log.End) return false;
        foreach (var entry in fetched.Entries) Log.Append(entry);
        Invariant.Holds(Log.End < vote.Tail.End || IsComplete);
        return Log.End > end;
    }
}
