using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Replicas;

/// <summary>Decides what a broker does when followers stop reaching it: drop them from the ISR, or give up leadership.</summary>
/// <remarks>Neither choice can lose committed records. The controller accepts one change of a partition at a time, and elects only replicas
/// that are in sync or eligible, so a leader that has already committed without its followers keeps leading.</remarks>
/// <param name="silentChecks">A follower is silent after this many checks without a fetch.</param>
/// <param name="contactOf">Returns what this broker has heard from another one.</param>
internal sealed class ReachabilityRules(BrokerId self, int silentChecks, Func<BrokerId, BrokerContact> contactOf)
{
    public static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>A follower probes its leader after this many checks without a response to a fetch.</summary>
    public const int ChecksBeforeProbe = 3;

    /// <summary>Followers that are cut off at the same moment fall silent up to this many checks apart.</summary>
    private const int Spread = 2;

    /// <summary>A former leader must be reachable for this many checks before it may lead again.</summary>
    private const int ChecksToRecover = 20;

    /// <summary>Even with a short session timeout, a follower that is merely busy must have had the time to probe.</summary>
    private readonly int _unreachableChecks = Math.Max(silentChecks, 2 * ChecksBeforeProbe);

    /// <param name="partition">A partition that this broker leads.</param>
    /// <param name="minInSync">The value of <c>min.insync.replicas</c>.</param>
    public SilenceResponse Decide(MetadataImage image, PartitionImage partition, int minInSync)
    {
        Invariant.Holds(partition.Leader == self);
        var health = partition.Health;
        var contacts = Others(image, partition).Select(contactOf).ToList();
        // With one follower, either end of the link may be at fault. Trying the other end is worth it only if writes fail without it.
        var mayBlameSelf = contacts.Count > 1 || (contacts.Count == 1 && minInSync > 1);
        if (mayBlameSelf && !health.Has(self, ReplicaFaultKind.Unreachable))
        {
            var shortest = contacts.Min(contact => contact.ChecksWithoutRequest);
            if (shortest >= _unreachableChecks) return SilenceResponse.ReportUnreachable;
            if (shortest >= Math.Max(silentChecks - Spread, 1)) return SilenceResponse.Wait;
        }
        var silent = partition.Isr.Where(replica => replica != self && contactOf(replica).ChecksWithoutFetch >= silentChecks);
        // A follower sends no fetch while it flushes. That is no reason to drop it if the leader's disk is just as slow.
        return silent.All(replica => health.HasSlowDisk(replica) && health.HasSlowDisk(self))
            ? SilenceResponse.Wait
            : SilenceResponse.ShrinkIsr;
    }

    /// <summary>Returns whether this broker withdraws its <see cref="ReplicaFaultKind.Unreachable"/> fault.</summary>
    /// <remarks>A broker that still leads withdraws it at once, so it does not lose leadership just after the link has recovered.</remarks>
    public bool IsReachableAgain(MetadataImage image, PartitionImage partition)
    {
        var needed = partition.Leader == self ? 1 : ChecksToRecover;
        var others = Others(image, partition).ToList();
        return others.Count == 0 || others.Exists(replica => contactOf(replica).SteadyChecks >= needed);
    }

    private IEnumerable<BrokerId> Others(MetadataImage image, PartitionImage partition) =>
        partition.Replicas.Where(replica => replica != self && image.IsActive(replica));
}

internal enum SilenceResponse
{
    Wait,
    ShrinkIsr,
    ReportUnreachable,
}

/// <summary>What a broker has heard from another one. It counts checks, not time, so a broker that was paused blames no other.</summary>
/// <param name="ChecksWithoutFetch">The checks since the last fetch.</param>
/// <param name="ChecksWithoutRequest">The checks since the last fetch or probe. At most <paramref name="ChecksWithoutFetch"/>.</param>
/// <param name="SteadyChecks">The checks with a fetch or probe since the last long gap.</param>
internal readonly record struct BrokerContact(long ChecksWithoutFetch, long ChecksWithoutRequest, long SteadyChecks)
{
    private const int LongGapChecks = 3;

    public BrokerContact Next(bool hasFetched, bool hasProbed)
    {
        Invariant.Holds(ChecksWithoutRequest <= ChecksWithoutFetch);
        if (hasFetched || hasProbed) return new(hasFetched ? 0 : ChecksWithoutFetch + 1, 0, SteadyChecks + 1);
        return new(ChecksWithoutFetch + 1, ChecksWithoutRequest + 1, ChecksWithoutRequest + 1 >= LongGapChecks ? 0 : SteadyChecks);
    }
}
