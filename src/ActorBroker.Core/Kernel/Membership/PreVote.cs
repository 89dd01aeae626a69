using System.Collections.Immutable;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Membership;

/// <summary>What a broker says about the controller.</summary>
internal enum ControllerVisibility : byte
{
    /// <summary>No controller answers the broker.</summary>
    Seeks,

    /// <summary>No controller answers the broker, and it is a candidate.</summary>
    Campaigns,

    /// <summary>A controller answers the broker.</summary>
    Follows,
}

/// <summary>
/// Decides when a voter becomes a candidate: only when a majority of the voters reports that it has no controller (pre-vote, KIP-996). This
/// keeps a partitioned or newly started broker from deposing a healthy controller. Times are relative to a fixed origin.
/// </summary>
/// <remarks>
/// <list type="table">
/// <listheader><term>among the voters without a controller</term><description>this voter campaigns</description></listheader>
/// <item><term>no majority</term><description>never</description></item>
/// <item><term>this one has the lowest id</term><description>at once</description></item>
/// <item><term>another one has a lower id</term><description>after the election timeout, as that one may reach no
/// majority</description></item> <item><term>another one campaigns</term><description>after <see cref="CandidateTimeouts"/> election
/// timeouts</description></item> </list>
/// These waits only avoid split votes. The voters' epochs keep the journal safe with any number of candidates.
/// </remarks>
/// <param name="timeout">The time for which a report of another broker counts.</param>
/// <param name="electionTimeout">The value of <c>controller.quorum.election.timeout.ms</c>.</param>
internal sealed class PreVote(BrokerId self, TimeSpan timeout, TimeSpan electionTimeout)
{
    /// <summary>Other voters do not campaign against a candidate for this many election timeouts.</summary>
    public const int CandidateTimeouts = 8;

    private readonly Dictionary<BrokerId, (ControllerVisibility Sight, TimeSpan At)> _heard = [];
    private readonly HashSet<BrokerId> _gone = [];
    private TimeSpan _controllerAt;
    private TimeSpan? _majoritySince;

    /// <summary>Notes an answer of a controller, which makes all earlier reports of other brokers outdated.</summary>
    public void ControllerAnswered(TimeSpan now)
    {
        _controllerAt = now;
        _majoritySince = null;
        _heard.Clear();
        _gone.Clear();
    }

    /// <summary>True if the controller's last answer is too old.</summary>
    public bool IsControllerSilent(TimeSpan now) => now - _controllerAt > timeout;

    /// <summary>Notes the report of another broker that has asked for the controller, or has answered this broker.</summary>
    public void Heard(BrokerId broker, ControllerVisibility sight, TimeSpan now)
    {
        _heard[broker] = (sight, now);
        _gone.Remove(broker);
    }

    /// <summary>Notes that the broker's process has ended, or that the controller on it no longer answers.</summary>
    public void Gone(BrokerId broker)
    {
        _heard.Remove(broker);
        _gone.Add(broker);
    }

    /// <summary>True if this broker is a voter, and a majority of the voters has no controller.</summary>
    public bool HasMajority(IReadOnlyCollection<BrokerId> voters, TimeSpan now) =>
        voters.Contains(self) && voters.Count(voter => voter == self || Lacks(voter, now)) > voters.Count / 2;

    /// <summary>True if this broker may campaign now. The shell asks periodically while there is no controller, and after each
    /// <see cref="Heard"/>.</summary>
    public bool MayCampaign(IReadOnlyCollection<BrokerId> voters, TimeSpan now)
    {
        _majoritySince = HasMajority(voters, now) ? _majoritySince ?? now : null;
        var timeouts = voters.Any(voter => SightOf(voter, now) == ControllerVisibility.Campaigns) ? CandidateTimeouts
            : voters.Count(voter => voter < self && Lacks(voter, now));
        return now - _majoritySince >= timeouts * electionTimeout;
    }

    /// <summary>The voters that have not answered.</summary>
    public ImmutableArray<BrokerId> Silent(IEnumerable<BrokerId> voters, TimeSpan now) =>
        [.. voters.Where(voter => voter != self && SightOf(voter, now) is null)];

    /// <summary>The brokers for whose heartbeats a new controller need not wait, because this broker has waited for them already.</summary>
    public ImmutableArray<BrokerId> Absent(IEnumerable<BrokerId> voters, TimeSpan now) =>
        [.. _gone.Union(now - _controllerAt > 2 * timeout ? Silent(voters, now) : []).Where(broker => broker != self)];

    private bool Lacks(BrokerId voter, TimeSpan now) => SightOf(voter, now) is ControllerVisibility.Seeks or ControllerVisibility.Campaigns;

    private ControllerVisibility? SightOf(BrokerId broker, TimeSpan now) =>
        broker != self && _heard.TryGetValue(broker, out var heard) && now - heard.At <= timeout ? heard.Sight : null;
}
