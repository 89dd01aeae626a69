namespace ActorBroker.Protocol.Assignors;

internal static class Racks
{
    /// <summary>Returns whether an assignor can save traffic between racks (KIP-881). It can't if each partition has replicas on the same
    /// racks, or if no member is on one of these racks.</summary>
    public static bool Matter(IReadOnlySet<string> ofMembers, IReadOnlyCollection<IReadOnlySet<string>> ofPartitions)
    {
        if (ofMembers.Count == 0) return false;
        var all = new HashSet<string>();
        foreach (var racks in ofPartitions) all.UnionWith(racks);
        return all.Overlaps(ofMembers) && ofPartitions.Any(racks => racks.Count < all.Count);
    }
}
