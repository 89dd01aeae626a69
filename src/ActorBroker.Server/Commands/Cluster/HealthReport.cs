using System.Globalization;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Monitoring;

namespace ActorBroker.Server.Commands;

/// <summary>The responses to DescribeHealth, and the cause and remedy of each problem in them.</summary>
internal sealed record HealthReport(DescribeHealthResponse.Partition[] Partitions, DescribeHealthResponse.BrokerState[] Brokers)
{
    public static readonly HealthReport Empty = new([], []);

    /// <summary>Further problems with offsets are only counted.</summary>
    private const int MaxListed = 10;
    private const string CorruptKind = "replica-corrupt";

    /// <summary>The partitions that wait for a log comparison.</summary>
    public IEnumerable<TopicPartition> Waiting => Partitions.Where(p => p.Awaited.Length > 0).Select(NameOf);

    /// <summary>Returns at least one problem if there is any fault or loss. Those that need a decision come first.</summary>
    public IEnumerable<Problem> Findings() =>
    [
        .. Losses(), .. Comparisons().Select(text => new Problem("log-comparison", "", text)), .. Stalls(), .. Repairs(),
        .. SuspendedRepairs(), .. OtherFaults(), .. Clocks(),
    ];

    private IEnumerable<Problem> Losses() => Limited(
        [
            .. Partitions.SelectMany(LostRecords.Of).Select(lost => new Problem("data-loss", $"{lost.Partition}",
                $"{lost.Cause} Accepting the loss {lost.Effect}: "
                + $"actorbroker log accept-loss {lost.Partition.Topic} --partition {lost.Partition.Partition}")),
        ],
        "losses require a decision. To list them all, run: actorbroker log accept-loss --all");

    private IEnumerable<string> Comparisons() =>
        Partitions.Where(p => p.Awaited.Length > 0).GroupBy(p => LostRecords.BrokersText(p.Awaited), (brokers, same) =>
        {
            var partitions = same.ToList();
            var text = $"No leader for {ListOf(partitions)}: no replica is known to be complete, so the controller must compare the logs, "
                + $"and is waiting for {brokers}. Start {brokers}.";
            if (partitions.TrueForAll(p => p.Down.Length == p.Replicas.Length)) return text;
            var command = "actorbroker topics elect-leaders --election-type unclean";
            if (partitions.TrueForAll(p => p.Topic == partitions[0].Topic)) command += $" --topic {partitions[0].Topic}";
            if (partitions is [var only]) command += $" --partition {only.Index}";
            return $"{text} If that is not possible, force an unclean election, which may lose records: {command}";
        });

    /// <summary>A broker knows that its disk has stalled even if the controller, whose disk may be the same, can't record that.</summary>
    private IEnumerable<Problem> Stalls()
    {
        var faulty = Faults().Where(each => each.Kind == ReplicaFaultKind.Stalled).ToLookup(e => e.Fault.Replica, e => e.Partition);
        var directories = Brokers.SelectMany(b => b.StalledDirectories, (b, path) => (b.Id, path)).ToLookup(e => e.Id, e => e.path);
        foreach (var broker in faulty.Select(each => each.Key).Union(directories.Select(each => each.Key)).OrderBy(id => id.Value))
        {
            var where = directories.Contains(broker) ? $" ({string.Join(", ", directories[broker])})" : "";
            var effect = faulty.Contains(broker) ? $" {LeadershipOf(broker, [.. faulty[broker]])}" : "";
            yield return Problem.OfBroker("disk-stalled", broker,
                $"The disk on broker {broker} has stalled{where}: writes or flushes are taking too long.{effect} Check the disk and its "
                + "load. The broker will recover automatically once the disk does.");
        }
    }

    private IEnumerable<Problem> Repairs() => Limited(
        [
            .. Faults().Where(each => each.Kind == ReplicaFaultKind.Corrupt).Select(each => Problem.OfBroker(
                CorruptKind, each.Fault.Replica,
                $"Repairing {NameOf(each.Partition)} on broker {each.Fault.Replica}: corrupt records are being copied from another "
                + $"replica; remaining: {LostRecords.OffsetsText(each.Fault.From, each.Fault.To)}. Check that broker's disk.")),
        ],
        "corrupt ranges are being repaired. See the broker logs for details.");

    private IEnumerable<Problem> SuspendedRepairs() => Faults()
        .Where(each => each is { Kind: ReplicaFaultKind.Unrepairable, Fault.IsAccepted: false })
        .Where(each => each.Partition.Down.Contains(each.Fault.Replica))
        .GroupBy(each => each.Fault.Replica, each => each.Partition, (broker, partitions) => Problem.OfBroker(CorruptKind, broker,
            $"Broker {broker} is down and has corrupt records in {ListOf([.. partitions.DistinctBy(NameOf)])}. Start it so that it can "
            + "attempt a repair."));

