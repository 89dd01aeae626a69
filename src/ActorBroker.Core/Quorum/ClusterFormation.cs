using System.Collections.Immutable;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Quorum;

/// <summary>What a broker that is in no cluster does next.</summary>
public enum FormationStep
{
    /// <summary>It asks the other brokers again.</summary>
    Wait,

    /// <summary>Another broker is in a cluster, and lets this one in.</summary>
    Join,

    /// <summary>No broker is in a cluster. This one starts a cluster.</summary>
    Start,
}

/// <summary>
/// How brokers that start become one cluster, whichever of them are missing. A broker that finds a cluster joins it. If there is none,
/// the voter with the lowest id among those that answer starts one, as soon as these are a majority: a cluster without a majority
/// could not serve.
/// </summary>
/// <remarks>
/// <list type="table">
/// <listheader><term>state</term><description>next step</description></listheader>
/// <item><term>a broker in a cluster has answered</term><description>Join, and again after 90 s</description></item>
/// <item><term>no majority of the voters answers, or this broker is no voter</term><description>Wait</description></item>
/// <item><term>all voters answer, and this one is the lowest</term><description>Start</description></item>
/// <item><term>a higher voter is missing</term><description>Start after <c>maxWait</c></description></item>
/// <item><term>a lower voter asks, and never starts a cluster</term><description>Start after four times as long: it may reach fewer
/// voters than this one</description></item>
/// </list>
/// Of two voters that reach each other, at most one starts a cluster. The higher one must not have received a message of the lower one;
/// the lower one must have an answer of the higher one, which has its message by then, or have waited for <paramref name="maxWait"/>.
/// Where only some voters reach each other, two may start a cluster each: <see cref="MustStop"/> resolves that. Time is time since
/// some start.
/// </remarks>
/// <param name="maxWait">How long the broker waits for a missing voter, and for how long a message counts.</param>
public sealed class ClusterFormation(BrokerId self, ImmutableArray<BrokerId> voters, TimeSpan maxWait)
{
    private const int MaxWaitsWithLower = 4;

    /// <summary>Akka repeats a join, and ends the process after a minute without success. It measures both by the time of day, so it does
    /// neither after the clock was set back. A new join restarts Akka's minute, so this time must be longer.</summary>
    private static readonly TimeSpan JoinAgainAfter = TimeSpan.FromSeconds(90);

    private readonly Dictionary<BrokerId, TimeSpan> _received = [];
    private readonly Dictionary<BrokerId, TimeSpan> _answered = [];
    private TimeSpan? _clusterSeen;
    private TimeSpan? _majoritySince;
    private TimeSpan? _joiningSince;

    /// <summary>A broker in no cluster has sent a request to this one.</summary>
    public void Asked(BrokerId broker, TimeSpan now) => _received[broker] = now;

    /// <summary>A broker has answered this one.</summary>
    public void Answered(BrokerId broker, bool isInCluster, TimeSpan now)
    {
        _received[broker] = _answered[broker] = now;
        if (isInCluster) _clusterSeen = now;
    }

    /// <summary>The voters that answer, and this broker if it is a voter.</summary>
    public ImmutableArray<BrokerId> Answering(TimeSpan now) => [.. voters.Where(v => v == self || IsFresh(_answered, v, now))];

    /// <summary>To be called periodically, and after each answer.</summary>
    public FormationStep Next(TimeSpan now)
    {
        if (_clusterSeen is { } seen && now - seen <= maxWait)
        {
            if (now - _joiningSince < JoinAgainAfter) return FormationStep.Wait;
            _joiningSince = now;
            return FormationStep.Join;
        }
        _joiningSince = null;
        var answering = Answering(now).Length;
        _majoritySince = answering > voters.Length / 2 ? _majoritySince ?? now : null;
        if (_majoritySince is not { } since || !voters.Contains(self)) return FormationStep.Wait;
        return voters.Any(v => v < self && IsFresh(_received, v, now)) ? After(MaxWaitsWithLower * maxWait)
            : answering == voters.Length ? FormationStep.Start
            : After(maxWait);

        FormationStep After(TimeSpan time) => now - since >= time ? FormationStep.Start : FormationStep.Wait;
    }

    /// <summary>
    /// Which of two clusters stops, so that its brokers join the other one. At most one has a majority of the voters and serves. The
    /// cluster with fewer voters stops; of two with equally many, the one without the lowest id.
    /// </summary>
    /// <param name="voters">Of the cluster in question.</param>
    /// <param name="others">Of the other cluster, which has at least one.</param>
    public static bool MustStop(IReadOnlyCollection<BrokerId> voters, IReadOnlyCollection<BrokerId> others) =>
        voters.Count < others.Count || (voters.Count == others.Count && voters.Count > 0 && voters.Min() > others.Min());

    private bool IsFresh(Dictionary<BrokerId, TimeSpan> messages, BrokerId broker, TimeSpan now) =>
        messages.TryGetValue(broker, out var at) && now - at <= maxWait;
}
