using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary>Records of one partition that only an operator may give up. <c>cluster status</c> reports them, and <c>log accept-loss</c>
/// accepts them.</summary>
/// <param name="Reason">A stable name for scripts.</param>
/// <param name="From">The first offset, or none if it is unknown.</param>
/// <param name="To">The offset after the last record, or none if it is unknown.</param>
/// <param name="Cause">What has happened, in whole sentences.</param>
/// <param name="Effect">What accepting the loss does. It completes a sentence that begins with "Accepting the loss".</param>
internal sealed record LostRecords(TopicPartition Partition, string Reason, Offset From, Offset To, string Cause, string Effect)
{
    /// <summary>The brokers that are down and may have an intact copy of unrepairable records.</summary>
    public BrokerId[] Unasked { get; init; } = [];

    /// <summary>Returns the losses of a partition that no operator has accepted yet.</summary>
    /// <remarks>Offsets count as unrepairable only if a running replica says so. The report of one that is down may be outdated.</remarks>
    public static IEnumerable<LostRecords> Of(DescribeHealthResponse.Partition partition)
    {
        var name = new TopicPartition(partition.Topic, partition.Index);
        var pending = partition.Faults.Where(fault => !fault.IsAccepted).ToLookup(fault => (ReplicaFaultKind)fault.Kind);
        var unrepairable = pending[ReplicaFaultKind.Unrepairable].GroupBy(fault => (fault.From, fault.To))
            .Where(same => same.Any(fault => !partition.Down.Contains(fault.Replica)));
        return partition.Losses.Select(loss => Recorded(name, loss))
            .Concat(unrepairable.Select(same => Unrepairable(partition, [.. same], same.Any(IsLastOfFullReport))))
            .Concat(pending[ReplicaFaultKind.Diverged].Select(fault => Diverged(name, fault)));

        bool IsLastOfFullReport(DescribeHealthResponse.Fault fault) =>
            partition.Faults.Count(other => other.Replica == fault.Replica && !other.From.IsNone && other.From <= fault.From)
            >= PartitionHealth.MaxRanges;
    }

    /// <summary>Names a range by its first and last offset, both inclusive.</summary>
    public static string OffsetsText(Offset from, Offset to) =>
        from.IsNone ? "an unknown range of offsets"
        : to.IsNone ? $"offsets from {from} onward"
        : to - from == 1 ? $"offset {from}"
        : $"offsets {from} to {to + -1}";

    public static string BrokersText(IReadOnlyCollection<BrokerId> brokers) =>
        $"{(brokers.Count == 1 ? "broker" : "brokers")} {string.Join(", ", brokers.Select(broker => broker.Value).Order())}";

    private static LostRecords Recorded(TopicPartition partition, DescribeHealthResponse.Loss loss)
    {
        var isUnclean = (DataLossCause)loss.Cause == DataLossCause.UncleanElection;
        var verb = loss.To.IsNone ? "may have lost" : "lost";
        var why = isUnclean ? "in an unclean leader election" : "because no replica had a complete log";
        return new(
            partition, isUnclean ? "unclean-election" : "all-replicas-incomplete", loss.From, loss.To,
            $"Data loss: {partition} {verb} {OffsetsText(loss.From, loss.To)} {why}.", "clears this warning");
    }

    private static LostRecords Unrepairable(
        DescribeHealthResponse.Partition described, DescribeHealthResponse.Fault[] faults, bool mayHaveMore)
    {
        var partition = new TopicPartition(described.Topic, described.Index);
        var (_, _, from, to, _) = faults[0];
        BrokerId[] corrupt = [.. faults.Select(fault => fault.Replica)];
        BrokerId[] absent = [.. described.Down.Except(corrupt)];
        // These are usually behind, but they may also be unreachable, or have batches that the repair can't prove to be committed.
        BrokerId[] others = [.. described.Replicas.Except(corrupt).Except(absent)];
        var outlook =
            absent.Length > 0 ? $"No running replica has an intact copy, but {BrokersText(absent)} (currently down) might. Try to restore "
                + "that copy first."
            : others.Length > 0 ? $"No replica has supplied an intact copy. Use 'log verify' to look for one on {BrokersText(others)}."
            : "No replica has an intact copy.";
        if (mayHaveMore) outlook += " Later offsets may also be corrupt; they will be listed once these are repaired or their loss is "
            + "accepted.";
        return new(
            partition, "unrepairable", from, to,
            $"Unrepairable corruption in {partition}: {OffsetsText(from, to)} on {BrokersText(corrupt)}. {outlook}",
            "lets consumers continue past these records, and aborts any transaction whose outcome is lost with them")
        {
            Unasked = absent,
        };
    }

    private static LostRecords Diverged(TopicPartition partition, DescribeHealthResponse.Fault fault) => new(
        partition, "diverged", fault.From, fault.To,
        $"The replica of {partition} on broker {fault.Replica} has diverged: it contains committed records that are missing from the "
        + $"leader ({OffsetsText(fault.From, fault.To)}), so it remains out of sync.",
        "moves these records to quarantine and lets the replica catch up");
}
