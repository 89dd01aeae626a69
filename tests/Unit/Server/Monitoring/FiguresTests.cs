using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Hosting.Options;
using ActorBroker.Server.Commands;
using ActorBroker.Server.Monitoring;
using ActorBroker.Server.Web.Dashboard;
using FsCheck;
using FsCheck.Fluent;
using static ActorBroker.Tests.Unit.Server.Monitoring.Readings;

namespace ActorBroker.Tests.Unit.Server.Monitoring;

/// <summary>Unknown is never zero: not in a lag, a rate, a total or the list of problems.</summary>
public sealed class FiguresTests
{
    private readonly Readings _readings = new();

    [Fact]
    [Trait("Category", "Property")]
    public void The_true_lag_is_always_within_the_bounds_and_exact_only_if_everything_is_known() =>
        Prop.ForAll<(byte End, byte Read, bool IsCommitted, bool HasLeader)[]>(partitions =>
        {
            var logs = LogsOf([.. partitions.Select(each => ("t", each.HasLeader ? each.End : (long?)null))]);
            var offsets = partitions.Index().Where(each => each.Item.IsCommitted).Select(each => ("t", each.Index, (long)each.Item.Read));
            var lag = LagReader.Measure(Group("g", [.. offsets]) with { AssignedTopics = ["t"] }, logs, (_, _) => 1).Total;

            Assert.InRange(partitions.Sum(each => Math.Max(0, each.End - each.Read)), lag.AtLeast, lag.AtMost ?? long.MaxValue);
            Assert.Equal(partitions.All(each => each.HasLeader && (each.IsCommitted || each.End == 0)), lag.Records is not null);
            Assert.Equal(lag.Records is not null, lag.Seconds is not null);
        }).Check(Runs.Of(500));

    [Fact]
    public void A_group_that_falls_behind_in_a_partition_without_a_commit_is_not_done_soon()
    {
        for (var second = 1; second <= 70; second++)
            _readings.Add(LogsOf(("t", 1000), ("t", 1000 + (20 * second))), [Group("slow", ("t", 0, 5 * second))]);

        var row = Assert.Single(_readings.Rows.Consumers.List(new()).Rows);
        Assert.Equal((null, 650, 3050, 15), (row.Lag, row.Bounds.AtLeast, row.Bounds.AtMost, row.Change));
        var overview = _readings.Rows.Overview();
        Assert.Equal("Group 'slow' is 10 minutes behind, with at least 650 records waiting.", Assert.Single(overview.Problems));
        Assert.Equal("#/groups/slow", Assert.Single(overview.ProblemPages));
        Assert.Contains("The exact lag is unknown for 1 consumer.", overview.Caveats);
    }

