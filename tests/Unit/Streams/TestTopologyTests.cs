using System.Text;
using ActorBroker.Client;
using ActorBroker.Streams;
using ActorBroker.TestKit;

namespace ActorBroker.Tests.Unit.Streams;

/// <summary>Topologies as their users test them, and what the steps do with bad input.</summary>
public sealed class TestTopologyTests
{
    private static readonly DateTimeOffset Noon = new(2026, 1, 1, 12, 0, 0, TimeSpan.Zero);
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly Topology _topology = new("shop");

    [Fact]
    public void Steps_read_the_results_of_earlier_steps()
    {
        var lines = _topology.Stream<string>("lines");
        var counts = lines.Repartition("words", line => line.Value!.Split(' ').Select(word => ((RecordKey)word, word))).Count("counts");
        var test = new TestTopology(_topology);
        test.Send(lines, null, "to be or not to be");
        Assert.Equal(["to 1", "be 1", "or 1", "not 1", "to 2", "be 2"], test.Read(counts).Select(count => $"{count.Key} {count.Value}"));
        Assert.Empty(test.Read(counts));
        Assert.Equal((2, 0), (test.Ask(counts, "be"), test.Ask(counts, "question")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_window_of_a_silent_partition_closes_only_if_time_advances_when_idle(bool advances)
    {
        var views = _topology.Stream<string>("views");
        var counts = views.Tumbling(Minute, grace: Minute).Count("counts", finalOnly: true);
        var test = new TestTopology(_topology, Noon, options => options with { AdvancesWhenIdle = advances });
        test.Send(views, "ada", "/");
        test.Advance(1.9 * Minute);
        Assert.Equal([new(Noon, Noon + Minute, 1)], test.Ask(counts, "ada"));
        test.Advance(0.1 * Minute);
        Assert.Equal(advances ? 1 : 0, test.Read(counts).Count);
        test.Send(views, "bob", "/");
        Assert.Equal(advances ? 0 : 1, test.Read(counts).Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Windows_after_a_left_join_wait_for_its_results_without_a_partner(bool repartitions)
    {
        var orders = _topology.Stream<string>("orders");
        var payments = _topology.Stream<string>("payments");
        var paid = orders.LeftJoin("paid", payments, within: 5 * Minute, grace: TimeSpan.Zero, (order, _) => order);
        var counts = (repartitions ? paid.Repartition("by-order", order => order) : paid)
            .Tumbling(Minute, grace: TimeSpan.Zero).Count("counts", finalOnly: true);
        var test = new TestTopology(_topology, Noon);
        test.Send(orders, "unpaid", "unpaid");
        foreach (var order in (string[])["second", "third"])
        {
            test.Advance(6 * Minute);
            test.Send(orders, order, order);
            test.Send(payments, order, "card");
        }
        Assert.Empty(test.LateRecords);
        Assert.Equal(new(Noon, Noon + Minute, 1), Assert.Single(test.Read(counts)).Value);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_join_waits_for_the_final_results_of_windows(bool sessions)
    {
        var views = _topology.Stream<string>("views");
        var clicks = _topology.Stream<string>("clicks");
        var visits = sessions
            ? views.Sessions(5 * Minute, TimeSpan.Zero).Count("visits", finalOnly: true)
            : views.Tumbling(Minute, grace: 5 * Minute).Count("visits", finalOnly: true);
        var pairs = visits.Join("pairs", clicks, within: Minute, grace: TimeSpan.Zero, (_, click) => click);
        var test = new TestTopology(_topology, Noon);
        for (var minute = 0; minute < 8; minute++, test.Advance(Minute))
        {
            test.Send(views, $"{minute}", "/");
            test.Send(clicks, $"{minute}", $"{minute}");
        }
        Assert.Empty(test.LateRecords);
        Assert.Equal(["0", "1"], test.Read(pairs).Select(pair => pair.Value));
    }

    [Fact]
    public void Records_without_a_value_count_even_if_their_type_has_no_null()
    {
        var readings = _topology.Stream<double>("readings");
        var all = readings.Count("all");
        var windows = readings.Tumbling(Minute, Minute).Count("windows");
        var sessions = readings.Sessions(Minute, Minute).Count("visits");
        var test = new TestTopology(_topology);
        test.SendBytes("readings", "ada", null);
        Assert.Empty(test.DeadLetters);
        Assert.Equal((1, 1, 1), (test.Ask(all, "ada"), test.Ask(windows, "ada")[0].Value, test.Ask(sessions, "ada")[0].Value));
    }

    [Fact]
    public void A_session_result_covers_the_sessions_that_it_has_merged()
    {
        var views = _topology.Stream<string>("views");
        var sessions = views.Sessions(Minute, grace: 5 * Minute).Count("sessions");
        var test = new TestTopology(_topology, Noon + (5 * Minute));
        foreach (var minutes in (int[])[0, 2, 1]) test.Send(views, "ada", "/", Noon + (minutes * Minute));
        Assert.Equal(new(Noon, Noon + (2 * Minute), 3), test.Read(sessions)[^1].Value);
        Assert.Single(test.Ask(sessions, "ada"));
    }

    [Fact]
    public void A_record_from_the_future_closes_no_present_window_and_one_from_the_past_is_late()
    {
        var views = _topology.Stream<DateTimeOffset>("views", timestamp: at => at);
        var counts = views.Tumbling(Minute, TimeSpan.Zero).Count("counts");
        var test = new TestTopology(_topology, Noon, configure: DeadLettering);
        DateTimeOffset[] times = [Noon + (20 * Minute), DateTimeOffset.MaxValue, DateTimeOffset.MinValue, Noon.AddYears(-1), Noon];
        foreach (var at in times)
            test.Send(views, "ada", at);
        Assert.Equal([Noon, Noon + (20 * Minute)], test.Ask(counts, "ada").Select(window => window.Start));
        Assert.Equal(["1", "2"], test.DeadLetters.Select(deadLetter => Header(deadLetter, DeadLetterHeaders.Offset)));
        Assert.Equal("3", Header(Assert.Single(test.LateRecords), DeadLetterHeaders.Offset));
    }

    [Fact]
    public void Records_that_a_step_cannot_use_are_dead_letters_with_their_reasons()
    {
        var amounts = _topology.Stream<int>("amounts");
        var texts = amounts.Aggregate("texts", () => "", (all, length) => all + new string('x', length));
        var test = new TestTopology(_topology, configure: DeadLettering);
        test.Send(amounts, "ada", 1);
        test.Send(amounts, null, 1);
        test.SendBytes("amounts", "ada", [.. "one"u8]);
        test.SendBytes("amounts", "ada", null);
        test.Send(amounts, "ada", -1);
        test.Send(amounts, "ada", 2 << 20);
        test.SendBytes("amounts", "ada", new byte[2 << 20]);
        test.Send(amounts, "ada", 1);
        Assert.Equal(["x", "xx"], test.Read(texts).Select(text => text.Value));
        Assert.All(
            test.DeadLetters.Zip(["no key", "invalid", "tombstone", "negative", "max.request.size", "invalid"]),
            each => Assert.Contains(each.Second, Header(each.First, DeadLetterHeaders.ExceptionMessage), StringComparison.Ordinal));
        Assert.Equal([1, 3, null, 2, 7, null], test.DeadLetters.Select(deadLetter => deadLetter.Value?.Length));
    }

    [Fact]
    public void A_timer_that_fails_or_would_never_end_is_a_dead_letter_and_keeps_its_state()
    {
        var views = _topology.Stream<string>("views");
        var state = views.Process<string, string>(
            "alarms", (key, view) => key.Set(view.Value!, timer: view.Timestamp), (key, _) => key.Set("again", timer: key.Time));
        var test = new TestTopology(_topology, Noon, configure: DeadLettering);
        test.Send(views, "ada", "/");
        Assert.Contains("later", Header(Assert.Single(test.DeadLetters), DeadLetterHeaders.ExceptionMessage), StringComparison.Ordinal);
        Assert.Equal("timer-failed", Header(test.DeadLetters[0], DeadLetterHeaders.Reason));
        Assert.DoesNotContain(test.DeadLetters[0].Headers, header => header.Key == DeadLetterHeaders.Topic);
        Assert.Equal("/", test.Ask(state, "ada"));
    }

    [Fact]
    public void A_join_counts_the_records_that_it_drops()
    {
        var orders = _topology.Stream<int>("orders");
        var users = _topology.Stream<string>("users");
        orders.JoinTable("joined", users, (_, user) => user);
        var test = new TestTopology(_topology);
        test.Send(users, "ada", "Ada");
        foreach (var user in (string[])["ada", "bob"]) test.Send(orders, user, 1);
        Assert.Equal(1, test.UnmatchedRecords);
    }

    [Fact]
    public void Skipping_drops_a_record_only_after_its_last_attempt()
    {
        var attempts = 0;
        var amounts = _topology.Stream<int>("amounts");
        var sums = amounts.Aggregate("sums", () => 0, (sum, amount) => ++attempts <= 3 ? throw new IOException("An outage") : sum + amount);
        var test = new TestTopology(_topology, configure: options => options with { FailurePolicy = FailurePolicy.Skip(maxAttempts: 2) });
        foreach (var amount in (int[])[1, 10]) test.Send(amounts, "ada", amount);
        Assert.Equal(10, test.Ask(sums, "ada"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_record_that_stops_or_blocks_a_step_is_named_in_the_error(bool stops)
    {
        _topology.Stream<int>("amounts").Count("counts");
        var policy = stops ? FailurePolicy.Stop(maxAttempts: 2) : FailurePolicy.Retry;
        var test = new TestTopology(_topology, configure: options => options with { FailurePolicy = policy });
        var error = Assert.Throws<TopologyException>(() => test.SendBytes("amounts", "ada", [.. "one"u8]));
        Assert.Contains("offset 0 of amounts-0", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_topology_that_cannot_work_is_refused_while_it_is_built()
    {
        var views = _topology.Stream<string>("views");
        var counts = views.Count("counts");
        Assert.Throws<ArgumentException>(() => views.Count("counts"));
        Assert.Throws<ArgumentException>(() => counts.Count("views"));
        Assert.Throws<ArgumentException>(() => views.Count("no spaces"));
        Assert.Throws<ArgumentException>(() => views.JoinTable("pairs", views, (a, b) => a + b));
        Assert.Throws<ArgumentException>(() => _topology.Stream<string>(_topology.DeadLetterTopic).Count("letters"));
        Assert.Throws<ArgumentOutOfRangeException>(() => views.Tumbling(TimeSpan.Zero, Minute));
        Assert.Throws<ArgumentOutOfRangeException>(() => views.Hopping(Minute, 2 * Minute, Minute));
        Assert.Throws<ArgumentOutOfRangeException>(() => views.Sessions(Minute, TimeSpan.MaxValue));
    }

    private StreamsOptions DeadLettering(StreamsOptions options) =>
        options with { FailurePolicy = FailurePolicy.DeadLetter(_topology.DeadLetterTopic) };

    private static string Header(Record<byte[]> deadLetter, string name) =>
        Encoding.UTF8.GetString(deadLetter.Headers.Single(header => header.Key == name).Value!);
}
