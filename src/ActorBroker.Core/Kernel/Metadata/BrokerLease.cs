using System.Collections.Immutable;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Metadata;

/// <summary>
/// The lease under which a broker serves the partitions that it leads. A broker that is partitioned or paused for longer than the failure
/// detection time may have been replaced as leader, so it must stop serving.
/// </summary>
/// <remarks>
/// <list type="table">
/// <listheader><term>state</term><description>transitions</description></listheader>
/// <item><term>held</term><description>renewed by an answer of the controller; by answers of so many voters that they are, with this
/// broker, half of the voters, because then no majority can have elected another controller; or by answers of all other brokers, because
/// then none of them leads in its place. No renewal within the limit → <b>ended</b></description></item>
/// <item><term>ended</term><description>an answer of the controller, when this broker has published all changes that the controller had
/// then → <b>held</b></description></item>
/// </list>
/// Fenced brokers count among all brokers: they may be on the other side of a network partition, together with the voters. The answer of a
/// broker with a newer image does not renew the lease: that image may name another leader. An answer counts from the time of its request,
/// since it may have waited while this process was paused. A controller on this node is paused together with it, so its answers count
/// only together with answers of other brokers, none of which may have a newer image. All times are since one fixed start.
/// </remarks>
/// <param name="limit">The time for which an answer counts.</param>
/// <param name="voters">The voters, or empty if they are unknown. The voters of an image replace them. Without half of the voters, no other
/// controller can be elected.</param>
internal sealed class BrokerLease(TimeSpan limit, ImmutableArray<BrokerId> voters)
{
    private readonly Dictionary<BrokerId, (TimeSpan Asked, long Version)> _answers = [];
    private readonly List<TimeSpan> _asked = [];
    private HashSet<BrokerId> _others = [];
    private HashSet<BrokerId> _otherLeaders = []; // This set omits the nodes that are only controllers.
    private (TimeSpan Asked, long Version, bool IsHere) _controller = (TimeSpan.MinValue, long.MaxValue, false);
    private ImmutableArray<BrokerId> _voters = voters;
    private TimeSpan _confirmedUntil = TimeSpan.MinValue;
    private bool _isVoter;
    private long _published = -1;
    private long _received = -1;

    /// <summary>The end of the lease. It is <see cref="TimeSpan.MaxValue"/> if there is no other broker that could replace this
    /// broker.</summary>
    public TimeSpan HeldUntil { get; private set; } = TimeSpan.MinValue;

    /// <summary>The time until which the controller can't have replaced this broker: half of the limit after its last answer. The lease
    /// lasts longer, and answers of other brokers renew it although the controller may be about to fence this broker.</summary>
    public TimeSpan ConfirmedUntil => HeldUntil == TimeSpan.MaxValue ? HeldUntil : _confirmedUntil;

    public bool IsHeld(TimeSpan now) => now <= HeldUntil;

    /// <summary>True if this broker must ping the other brokers, because the controller's answers are not enough or are missing.</summary>
    public bool NeedsOthers(TimeSpan now) =>
        _others.Count > 0 && (_controller.IsHere || !IsFresh(_controller.Asked, now, limit / 4));

    /// <summary>Notes that this broker has published an image, so its replicas have applied the changes.</summary>
    public void Published(MetadataImage image, BrokerId self, TimeSpan now)
    {
        _published = image.Version;
        Received(_published);
        _others = [.. image.Brokers.Keys.Where(id => id != self)];
        _otherLeaders = [.. image.DataBrokers.Select(broker => broker.Id).Where(id => id != self)];
        if (!image.Voters.Voters.IsEmpty) _voters = [.. image.Voters.Voters.Select(voter => voter.Id)];
        _isVoter = _voters.Contains(self);
        if (!image.Brokers.ContainsKey(self)) return; // A broker that is not registered yet leads nothing.
        if (image.Brokers.Count == 1) HeldUntil = TimeSpan.MaxValue;
        else if (HeldUntil == TimeSpan.MaxValue) HeldUntil = now + limit;
        Renew(now);
    }

    /// <summary>Notes that this broker has received all changes up to that version.</summary>
    public void Received(long version) => _received = Math.Max(_received, version);

    /// <param name="asked">The time of the request.</param>
    /// <param name="version">The version of the controller's image.</param>
    /// <param name="isHere">True if the controller runs on this node.</param>
    public void ControllerAnswered(TimeSpan asked, long version, bool isHere, TimeSpan now)
    {
        if (asked >= _controller.Asked) _controller = (asked, version, isHere);
        Renew(now);
    }

    /// <param name="asked">The time of the request.</param>
    /// <param name="version">The version of the other broker's image.</param>
    public void BrokerAnswered(BrokerId broker, TimeSpan asked, long version, TimeSpan now)
    {
        if (!_answers.TryGetValue(broker, out var last) || asked >= last.Asked) _answers[broker] = (asked, version);
        Renew(now);
    }

    /// <summary>Renews the lease. The shell calls this periodically, so a lease that needs no answers lasts as long as the process
    /// runs.</summary>
    public void Renew(TimeSpan now)
    {
        var byOthers = OthersAsked(now);
        var byController = _controller.IsHere && byOthers < _controller.Asked ? byOthers : _controller.Asked;
        if (_controller.Version <= _published && byController != TimeSpan.MinValue) _confirmedUntil = byController + (limit / 2);
        if (IsHeld(now)) Extend(byController > byOthers ? byController : byOthers);
        else if (_controller.Version <= _published && IsFresh(byController, now, limit)
            && !(_controller.IsHere && AnotherBrokerIsNewer(now)))
            Extend(byController);
    }

    private void Extend(TimeSpan asked)
    {
        if (asked != TimeSpan.MinValue && HeldUntil != TimeSpan.MaxValue && asked + limit > HeldUntil) HeldUntil = asked + limit;
    }

    /// <summary>The latest time such that enough other brokers have answered a request from that time or later.</summary>
    private TimeSpan OthersAsked(TimeSpan now)
    {
        var asked = Asked(_otherLeaders.Contains, _otherLeaders.Count);
        var voted = _voters.IsEmpty ? TimeSpan.MinValue : Asked(_voters.Contains, Half(_voters.Length) - (_isVoter ? 1 : 0));
        return asked > voted ? asked : voted;

        TimeSpan Asked(Predicate<BrokerId> counts, int needed)
        {
            if (needed <= 0) return now;
            _asked.Clear();
            foreach (var (broker, answer) in _answers)
                if (counts(broker) && answer.Version <= _received) _asked.Add(answer.Asked);
            if (_asked.Count < needed) return TimeSpan.MinValue;
            _asked.Sort();
            return _asked[^needed];
        }
    }

    /// <summary>Returns half of the count, rounded up.</summary>
    private static int Half(int count) => (count + 1) / 2;

    private bool AnotherBrokerIsNewer(TimeSpan now)
    {
        foreach (var (broker, answer) in _answers)
            if (_others.Contains(broker) && IsFresh(answer.Asked, now, limit) && answer.Version > _published) return true;
        return false;
    }

    private static bool IsFresh(TimeSpan asked, TimeSpan now, TimeSpan limit) => asked != TimeSpan.MinValue && asked + limit >= now;
}
