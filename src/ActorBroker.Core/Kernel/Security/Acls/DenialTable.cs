namespace ActorBroker.Core.Security.Acls;

/// <summary>The denials of one attempt.</summary>
/// <param name="Acls">The ACLs at the last denial. They explain it only when someone asks, so a flood of denials stays cheap.</param>
internal sealed record Denial(Attempt Attempt, long Count, DateTimeOffset LastAt, AclSet Acls);

/// <summary>The most recent denials of each principal, with one entry for each distinct attempt. Not thread-safe.</summary>
/// <remarks>A denial needs no permission, so each principal has its own limit, and can push out only its own entries.</remarks>
internal sealed class DenialTable
{
    public const int MaxPerPrincipal = 50;

    /// <summary>An identity provider may have any number of users. Above this number, the one that was denied longest ago is
    /// forgotten.</summary>
    public const int MaxPrincipals = 200;

    /// <summary>Each list has at least one entry, and is ordered by the last denial, oldest first.</summary>
    private readonly Dictionary<string, List<Denial>> _byPrincipal = new(StringComparer.Ordinal);

    public void Add(Attempt attempt, AclSet acls, DateTimeOffset now)
    {
        if (!_byPrincipal.TryGetValue(attempt.Principal, out var own))
        {
            if (_byPrincipal.Count == MaxPrincipals) _byPrincipal.Remove(_byPrincipal.MinBy(each => each.Value[^1].LastAt).Key);
            own = [];
            _byPrincipal.Add(attempt.Principal, own);
        }
        var index = own.FindLastIndex(denial => denial.Attempt == attempt);
        var count = index < 0 ? 1 : own[index].Count + 1;
        if (index >= 0) own.RemoveAt(index);
        else if (own.Count == MaxPerPrincipal) own.RemoveAt(0);
        own.Add(new(attempt, count, now, acls));
    }

    /// <summary>Returns a copy of the entries, the newest of each principal first.</summary>
    /// <param name="principal">Null means all principals.</param>
    public List<Denial> Of(string? principal) =>
        [.. _byPrincipal.Where(each => principal is null || each.Key == principal).SelectMany(each => Enumerable.Reverse(each.Value))];
}
