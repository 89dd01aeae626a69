namespace ActorBroker.Core.Transactions;

/// <summary>Keeps a coordinator's transactions from committing while a backup reads the log ends, so that each commit lies entirely before
/// or entirely after them. One instance serves one hold.</summary>
/// <remarks>The requests wait before the commit is decided. Delaying only the markers would let a producer act on a commit that the backup
/// doesn't contain.</remarks>
/// <param name="id">Identifies the hold.</param>
/// <param name="busy">The transactional IDs that may have a commit in progress.</param>
internal sealed class CommitGate(long id, IEnumerable<string> busy)
{
    private readonly HashSet<string> _busy = [.. busy];
    private readonly List<(string TransactionalId, TransactionInput Input)> _deferred = [];

    public long Id => id;

    /// <summary>True if every commit that began before the hold has all its markers.</summary>
    public bool IsDrained => _busy.Count == 0;

    /// <summary>The requests to handle when the hold ends, oldest first.</summary>
    public IReadOnlyList<(string TransactionalId, TransactionInput Input)> Deferred => _deferred;

    /// <returns>False if the input may be handled now.</returns>
    public bool TryDefer(string transactionalId, TransactionInput input)
    {
        if (input is not TransactionInput.End { Commits: true }) return false;
        _deferred.Add((transactionalId, input));
        return true;
    }

    /// <summary>Notes that a transactional ID has no request in progress.</summary>
    public void BecameIdle(string transactionalId) => _busy.Remove(transactionalId);
}