    private IEnumerable<Problem> OtherFaults() => Faults()
        .Where(each => each.Kind switch
        {
            ReplicaFaultKind.Stalled or ReplicaFaultKind.Corrupt => false,
            ReplicaFaultKind.Unrepairable or ReplicaFaultKind.Diverged => each.Fault.IsAccepted,
            ReplicaFaultKind.Slow => !Array.Exists(Brokers, b => b.Id == each.Fault.Replica && b.StalledDirectories.Length > 0),
            ReplicaFaultKind.UnflushedLost => !Has(each.Partition, each.Fault.Replica, ReplicaFaultKind.Truncated),
            _ => true,
        })
        .OrderBy(each => each.Fault.Replica.Value)
        .GroupBy(
            each => (each.Fault.Replica, each.Kind), each => each.Partition,
            (key, partitions) =>
                Problem.OfBroker("replica-fault", key.Replica, Describe(key.Replica, key.Kind, [.. partitions.DistinctBy(NameOf)])));

    private IEnumerable<Problem> Clocks() => Brokers.Where(broker => broker.ClockSkewMs != 0)
        .Select(broker => Problem.OfBroker("clock-skew", broker.Id, string.Create(
            CultureInfo.InvariantCulture,
            $"Clock skew: the clock on broker {broker.Id} is {Math.Abs(broker.ClockSkewMs / 1000.0):N0} s "
            + $"{(broker.ClockSkewMs > 0 ? "ahead of" : "behind")} the rest of the cluster. Check its time synchronization (NTP).")));

    private static string Describe(BrokerId broker, ReplicaFaultKind kind, List<DescribeHealthResponse.Partition> partitions)
    {
        var which = ListOf(partitions);
        var recovery = RecoveryOf(partitions);
        return kind switch
        {
            ReplicaFaultKind.Slow => $"The disk on broker {broker} is slow or recovering from a stall. The broker will not take over "
                + "leadership until it recovers. If this persists, check the disk and its load.",
            ReplicaFaultKind.Unreachable => $"Followers can't reach broker {broker}, although the controller can. "
                + $"{LeadershipOf(broker, partitions)} Check firewalls and the advertised address of its inter-broker listener.",
            ReplicaFaultKind.DiskReplaced =>
                $"The disk on broker {broker} was replaced or wiped and is missing the records for {which}. {recovery}",
            ReplicaFaultKind.RolledBack =>
                $"The data directory on broker {broker} was rolled back to an older copy and is missing records for {which}. {recovery}",
            ReplicaFaultKind.Truncated =>
                $"Logs on broker {broker} were truncated and are missing flushed records for {which}. {recovery} Check its disk.",
            ReplicaFaultKind.UnflushedLost => $"Broker {broker} lost unflushed records for {which} in a crash or power failure. {recovery}",
            ReplicaFaultKind.Unrepairable => $"Data loss in {which} was accepted, but broker {broker} has not applied the change yet. "
                + "Start the broker if it is down. It is waiting for a response from every running replica; check its log for any "
                + "that are not responding.",
            ReplicaFaultKind.Diverged =>
                $"Data loss in {which} was accepted, but broker {broker} has not applied the change yet. Start the broker if it is down.",
            _ => $"Broker {broker} reports a fault ({kind}) for {which}. See its log for details.",
        };
    }

    private static string RecoveryOf(List<DescribeHealthResponse.Partition> partitions)
    {
        if (partitions.TrueForAll(p => p.Leader.IsNone)) return "It will catch up once a leader is elected.";
        var blocked = partitions.FindAll(p => Has(p, p.Leader, ReplicaFaultKind.Unrepairable));
        return blocked.Count == 0 ? "It is catching up." : $"It can't catch up past the unrepairable offsets in {ListOf(blocked)}.";
    }

    private static bool Has(DescribeHealthResponse.Partition partition, BrokerId replica, ReplicaFaultKind kind) =>
        Array.Exists(partition.Faults, fault => fault.Replica == replica && (ReplicaFaultKind)fault.Kind == kind);

    private static string LeadershipOf(BrokerId broker, List<DescribeHealthResponse.Partition> partitions) =>
        partitions.FindAll(p => p.Leader == broker) is { Count: > 0 } led
            ? $"It still leads {ListOf(led)}, because no healthy replica can take over."
            : $"In the meantime, it will not lead {ListOf(partitions)}.";

    private IEnumerable<(DescribeHealthResponse.Partition Partition, DescribeHealthResponse.Fault Fault, ReplicaFaultKind Kind)> Faults() =>
        Partitions.SelectMany(partition => partition.Faults, (partition, fault) => (partition, fault, (ReplicaFaultKind)fault.Kind));

    private static IEnumerable<Problem> Limited(List<Problem> problems, string rest) => problems.Count <= MaxListed
        ? problems
        : problems.Take(MaxListed).Append(new(problems[0].Kind, "", $"{problems.Count - MaxListed} more {rest}"));

    private static TopicPartition NameOf(DescribeHealthResponse.Partition partition) => new(partition.Topic, partition.Index);

    private static string ListOf(List<DescribeHealthResponse.Partition> partitions) =>
        partitions.Count <= 3
            ? string.Join(", ", partitions.Select(NameOf))
            : $"{NameOf(partitions[0])} and {Plural.Of(partitions.Count - 1, "more partition")}";
}
