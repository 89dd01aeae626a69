using ActorBroker.Core.Shares;

namespace ActorBroker.Shares;

/// <summary>The members that wait for records of one share partition, in the order of their arrival. New records go to the first member: it
/// is called, and has the turn until it has asked for them. Otherwise the member that has just finished a record would often win.</summary>
internal sealed class WaitingMembers(ShareKey key)
{
    /// <summary>A called member may never ask, for example because it has lost its right to read.</summary>
    public static readonly TimeSpan LongestTurn = TimeSpan.FromMilliseconds(100);

    private readonly List<AwaitRecords> _line = [];
    private (string Member, TimeSpan End)? _turn;

    public bool IsEmpty => _line.Count == 0;

    /// <summary>When the turn ends, or null if no member has the turn.</summary>
    public TimeSpan? TurnEndsAt => _turn?.End;

    public void Add(AwaitRecords request) => _line.Add(request);

    /// <summary>Forgets the waits that are over, and a turn that was not used in time.</summary>
    public void Expire(TimeSpan now)
    {
        _line.RemoveAll(static request => request.Wait.IsOver);
        if (TurnEndsAt <= now) _turn = null;
    }

    public bool AreAheadOf(string member) =>
        _turn is { } turn ? turn.Member != member : _line.Exists(static request => !request.Wait.IsOver);

    public void CallFirst(TimeSpan now)
    {
        foreach (var request in _line)
        {
            if (!request.Wait.End(caller: key)) continue;
            _turn = (request.Member, now + LongestTurn);
            return;
        }
    }

    /// <summary>Ends all waits and reserves no records, so the fetches of all members acquire records concurrently.</summary>
    public void CallAll()
    {
        foreach (var request in _line) request.Wait.End();
        _line.Clear();
    }

    /// <returns>False if the member did not have the turn.</returns>
    public bool EndTurn(string member)
    {
        if (_turn?.Member != member) return false;
        _turn = null;
        return true;
    }

    public void Remove(string member)
    {
        EndTurn(member);
        foreach (var request in _line)
            if (request.Member == member) request.Wait.End();
    }
}
