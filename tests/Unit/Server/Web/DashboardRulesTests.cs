using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Commands;
using ActorBroker.Server.Web.Dashboard;

namespace ActorBroker.Tests.Unit.Server.Web;

/// <summary>Rates, times and advice are computed without a broker.</summary>
public sealed class DashboardRulesTests
{
    private static readonly DescribeGroupsResponse.Member[] Members =
        [new() { MemberId = "m0", ClientId = "client-0", ClientHost = "/10.0.0.1" },
            new() { MemberId = "m1", ClientId = "client-1", ClientHost = "/10.0.0.2" }];

    [Fact]
    public void A_rate_is_that_of_the_last_seconds()
    {
        var series = new Series();
        for (var second = 0; second <= 600; second++) series.Add(second * 1000, second < 300 ? 0 : (second - 300) * 50);
        Assert.Equal(50, series.PerSecond(TimeSpan.FromSeconds(15)), precision: 6);
        Assert.Equal(Series.MaxPoints, series.Values.Length);
        Assert.Equal(50, series.Rates[^1]);
    }

    [Fact]
    public void A_clock_that_is_set_back_is_ignored()
    {
        var series = new Series();
        series.Add(2000, 1);
        series.Add(1000, 2);
        Assert.Equal(0, series.PerSecond(TimeSpan.FromMinutes(1)));
    }

    [Theory]
    [InlineData(0.01, 1)]
    [InlineData(0.5, 5)]
    [InlineData(20, 10)] // A broker does not answer. The dashboard shows soon that it does again.
    public void The_cluster_is_read_again_after_a_pause(double tookSeconds, double pauseSeconds) =>
        Assert.Equal(TimeSpan.FromSeconds(pauseSeconds), ClusterObserver.PauseAfter(TimeSpan.FromSeconds(tookSeconds)));

    [Fact]
    public void The_time_of_a_record_is_estimated_between_known_ones()
    {
        var times = new OffsetTimes();
        Assert.Null(times.Find(5, nowMs: 0));
        times.Add(0, 1_000);
        times.Add(100, 3_000);
        Assert.Equal((2_000, false), times.Find(50, nowMs: 4_000));
        Assert.Equal((1_000, false), times.Find(0, nowMs: 4_000));
        times.Add(200, 1_000_000); // A long time without records: the estimate may be wrong.
        Assert.True(times.Find(150, nowMs: 1_000_000)!.Value.IsRough);
        for (var i = 0; i < 10_000; i++) times.Add(1_000 + i, 2_000_000 + i);
        Assert.Equal(2_009_999, times.Find(10_999, nowMs: 3_000_000)!.Value.TimeMs);
    }

    [Fact]
    public void A_disk_that_fills_is_full_in_some_days()
    {
        Assert.Null(FullInDays(minutes: 29, used: second => second)); // Too early to say.
        Assert.Equal(10, FullInDays(minutes: 90, used: second => second)!.Value, precision: 3);
        Assert.Null(FullInDays(minutes: 90, used: second => -second));
    }

    [Fact]
    public void A_disk_from_which_retention_deletes_every_five_minutes_does_not_fill() =>
        Assert.All(Enumerable.Range(30, 60), minutes => Assert.Null(FullInDays(minutes, used: second => (second + 3_600_000) % 300)));

    [Theory]
    [InlineData(1, true)]
    [InlineData(-1, false)]
    [InlineData(2, false)] // The metadata still have this leader, but it does not answer.
    public void Only_records_of_leaders_that_answer_are_read(int leader, bool isRead)
    {
        var history = new ClusterHistory();
        var cluster = new DescribeClusterResponse();
        MetadataResponse.Topic[] topics =
            [new() { Name = "orders", Partitions = [new() { LeaderId = new(leader), ReplicaNodes = [new(1)], IsrNodes = [new(1)] }] }];
        history.Add(ClusterHealth.Of(cluster, silent: [new(2)], topics, [], [], []), cluster, topics, []);
        history.AddGroups([new("g", "consumer", "Empty", "classic")]);
        history.AddEnds(0, [new(new("orders", 0), new() { Offset = new(100) })]);
        history.AddOffsets(0, [new("g", new() { [new("orders", 0)] = 50 })]);
        Assert.Equal(isRead ? 1 : 0, history.RecordsToRead(0, max: 10).Count);
    }

