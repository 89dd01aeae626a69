using ActorBroker.Journal.Integrity;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Commands.Verifying;

/// <summary>The result of comparing the committed records of a partition's replicas.</summary>
/// <param name="Status">The value of <c>comparison</c> in JSON.</param>
/// <param name="Offsets">The offsets that were compared, or those that differ.</param>
internal sealed record ReplicaComparison(string Status, string Message, OffsetRange? Offsets = null, bool IsFailure = false)
{
    /// <summary>The brokers, grouped by identical content. It is empty unless the replicas differ.</summary>
    public int[][] Groups { get; init; } = [];

    /// <summary>Verifies the replicas completely, and compares them. Unless they differ, each batch is read once.</summary>
    public static async Task<ReplicaComparison> RunAsync(ReplicaScan[] replicas, CancellationToken cancellation)
    {
        var available = Array.FindAll(replicas, replica => replica.Error is null);
        var common = available.Length == 0
            ? default
            : new OffsetRange(available.Max(replica => replica.Offsets.From), available.Min(replica => replica.HighWatermark));
        var digests = await Task.WhenAll(available.Select(replica => VerifyAllAsync(replica, common, cancellation)));
        if (available.Any(replica => replica.IsCompacted))
            return new("skipped", "verified but not compared because each replica compacts its log independently");
        var intact = available.Zip(digests, (replica, digest) => (Replica: replica, Digest: digest))
            .Where(each => each.Replica.IsComparable).ToList();
        if (intact.Count < 2) return new("skipped", "not compared because there are fewer than two intact replicas");
        if (common.IsEmpty) return new("skipped", "not compared because the replicas have no committed offsets in common");
        ReplicaScan[] compared = [.. intact.Select(each => each.Replica)];
        if (intact.TrueForAll(each => each.Digest == intact[0].Digest))
            return new("identical", $"offsets {common} are identical on brokers {BrokersOf(compared)}", common);
        return await LocateAsync(compared, common, cancellation);
    }

    private static async Task<long> VerifyAllAsync(ReplicaScan replica, OffsetRange common, CancellationToken cancellation)
    {
        if (common.IsEmpty) return await replica.VerifyAsync(replica.Offsets, cancellation);
        await replica.VerifyAsync(replica.Offsets with { To = common.From }, cancellation);
        var digest = await replica.VerifyAsync(common, cancellation);
        await replica.VerifyAsync(replica.Offsets with { From = common.To }, cancellation);
        return digest;
    }

    /// <summary>Finds the first and the last batch that differ. A digest counts a batch at its last offset.</summary>
    private static async Task<ReplicaComparison> LocateAsync(ReplicaScan[] replicas, OffsetRange common, CancellationToken cancellation)
    {
        // Retention also changes digests, so the search covers only the offsets that all replicas still have.
        common = common with { From = replicas.Max(replica => replica.LogStart) };
        var first = await BisectAsync(replicas, common, findsFirst: true, cancellation);
        var last = await BisectAsync(replicas, common with { From = first }, findsFirst: false, cancellation);
        var offsets = new OffsetRange(first, last + 1).Intersect(common);
        var digests = await DigestsAsync(replicas, offsets, cancellation);
        int[][] groups =
            [.. replicas.Zip(digests).GroupBy(each => each.Second, each => each.First.Broker.Value).Select(same => same.ToArray())];
        if (groups.Length == 1 || replicas.Any(replica => !replica.IsComparable || replica.LogStart > first))
            return new("inconclusive", "the logs changed during the comparison; run the command again", IsFailure: true);
        var sides = string.Join(" vs. ", groups.Select(same => string.Join(',', same)));
        return new("different", $"replicas differ in the batches that end at offsets {offsets} (brokers {sides})", offsets, IsFailure: true)
        {
            Groups = groups,
        };
    }

    private static async Task<Offset> BisectAsync(
        ReplicaScan[] replicas, OffsetRange offsets, bool findsFirst, CancellationToken cancellation)
    {
        while (offsets.To - offsets.From > 1)
        {
            var middle = offsets.From + ((offsets.To - offsets.From) / 2);
            var lower = offsets with { To = middle };
            var upper = offsets with { From = middle };
            var digests = await DigestsAsync(replicas, findsFirst ? lower : upper, cancellation);
            var differs = digests.Any(digest => digest != digests[0]);
            offsets = differs == findsFirst ? lower : upper;
        }
        return offsets.From;
    }

    private static Task<long[]> DigestsAsync(ReplicaScan[] replicas, OffsetRange offsets, CancellationToken cancellation) =>
        Task.WhenAll(replicas.Select(replica => replica.VerifyAsync(offsets, cancellation)));

    private static string BrokersOf(ReplicaScan[] replicas) => string.Join(',', replicas.Select(replica => replica.Broker.Value));
}
