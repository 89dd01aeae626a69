using ActorBroker.Streams;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Streams;

/// <summary>Each operator gives the results of a naive model that sees all records at once, whatever commits and crashes happen.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Property")]
public sealed class OperatorProperties
{
    /// <summary>The last record of each input has this key and closes all windows of the other keys.</summary>
    private const string Last = "last";

    private readonly record struct Case(int Seed, Random Random, Topology Topology, TopicStream<int> Left, TopicStream<int> Right);

    [Fact]
    public void A_count_has_each_number_once_and_a_failing_handler_changes_nothing() => ForAll(test =>
    {
        test.Left.Process<int, int>("out", (key, record) =>
        {
            key.Set(key.Get() + 1);
            key.Emit(key.Get());
            if (record.Value % 7 == 0) throw new InvalidOperationException("A bug");
        });
        var events = Events(test.Random, inputs: 1);
        var run = CrashingTask.Run(test.Topology, events, test.Seed);
        var counts = new Dictionary<string, int>();
        Assert.Equal(
            events.Where(each => each.Number % 7 != 0)
                .Select(each => (each.Key, counts[each.Key] = counts.GetValueOrDefault(each.Key) + 1)),
            run.Results<int>());
        Assert.Equal(events.Count(each => each.Number % 7 == 0), run.DeadLetters);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_time_window_has_the_records_that_arrived_before_it_closed(bool finalOnly) => ForAll(test =>
    {
        var size = test.Random.Next(1, 30);
        var grace = test.Random.Next(20);
        var advance = test.Random.Next(2) == 0 ? size : test.Random.Next(1, size + 1);
        test.Left.Hopping(Ms(size), Ms(advance), Ms(grace))
            .Aggregate("out", () => "", (all, n) => $"{all} {n}", finalOnly);
        var events = Events(test.Random, inputs: 1);
        var windows = new Dictionary<(string Key, long Start), string>();
        var updates = new List<string>();
        var late = new SortedSet<int>();
        foreach (var (each, time) in WithTime(events))
            for (long start = 0; start <= each.AtMs; start += advance)
            {
                if (each.AtMs >= start + size) continue;
                var value = $"{windows.GetValueOrDefault((each.Key, start))} {each.Number}";
                if (time >= start + size + grace) late.Add(each.Number);
                else updates.Add(Text(each.Key, start, start + size, windows[(each.Key, start)] = value));
            }

        var run = CrashingTask.Run(test.Topology, events, test.Seed);
        var finals = windows.Where(w => w.Key.Key != Last).Select(w => Text(w.Key.Key, w.Key.Start, w.Key.Start + size, w.Value));
        Assert.Equal(finalOnly ? finals.Order() : updates, finalOnly ? Texts(run).Order() : Texts(run));
        Assert.Equal(late, run.Late);
        Assert.Equal(2 * windows.Count(window => window.Key.Key == Last), run.Entries);
    });

    [Fact]
    public void A_session_has_the_records_that_follow_each_other_within_the_gap() => ForAll(test =>
    {
        var gap = test.Random.Next(1, 15);
        var grace = test.Random.Next(20);
        test.Left.Sessions(Ms(gap), Ms(grace))
            .Aggregate<int[]>("out", () => [], (all, n) => [.. all, n], (a, b) => [.. a, .. b], finalOnly: true);
        var events = Events(test.Random, inputs: 1);
        var sessions = new List<List<Event>>();
        var late = new List<int>();
        foreach (var (each, time) in WithTime(events))
        {
            bool IsOpen(List<Event> session) => session.Max(e => e.AtMs) + gap + grace >= time;
            var near = sessions.FindAll(
                session => IsOpen(session) && session.Exists(e => e.Key == each.Key && Math.Abs(e.AtMs - each.AtMs) <= gap));
            List<Event> merged = [.. near.SelectMany(session => session), each];
            sessions.RemoveAll(near.Contains);
            if (IsOpen(merged)) sessions.Add(merged);
            else late.Add(each.Number);
        }

        var run = CrashingTask.Run(test.Topology, events, test.Seed);
        Assert.Equal(
            sessions.Where(all => all[0].Key != Last)
                .Select(all => Text(all[0].Key, all.Min(e => e.AtMs), all.Max(e => e.AtMs), Sorted(all.Select(e => e.Number)))).Order(),
            run.Results<Windowed<int[]>>().Select(result => Text(result.Key, result.Value, Sorted(result.Value.Value))).Order());
        Assert.Equal(late, run.Late);
        Assert.Equal(2, run.Entries);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_join_of_streams_has_each_near_pair_of_records_that_are_not_late(bool isLeft) => ForAll(test =>
    {
        var within = test.Random.Next(15);
        var grace = test.Random.Next(20);
        if (isLeft) test.Left.LeftJoin("out", test.Right, Ms(within), Ms(grace), (left, right) => $"{left} {right}");
        else test.Left.Join("out", test.Right, Ms(within), Ms(grace), (left, right) => $"{left} {right}");
        var events = Events(test.Random, inputs: 2);
        var byLateness = WithTime(Merged(events, tiesTo: 0)).ToLookup(e => e.Event.AtMs + within + grace < e.Time, e => e.Event);
        var pairs =
            from left in byLateness[false]
            where left.Input == 0
            let partners = byLateness[false].Where(e => e.Input == 1 && e.Key == left.Key && Math.Abs(e.AtMs - left.AtMs) <= within)
            from right in isLeft ? partners.Select(e => e.Number).DefaultIfEmpty(0) : partners.Select(e => e.Number)
            select (left.Key, $"{left.Number} {right}");

        var run = CrashingTask.Run(test.Topology, events, test.Seed);
        Assert.Equal(pairs.Order(), run.Results<string>().Order());
        Assert.Equal(byLateness[true].Select(each => each.Number), run.Late);
        Assert.Equal(4, run.Entries);
    });

    [Fact]
    public void A_join_with_a_table_sees_the_rows_up_to_the_time_of_its_record() => ForAll(test =>
    {
        test.Left.LeftJoinTable("out", test.Right, (left, right) => $"{left} {right}");
        var events = Events(test.Random, inputs: 2).ConvertAll(e => e.Input == 1 && e.Number % 4 == 0 ? e with { Number = -1 } : e);
        var table = new Dictionary<string, int>();
        var expected = new List<(string, string)>();
        foreach (var each in Merged(events, tiesTo: 1))
            if (each.Input == 0) expected.Add((each.Key, $"{each.Number} {table.GetValueOrDefault(each.Key)}"));
            else table[each.Key] = Math.Max(0, each.Number);
        Assert.Equal(expected, CrashingTask.Run(test.Topology, events, test.Seed).Results<string>());
    });

    [Fact]
    public void A_join_that_waits_for_its_table_sees_the_last_rows() => ForAll(test =>
    {
        test.Left.LeftJoinTable("out", test.Right, (left, right) => $"{left} {right}", waitForTable: true);
        var events = Events(test.Random, inputs: 2);
        var expected = events.Where(each => each.Input == 0)
            .Select(each => (each.Key, $"{each.Number} {events.FindLast(row => row.Input == 1 && row.Key == each.Key)?.Number ?? 0}"));
        Assert.Equal(expected, CrashingTask.Run(test.Topology, events, test.Seed).Results<string>());
    });

    [Fact]
    public void A_timer_whose_handler_fails_at_first_is_retried_until_it_has_fired_once() => ForAll(test =>
    {
        var failed = new HashSet<long>();
        test.Left.Process<long, long>(
            "out",
            (key, record) => key.Set(1, record.Timestamp, slot: record.Value),
            (key, slot) => key.Emit(failed.Add(slot) ? throw new IOException("An outage") : slot));
        List<Event> events = [.. Enumerable.Range(1, 30).Select(number => new Event(0, $"{number % 3}", number, number))];
        var run = CrashingTask.Run(test.Topology, events, test.Seed);
        Assert.Equal(events.Select(each => (long)each.Number), run.Results<long>().Select(result => result.Value));
    });

    [Fact]
    public void Each_timer_fires_once_and_in_order_also_if_many_have_the_same_time() => ForAll(
        test =>
        {
            test.Left.Process<long, long>(
                "out",
                (key, record) => key.Set(record.Value % 3, DateTimeOffset.FromUnixTimeMilliseconds(100 + (record.Value % 3)), record.Value),
                (key, slot) => key.Emit((key.Get(slot) * 1000) + slot));
            List<Event> events = [.. Enumerable.Range(1, 400).Select(n => new Event(0, $"{n % 50}", 1, n)), new(0, Last, 200, 999)];
            var fired = CrashingTask.Run(test.Topology, events, test.Seed).Results<long>().ConvertAll(result => result.Value);
            Assert.Equal(events.Select(each => (each.Number % 3 * 1000L) + each.Number).Order(), fired.Order());
            Assert.Equal(fired[..^1].Select(value => value / 1000).Order(), fired[..^1].Select(value => value / 1000));
        },
        cases: 20);

    private static void ForAll(Action<Case> check, int cases = 200) => Prop.ForAll(Gen.Choose(0, int.MaxValue - 1).ToArbitrary(), seed =>
    {
        var topology = new Topology("test");
        check(new(seed, new(seed), topology, topology.Stream<int>("left"), topology.Stream<int>("right")));
    }).Check(Runs.Of(cases));

    /// <summary>Time advances slowly, and some records are far behind.</summary>
    private static List<Event> Events(Random random, int inputs)
    {
        var events = new List<Event>();
        var time = 0;
        for (var count = random.Next(120); events.Count < count; time += random.Next(4))
        {
            var at = Math.Max(0, time - (random.Next(3) == 0 ? random.Next(50) : 0));
            events.Add(new(random.Next(inputs), ((string[])["", "a", "aa"])[random.Next(3)], at, events.Count + 1));
        }
        for (var input = 0; input < inputs; input++) events.Add(new(input, Last, 1000, events.Count + 1));
        return events;
    }

    /// <summary>Takes the earlier of the next records of two inputs, again and again.</summary>
    private static IEnumerable<Event> Merged(List<Event> events, int tiesTo)
    {
        Queue<Event>[] inputs = [new(events.Where(e => e.Input == 0)), new(events.Where(e => e.Input == 1))];
        while (inputs.Where(input => input.Count > 0).MinBy(input => (input.Peek().AtMs, input.Peek().Input != tiesTo)) is { } next)
            yield return next.Dequeue();
    }

    private static IEnumerable<(Event Event, long Time)> WithTime(IEnumerable<Event> events)
    {
        var time = 0L;
        foreach (var each in events) yield return (each, time = Math.Max(time, each.AtMs));
    }

    private static TimeSpan Ms(int ms) => TimeSpan.FromMilliseconds(ms);

    private static string Sorted(IEnumerable<int> numbers) => string.Join(' ', numbers.Order());

    private static string Text(string key, long start, long end, string value) => $"{key} {start}-{end}: {value}";

    private static string Text<T>(string key, Windowed<T> window, string value) =>
        Text(key, window.Start.ToUnixTimeMilliseconds(), window.End.ToUnixTimeMilliseconds(), value);

    private static IEnumerable<string> Texts(CrashingTask run) =>
        run.Results<Windowed<string>>().Select(result => Text(result.Key, result.Value, result.Value.Value));
}