    [Fact]
    public void A_large_lag_that_grows_slowly_is_a_problem_of_its_own_topic_only()
    {
        var (history, nowMs) = (HistoryOf("done", "behind"), 0L);
        history.Partition(new("behind", 0))!.Times.Add(0, -38 * 60_000);
        for (; nowMs <= 80_000; nowMs += 1000)
        {
            history.AddEnds(nowMs,
                [new(new("done", 0), new() { Offset = new(1) }), new(new("behind", 0), new() { Offset = new(5000 + (nowMs / 200)) })]);
            history.AddOffsets(nowMs, [new("g", new() { [new("done", 0)] = 1, [new("behind", 0)] = 0 })]);
        }
        var (rows, group) = (new RowBuilder(history, nowMs), history.Groups["g"]);
        Assert.Equal(0, rows.Topic(history.Topics["done"]).LagSeconds);
        Assert.InRange(rows.Topic(history.Topics["behind"]).LagSeconds!.Value, 38 * 60, 40 * 60);
        Assert.Equal((5, 5, 0), (rows.Group(group).Change, rows.Group(group, "behind").Change, rows.Group(group, "done").Change));
        Assert.Contains(rows.Overview().Problems, problem => problem.StartsWith("group g is 39 minutes behind", StringComparison.Ordinal));
    }

    [Fact]
    public void A_lag_that_goes_up_and_down_between_commits_has_no_trend()
    {
        var lag = new Series();
        for (var second = 0; second <= 300; second++)
        {
            lag.Add(second * 1000, 100_000 + (second % 7 * 1000));
            if (second >= 60) Assert.Equal(0, lag.Trend(TimeSpan.FromMinutes(1), least: 10));
        }
    }

    [Fact]
    public void Dead_letters_and_waiting_records_are_shown()
    {
        var history = HistoryOf("dead", "later");
        history.AddGroups([new(DlqRedrive.Group, "", "Empty", "classic")]);
        history.AddEnds(0, [new(new("dead", 0), new() { Offset = new(5) }), new(new("later", 0), new() { Offset = new(5) })]);
        history.AddDeadLetters(new HashSet<string> { "dead" }, new() { [new("dead", 0)] = RedriveProgress.Parse(new(2), "") });
        history.AddWaiting([new("later", 2), new("later", 5)]);
        var rows = new RowBuilder(history, nowMs: 0);
        Assert.Equal((3, 7), (rows.Topic(history.Topics["dead"]).DeadLetters, rows.Topic(history.Topics["later"]).Waiting));
        Assert.Contains(rows.Overview().Problems, problem => problem.StartsWith("topic dead has 3 dead letters", StringComparison.Ordinal));
    }

    [Fact]
    public void A_topic_with_fewer_replicas_than_its_minimum_in_sync_has_no_problem()
    {
        var history = HistoryOf("single");
        history.Topics["single"].Update(history.Topics["single"].Metadata, minInSync: 2);
        Assert.Null(new RowBuilder(history, nowMs: 0).Topic(history.Topics["single"]).Problem);
    }

    [Fact]
    public void The_advisor_names_what_helps()
    {
        Assert.Empty(Advise(2, (0, 5, 0, 0, 10), (1, 0, 0, 1, 10)));
        Assert.Contains("No member runs", Advise(0, (0, 900, 60, null, 10)).Single().Text, StringComparison.Ordinal);
        var stuck = Advise(2, standsStill: 90, (0, 900, 60, 0, 10), (1, 10, 1, 1, 10)).Single();
        Assert.Equal("actorbroker groups reset-offsets g --topic orders:0 --to-offset 101 --execute", stuck.Command);
        Assert.Equal(100, stuck.Record);
        Assert.Contains("that all of them need", Advise(2, standsStill: 90, (0, 900, 60, 0, 10), (1, 900, 60, 1, 10)).Single().Text,
            StringComparison.Ordinal);
        Assert.Contains(
            "client-1 at 10.0.0.2 is slower", Advise(2, (0, 10, 1, 0, 10), (1, 900, 60, 1, 10)).Single().Text, StringComparison.Ordinal);
        Assert.Contains("the same key", Advise(2, (0, 10, 1, 0, 10), (1, 900, 60, 1, 100)).Single().Text, StringComparison.Ordinal);
        Assert.Contains("up to 4", Advise(2, (0, 900, 60, 0, 10), (1, 900, 60, 1, 10), (2, 900, 60, 0, 10), (3, 900, 60, 1, 10))
            .Single().Text, StringComparison.Ordinal);
        Assert.Equal(
            "actorbroker topics alter orders --partitions 4", Advise(2, (0, 900, 60, 0, 10), (1, 900, 60, 1, 10)).Single().Command);
        var shared = new PartitionPace(
            new GroupLag(new("orders", 0), new Offset(0), new Offset(9), TimeSpan.FromMinutes(1), Members[0]), TimeSpan.Zero, 10);
        Assert.Contains("more members than partitions", LagAdvisor.For("g", [shared], members: 1, isShare: true).Single().Text,
            StringComparison.Ordinal);
    }

