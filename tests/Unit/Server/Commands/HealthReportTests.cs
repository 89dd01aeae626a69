using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Commands;

namespace ActorBroker.Tests.Unit.Server.Commands;

/// <summary>The causes and remedies that <c>cluster status</c> and the dashboard name for storage faults.</summary>
public sealed class HealthReportTests
{
    private static readonly BrokerId One = new(1), Two = new(2), Three = new(3);
    private static readonly DescribeHealthResponse.Partition Orders = new("orders", 0, One, [One, Two, Three], [], [], [], []);

    [Fact]
    public void Every_fault_is_one_problem_even_if_it_is_accepted_or_of_a_later_release()
    {
        for (var kind = 1; kind <= 1 << 12; kind <<= 1)
            foreach (var isAccepted in new[] { false, true })
                Assert.Contains(
                    "broker 2", ProblemOf(Orders with { Faults = [Fault(Two, (ReplicaFaultKind)kind) with { IsAccepted = isAccepted }] }),
                    StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public void A_stalled_disk_is_one_problem_with_its_directory_and_the_partitions_that_it_still_leads()
    {
        var stalled = Orders with { Faults = [Fault(One, ReplicaFaultKind.Stalled)] };
        var report = new HealthReport([stalled, stalled with { Index = 1, Leader = Two }], [new(One, ["/data"])]);
        Assert.StartsWith(
            "The disk on broker 1 has stalled (/data): writes or flushes are taking too long. It still leads orders-0, because",
            Assert.Single(report.Findings().Select(problem => problem.Text)), StringComparison.Ordinal);
        Assert.Single((report with { Partitions = [] }).Findings().Select(problem => problem.Text));
    }

    [Fact]
    public void A_repair_shows_the_offsets_that_remain() => Assert.Contains(
        "remaining: offsets 10 to 19", ProblemOf(Orders with { Faults = [Fault(Two, ReplicaFaultKind.Corrupt)] }),
        StringComparison.Ordinal);

    [Fact]
    public void Unrepairable_offsets_name_the_replica_that_might_have_them_and_the_way_on() => Assert.Equal(
        "Unrepairable corruption in orders-0: offsets 10 to 19 on brokers 1, 2. No running replica has an intact copy, but broker 3 "
        + "(currently down) might. Try to restore that copy first. Accepting the loss lets consumers continue past these records, and "
        + "aborts any transaction whose outcome is lost with them: actorbroker log accept-loss orders --partition 0",
        ProblemOf(Orders with
        {
            Down = [Three],
            Faults = [Fault(One, ReplicaFaultKind.Unrepairable), Fault(Two, ReplicaFaultKind.Unrepairable)],
        }));

    [Fact]
    public void Offsets_that_only_a_stopped_replica_calls_unrepairable_are_not_called_lost() => Assert.Equal(
        "Broker 2 is down and has corrupt records in orders-0. Start it so that it can attempt a repair.",
        ProblemOf(Orders with { Down = [Two], Faults = [Fault(Two, ReplicaFaultKind.Unrepairable)] }));

    [Fact]
    public void A_running_replica_that_does_not_report_the_unrepairable_offsets_is_named()
    {
        var two = Orders with { Faults = [Fault(One, ReplicaFaultKind.Unrepairable), Fault(Two, ReplicaFaultKind.Unrepairable)] };
        Assert.Contains("Use 'log verify' to look for one on broker 3.", ProblemOf(two), StringComparison.Ordinal);
        var all = two with { Faults = [.. two.Faults, Fault(Three, ReplicaFaultKind.Unrepairable)] };
        Assert.Contains("No replica has an intact copy.", ProblemOf(all), StringComparison.Ordinal);
    }

    [Fact]
    public void A_truncated_log_is_not_also_blamed_on_a_power_cut() => Assert.Contains(
        "truncated",
        ProblemOf(Orders with { Faults = [Fault(Two, ReplicaFaultKind.Truncated), Fault(Two, ReplicaFaultKind.UnflushedLost)] }),
        StringComparison.Ordinal);

    [Fact]
    public void A_replica_is_not_said_to_catch_up_past_offsets_that_its_leader_lacks()
    {
        var blocked = Orders with { Faults = [Fault(One, ReplicaFaultKind.Unrepairable), Fault(Two, ReplicaFaultKind.DiskReplaced)] };
        var problems = new HealthReport([blocked], []).Findings().Select(problem => problem.Text);
        Assert.EndsWith("It can't catch up past the unrepairable offsets in orders-0.", problems.Last(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_log_comparison_names_the_missing_brokers_and_offers_an_unclean_election_only_if_a_replica_runs()
    {
        var waiting = Orders with { Leader = BrokerId.None, Down = [Two, Three], Awaited = [Three, Two] };
        Assert.EndsWith("unclean --topic orders --partition 0", ProblemOf(waiting), StringComparison.Ordinal);
        Assert.EndsWith("Start brokers 2, 3.", ProblemOf(waiting with { Down = [One, Two, Three] }), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(5, 9, "lost offsets 5 to 8")]
    [InlineData(5, 6, "lost offset 5")]
    [InlineData(5, -1, "may have lost offsets from 5 onward")]
    [InlineData(-1, -1, "may have lost an unknown range of offsets")]
    public void Data_loss_says_as_much_as_is_known(long from, long to, string text) => Assert.StartsWith(
        $"Data loss: orders-0 {text} in an unclean leader election.",
        ProblemOf(Orders with { Losses = [new((sbyte)DataLossCause.UncleanElection, new(from), new(to))] }), StringComparison.Ordinal);

    [Fact]
    public void Thousands_of_faulty_partitions_make_a_short_report()
    {
        var faulty = Orders with { Faults = [Fault(Two, ReplicaFaultKind.DiskReplaced), Fault(Three, ReplicaFaultKind.Diverged)] };
        var problems = new HealthReport([.. Enumerable.Range(0, 5000).Select(i => faulty with { Index = i })], [])
            .Findings().Select(problem => problem.Text).ToList();
        Assert.Equal(12, problems.Count);
        Assert.StartsWith("4990 more losses", problems[10], StringComparison.Ordinal);
        Assert.Contains("orders-0 and 4999 more partitions", problems[11], StringComparison.Ordinal);
    }

    [Fact]
    public void A_skewed_clock_is_a_problem() => Assert.StartsWith(
        "Clock skew: the clock on broker 2 is 90 s behind the rest of the cluster.",
        Assert.Single(new HealthReport([], [new(One, []), new(Two, [], -90_000)]).Findings()).Text, StringComparison.Ordinal);

    private static DescribeHealthResponse.Fault Fault(BrokerId replica, ReplicaFaultKind kind) =>
        new(replica, (short)kind, new(10), new(20));

    private static string ProblemOf(DescribeHealthResponse.Partition partition) =>
        Assert.Single(new HealthReport([partition], []).Findings().Select(problem => problem.Text));
}
