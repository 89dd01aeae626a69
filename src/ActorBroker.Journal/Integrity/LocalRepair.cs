namespace ActorBroker.Journal.Integrity;

/// <summary>Repairs a log on its owner's thread, from batches that the owner can make itself.</summary>
internal static class LocalRepair
{
    /// <summary>Rewrites the segments with corrupt offsets, until one stays corrupt.</summary>
    /// <param name="batchesOf">Returns consecutive batches from the first of these offsets on, or none.</param>
    /// <exception cref="IOException">The disk has failed or is full.</exception>
    public static void Run(PartitionLog log, Func<OffsetRange, byte[]> batchesOf, long nowMs)
    {
        for (var isInstalled = true; isInstalled && log.Damage.Ranges is [var corrupt, ..];)
        {
            log.PrepareRepair(corrupt, nowMs);
            using var repair = new SegmentRepair(log, corrupt.From, nowMs);
            while (!repair.IsDone)
            {
                if (repair.Needed is not { } needed) repair.Continue();
                else if (!repair.Fill(batchesOf(needed), needed.To)) repair.Leave(needed.To);
            }
            isInstalled = log.Install(repair, nowMs) && repair.Remaining.Count == 0;
        }
    }
}