    /// <summary>A slow member reads a batch of one partition after the other.</summary>
    [Fact]
    public void Partitions_that_a_member_reads_in_turn_are_not_stuck() =>
        Assert.Contains("up to 3", Advise(1, standsStill: 40, (0, 900, 60, 0, 10), (1, 900, 60, 0, 10), (2, 900, 60, 0, 10)).Single().Text,
            StringComparison.Ordinal);

    [Theory]
    [InlineData(true, "topics", "create", "orders", "--config", "retention.ms=-1")]
    [InlineData(true, "groups", "reset-offsets", "g", "--all-topics", "--shift-by", "-5", "--execute")]
    [InlineData(false, "serve")]
    [InlineData(false, "produce", "orders", "--file", "/etc/passwd")]
    [InlineData(false, "groups", "reset-offsets", "g", "--from-file", "/etc/passwd")]
    [InlineData(false, "groups", "reset-offsets", "g", "--from-file=/etc/passwd")]
    [InlineData(false, "topics", "create", "@/etc/passwd")]
    [InlineData(false, "topics", "create", "orders", "--bootstrap-server", "other:9092")]
    public void The_dashboard_only_runs_changes_of_this_cluster(bool isAllowed, params string[] arguments) =>
        Assert.Equal(isAllowed, CommandRunner.Refuse(arguments) is null);

    private static ClusterHistory HistoryOf(params string[] names)
    {
        var (history, cluster) = (new ClusterHistory(), new DescribeClusterResponse());
        var topics = Array.ConvertAll(names, name => new MetadataResponse.Topic
        {
            Name = name,
            Partitions = [new() { LeaderId = new(1), ReplicaNodes = [new(1)], IsrNodes = [new(1)] }],
        });
        history.Add(ClusterHealth.Of(cluster, silent: [], topics, [], [], []), cluster, topics, []);
        history.AddGroups([new("g", "consumer", "Empty", "classic")]);
        return history;
    }

    /// <param name="used">The used bytes at a second; the last one is 0.</param>
    private static double? FullInDays(int minutes, Func<long, long> used)
    {
        const long Day = 86_400;
        var history = new ClusterHistory();
        for (var second = -60L * minutes; second <= 0; second += 10)
            history.AddDisks(
                second * 1000, new(0), [new(ErrorCode.None, "/data", [], TotalBytes: 100 * Day, UsableBytes: (10 * Day) - used(second))]);
        return history.Disks.Values.Single().FullInDays;
    }

    private static List<Advice> Advise(int members, params (int Id, long Lag, int Seconds, int? Member, double Arriving)[] partitions) =>
        Advise(members, standsStill: 0, partitions);

    /// <param name="standsStill">Seconds for the first partition, twice as many for the second, and so on.</param>
    private static List<Advice> Advise(int members, int standsStill,
        params (int Id, long Lag, int Seconds, int? Member, double Arriving)[] partitions) =>
    [
        .. LagAdvisor.For("g", [.. partitions.Select((p, i) => new PartitionPace(
            new GroupLag(new("orders", p.Id), new Offset(100), new Offset(100 + p.Lag), TimeSpan.FromSeconds(p.Seconds), p.Member is { } m
                ? Members[m]
                : null),
            TimeSpan.FromSeconds(standsStill * (i + 1)), p.Arriving))], members),
    ];
}