    [Fact]
    public void A_group_that_never_commits_is_a_problem_only_once_records_arrive()
    {
        ConsumerState[] group = [Group("new") with { AssignedTopics = ["t"] }];
        for (var minute = 0; minute < 10; minute++) _readings.Add(LogsOf(("t", 500)), group, seconds: 60);
        Assert.Empty(_readings.Problems.Find());

        for (var minute = 0; minute < 6; minute++) _readings.Add(LogsOf(("t", 501)), group, seconds: 60);
        Assert.Contains("has not committed offsets", Assert.Single(_readings.Problems.Find()).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_leader_that_does_not_respond_makes_lag_and_rate_unknown_and_causes_no_spike()
    {
        ConsumerState[] group = [Group("g", ("t", 0, 0))];
        for (var second = 1; second <= 20; second++) _readings.Add(LogsOf(("t", 1_000_000 + second)), group);
        var problem = Assert.Single(_readings.Problems.Find());

        _readings.Add(LogsOf(("t", null)), group);
        var overview = _readings.Rows.Overview();
        Assert.Equal((null, null, null), (overview.PerSecond, overview.Topics[0].PerSecond, overview.Groups[0].Lag));
        Assert.Null(overview.Groups[0].Change);
        Assert.True(_readings.Problems.IsUndecided(problem));

        _readings.Add(LogsOf(("t", 1_000_022)), group);
        Assert.InRange(_readings.Rows.Overview().PerSecond!.Value, 0, 1);
    }

    [Fact]
    public void A_consumer_whose_coordinator_does_not_respond_stays_with_an_unknown_lag()
    {
        _readings.Add(LogsOf(("t", 10)), [Group("g", ("t", 0, 0))]);
        var problem = Assert.Single(_readings.Problems.Find());

        _readings.Add(LogsOf(("t", 10)), [], hasAllConsumers: false);
        Assert.Equal(Lag.Unknown, _readings.History.Consumers["g"].Latest.Total);
        Assert.Null(_readings.Rows.Overview().GroupCount);
        Assert.True(_readings.Problems.IsUndecided(problem));

        _readings.Add(LogsOf(("t", 10)), []);
        Assert.False(_readings.Problems.IsUndecided(problem));
    }

    [Fact]
    public void The_problem_of_a_disk_does_not_end_while_its_broker_is_down()
    {
        var problem = Problem.OfDisk("disk-low", new(2), "/data", "The disk is almost full.");
        _readings.Silent = [new(2)];
        _readings.Add(LogsOf(), []);
        Assert.True(_readings.Problems.IsUndecided(problem));

        _readings.Silent = [new(3)];
        _readings.Add(LogsOf(), []);
        Assert.False(_readings.Problems.IsUndecided(problem));
    }

    [Fact]
    public void Internal_topics_are_not_part_of_the_totals()
    {
        for (var second = 1; second <= 20; second++)
            _readings.Add(LogsOf(("orders", 3 * second), ("__consumer_offsets", 500 * second), ("__consumer_offsets", 0)), []);
        var overview = _readings.Rows.Overview();
        Assert.Equal((1, 1, 3), (overview.TopicCount, overview.PartitionCount, overview.PerSecond));
    }

    [Theory]
    [InlineData(false, "Queue 'mails' is 10 minutes behind, with 500 messages waiting. It has no consumers.")]
    [InlineData(true, null)]
    public void An_old_backlog_is_a_problem_unless_the_queue_only_delays(bool delays, string? problem)
    {
        var statistics = new QueueStatistics(500, 0, 0, TimeSpan.FromMinutes(10), default, default, default);
        var queue = new QueueInfo("/", "mails", "mails", false, false, false, [], 1, statistics);
        if (delays) queue = queue with { Arguments = new() { ["x-message-ttl"] = 900_000, ["x-dead-letter-exchange"] = "" } };
        _readings.Add(LogsOf(), [new(ConsumerKind.Queue, "mails", Positions: null) { Queue = queue, Members = 0 }]);
        Assert.Equal(problem, _readings.Problems.Find().SingleOrDefault()?.Text);
    }

    [Fact]
    public void The_operator_sets_the_threshold_and_excludes_consumers()
    {
        _readings.Add(LogsOf(("t", 10)), [Group("nightly", ("t", 0, 0)), Group("test-1", ("t", 0, 0)), Group("nightly-2", ("t", 0, 0))]);
        _readings.Rules = _readings.Rules with { Excluded = ["nightly", "test-*"] };
        Assert.Equal("consumer-lag:nightly-2", Assert.Single(_readings.Problems.Find()).Id);
        _readings.Rules = _readings.Rules with { LagThreshold = TimeSpan.FromHours(1) };
        Assert.Empty(_readings.Problems.Find());
    }

    [Fact]
    public void A_large_lag_that_grows_slowly_is_a_problem_of_its_own_topic_only()
    {
        _readings.AgeSeconds = 39 * 60;
        for (var second = 0; second <= 80; second++)
            _readings.Add(LogsOf(("done", 1), ("behind", 5000 + (5 * second))), [Group("g", ("done", 0, 1), ("behind", 0, 0))]);

        var rows = _readings.Rows.Consumers;
        var group = _readings.History.Consumers["g"];
        var topics = _readings.History.Topics;
        Assert.Equal(new(0, 0, 0, IsAgeExact: true), TopicRows.RowOf(topics["done"]).Lag);
        Assert.Equal(39 * 60, TopicRows.RowOf(topics["behind"]).Lag!.AtLeastSeconds);
        Assert.Equal((5, 5, 0), (rows.RowOf(group).Change, rows.RowOf(group, "behind").Change, rows.RowOf(group, "done").Change));
        Assert.StartsWith("Group 'g' is 39 minutes behind", Assert.Single(_readings.Rows.Overview().Problems), StringComparison.Ordinal);
    }

    [Fact]
    public void Dead_letters_and_waiting_records_are_shown()
    {
        _readings.Add(LogsOf(("dead", 5), ("later", 5)), []);
        var history = _readings.History;
        history.AddDeadLetters(new HashSet<string> { "dead" }, new HashSet<string>(),
            new() { [new("dead", 0)] = RedriveProgress.Parse(new(2), "") });
        history.AddWaiting([new("later", 2), new("later", 5)]);
        Assert.Equal((3, 7), (TopicRows.RowOf(history.Topics["dead"]).DeadLetters, TopicRows.RowOf(history.Topics["later"]).Waiting));
        Assert.Equal("Topic 'dead' has 3 dead letters.", Assert.Single(_readings.Rows.Overview().Problems));
    }

    [Fact]
    public void A_topic_with_fewer_replicas_than_its_minimum_in_sync_has_no_problem()
    {
        _readings.Add(LogsOf(("single", 0)), []);
        var topic = _readings.History.Topics["single"];
        topic.Update(topic.Metadata, minInSync: 2);
        Assert.Null(TopicRows.RowOf(topic).Problem);
    }

    [Fact]
    public void A_group_may_have_the_name_of_a_sink()
    {
        _readings.Add(LogsOf(("t", 1)), [Group("s", ("t", 0, 1)) with { Kind = ConsumerKind.Sink }, Group("sink:s", ("t", 0, 0))]);
        Assert.Equal(ConsumerKind.Sink, _readings.History.Consumers["sink:s"].Consumer.Kind);
        Assert.Equal(ConsumerKind.Group, _readings.History.Consumers["group:sink:s"].Consumer.Kind);
    }

    [Fact]
    public void A_failed_reading_is_a_problem_and_a_topic_that_was_not_checked_keeps_its_alarm()
    {
        _readings.Add(LogsOf(("dead", 5)), []);
        var history = _readings.History;
        history.AddDeadLetters(new HashSet<string>(), unknown: new HashSet<string> { "dead" }, []);
        var problems = new ClusterProblems(history, ProblemRules.Of(key => Reference.Settings[key]), nowMs: 0);
        Assert.True(problems.IsUndecided(new(ClusterProblems.DeadLettersKind, "dead", "")));

        history.Failure = "timeout";
        Assert.Equal(ClusterProblems.UnreadableKind, Assert.Single(problems.Find()).Kind);
    }

    [Fact]
    public void A_sample_keeps_the_largest_values_of_each_kind_and_says_that_others_are_missing()
    {
        ConsumerState[] groups = [.. Enumerable.Range(0, 50).Select(i => Group($"g{i}", ("t", 0, i)))];
        _readings.Add(LogsOf(("t", 100), ("idle", 0)), groups);
        _readings.Add(LogsOf(("t", 107), ("idle", 0)), groups);
        var history = _readings.History;

        var whole = HistorySample.Of(history, 0, maxValues: 1000);
        Assert.True(whole.IsComplete);
        Assert.DoesNotContain(SeriesName.RateOf(history.Topics["idle"]).Hash, whole.Values.Keys);

        var cut = HistorySample.Of(history, 0, maxValues: 10);
        Assert.Equal((false, 10), (cut.IsComplete, cut.Values.Count));
        Assert.Equal(7, cut.Values[SeriesName.RateOf(history.Topics["t"]).Hash]);
        Assert.Equal(107, cut.Values[SeriesName.LagOf(history.Consumers["g0"]).Hash]);
    }
}
