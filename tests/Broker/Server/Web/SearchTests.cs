using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Tests.Broker.Server.Support;

namespace ActorBroker.Tests.Broker.Server.Web;

/// <summary>Finding and reading records, by the command and by the dashboard's requests.</summary>
[Trait("Category", "Slow")]
public sealed class SearchTests(WebFixture web) : IClassFixture<WebFixture>
{
    private const long FirstMs = 1_700_000_000_000;

    [Theory]
    [InlineData("4711 --json-path $.id --match equals", "4711")]
    [InlineData("^order-47[0-2]1$ --in key --match regex", "4701 4711 4721")]
    [InlineData("--from 2023-11-14T22:13:25Z --to 2023-11-14T22:13:28Z", "4705 4706 4707")]
    [InlineData("--partition 1 --from 2 --to 4", "4707 4710")]
    [InlineData("--from 2:32", "4798")]
    [InlineData("CUSTOMER-98 --in headers --ignore-case", "4798")]
    [InlineData("nothing", "")]
    public async Task The_command_searches_all_partitions_within_a_range(string arguments, string ids)
    {
        var (exit, io) = await SearchAsync($"{await OrdersAsync()} {arguments}");
        Assert.Equal((0, ids), (exit, string.Join(' ', IdsOf(io).Order())));
    }

    [Theory]
    [InlineData("--max-messages 7", 0)]
    [InlineData("--max-bytes 500", 1)]
    public async Task A_search_that_stops_at_a_limit_continues_without_gaps_or_repetitions(string limit, int exitAtLimit)
    {
        var topic = await OrdersAsync();
        List<int> found = [];
        for (var from = "earliest"; ;)
        {
            var (exit, io) = await SearchAsync($"{topic} order --from {from} {limit}");
            found.AddRange(IdsOf(io));
            if (!io.Error.Contains("To continue", StringComparison.Ordinal)) break;
            Assert.Equal(exitAtLimit, exit);
            from = io.Error.Trim().Split(' ')[^1];
        }
        Assert.Equal(Enumerable.Range(4700, 100), found.Order());
    }

    [Theory]
    [InlineData("( --match regex", "regular expression")]
    [InlineData("1 --json-path $.a[?(@.b)]", "not a supported JSON path")]
    [InlineData("--from yesterday", "--from: invalid position 'yesterday'")]
    [InlineData("--from 1.5", "--from: invalid position '1.5'")]
    [InlineData("--ignorecase", "--ignore-case")]
    public async Task A_wrong_search_is_explained(string arguments, string message)
    {
        var (exit, io) = await SearchAsync($"{await OrdersAsync()} {arguments}");
        Assert.Equal(2, exit);
        Assert.Contains(message, io.Error);
    }

    [Fact]
    public async Task A_time_range_selects_by_each_timestamp_even_if_they_are_out_of_order()
    {
        await FillAsync("unordered", [1800, 6, 1, 9, 7]);

        var (_, first) = await SearchAsync("unordered --from 2023-11-14T22:13:25Z --to 2023-11-14T22:13:28Z --max-messages 1");
        var (_, rest) = await SearchAsync($"unordered --from {first.Error.Trim().Split(' ')[^1]} --to 2023-11-14T22:13:28Z");
        Assert.Equal([6, 7], IdsOf(first).Concat(IdsOf(rest)));
    }

    [Fact]
    public async Task A_record_far_beyond_a_time_range_does_not_hide_those_behind_it()
    {
        await FillAsync("outlier", [5, 86_400, 6]);
        var (exit, io) = await SearchAsync("outlier --to 2023-11-14T22:13:28Z");
        Assert.Equal([5, 6], IdsOf(io));
        Assert.Equal(0, exit);
        Assert.DoesNotContain("may be missing", io.Error);
    }

    [Fact]
    public async Task A_search_says_when_it_may_miss_late_records_and_finds_them_on_request()
    {
        await FillAsync("backfilled", [5, .. Enumerable.Repeat(60, 40_000), 6]);
        var (exit, quick) = await SearchAsync("backfilled --to 2023-11-14T22:13:28Z");
        Assert.Equal([5], IdsOf(quick));
        Assert.Equal(0, exit);
        Assert.Contains("may be missing. To find them, rerun the search from its original starting point with --include-late", quick.Error);

        var (_, thorough) = await SearchAsync("backfilled --to 2023-11-14T22:13:28Z --include-late");
        Assert.Equal([5, 6], IdsOf(thorough));
        Assert.DoesNotContain("may be missing", thorough.Error);
    }

    [Theory]
    [InlineData(1_000_000_000)]
    [InlineData(2_000_000)]
    public async Task Large_records_beyond_a_time_range_end_a_search_within_its_byte_limit(int maxBytes)
    {
        var topic = $"beyond-{maxBytes}";
        await web.RunAsync("", "topics", "create", topic, "--partitions", "1");
        await web.RunAsync(string.Concat(Enumerable.Repeat(new string('x', 100_000) + "\n", 60)), "produce", topic);
        var (exit, io) = await SearchAsync($"{topic} --to 2020-01-01T00:00 --max-bytes {maxBytes}");
        Assert.Equal(0, exit);
        Assert.Contains("may be missing", io.Error);
    }

    [Fact]
    public async Task An_outlier_among_the_timestamps_does_not_complete_the_progress()
    {
        await FillAsync("early-outlier", [86_400, .. Enumerable.Repeat(1, 20_000), 2, .. Enumerable.Repeat(1, 20_000)]);
        var updates = await web.Http.EventsAsync("search?topic=early-outlier&text=2&take=1&to=2023-11-14T22:13:28Z").ToListAsync();
        Assert.Equal(0.5, (double)updates[^1]["done"]!, tolerance: 0.01);
    }

    [Fact]
    public async Task A_search_of_a_busy_partition_ends_soon_after_its_time_range()
    {
        await web.RunAsync("", "topics", "create", "busy", "--partitions", "1", "--config", "retention.ms=-1");
        var lines = Enumerable.Range(0, 40_000).Select(i => $$"""{"value":"order","timestamp":{{FirstMs + i}}}""");
        await web.RunAsync(string.Join('\n', lines), "produce", "busy", "--input-format", "json");

        var last = (await web.Http.EventsAsync("search?topic=busy&text=missing&to=2023-11-14T22:13:21Z").ToListAsync())[^1];
        Assert.Equal("complete", (string?)last["state"]);
        Assert.InRange((int)last["records"]!, 1_000, 30_000);
    }

    [Fact]
    public async Task A_search_that_ends_at_an_open_transaction_is_incomplete()
    {
        await web.RunAsync("", "topics", "create", "open", "--partitions", "1");
        await web.RunAsync("before\n", "produce", "open");
        await using var client = await ActorBrokerClient.ConnectAsync($"kafka://{web.Broker.BootstrapServers}");
        await using var producer = client.CreateTransactionalProducer("open");
        await using var transaction = await producer.BeginAsync();
        await transaction.SendAsync(new Record<string>("open", null, "uncommitted"));
        await UntilAsync(async () => (await SearchAsync("open")).Exit == 1);
        await web.RunAsync("4711\n", "produce", "open");

        foreach (var range in (string[])["--from 0", "--from 1", "--to 2999-01-01T00:00"])
        {
            var (exit, io) = await SearchAsync($"open 4711 {range}");
            Assert.Equal((1, ""), (exit, io.Out));
            Assert.Contains("open-0 was not searched from offset 1 onward, because a transaction is still open", io.Error);
        }
    }

    [Fact]
    public async Task A_search_of_all_topics_skips_only_those_that_are_empty_now()
    {
        await web.RunAsync("", "topics", "create", "late", "--partitions", "3");
        // The offsets are unknown until the replicas have started.
        await UntilAsync(async () => !(await TopicsAsync()).Contains("late"));
        await web.RunAsync("4711\n", "produce", "late", "--partition", "2");
        Assert.Contains("late", await TopicsAsync());

        async Task<string[]> TopicsAsync() => (await web.Http.GetFromJsonAsync<string[]>("/api/dashboard/topics-to-search"))!;
    }

    [Fact]
    public async Task A_text_may_look_like_a_flag()
    {
        await web.RunAsync("run --force\n", "produce", "flags");
        var (_, io) = await TestIo.RunAsync("", "search", "-b", web.Broker.BootstrapServers, "--", "flags", "--force");
        Assert.EndsWith("run --force", Assert.Single(io.Lines));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_search_finds_all_records_of_a_key_and_reads_only_those_if_there_is_an_index(bool hasIndex)
    {
        var topic = $"keyed-{hasIndex}";
        await web.RunAsync(
            "", "topics", "create", topic, "--partitions", "10", "--config", $"key.index.enable={hasIndex}".ToLowerInvariant());
        await web.RunAsync("k:1\nother:2\nk:3\nkk:4\nk:5\n", "produce", topic, "--key-separator", ":");
        var updates = await web.Http.EventsAsync($"search?topic={topic}&text=k&in=key&match=equals").ToListAsync();
        Assert.Equal(["1", "3", "5"], updates.SelectMany(update => update["rows"]!.AsArray()).Select(row => $"{row!["value"]!["text"]}"));
        Assert.Equal(
            ("complete", 1, hasIndex ? 3 : 5), ($"{updates[^1]["state"]}", (int)updates[^1]["done"]!, (int)updates[^1]["records"]!));
    }

    [Theory]
    [InlineData("topic=missing", "does not exist")]
    [InlineData("topic=t&match=regex&text=(", "regular expression")]
    [InlineData("topic=t&in=7", "is not one of")]
    public async Task A_search_that_fails_says_why_in_its_last_event(string query, string message) =>
        Assert.Contains(message, (string?)Assert.Single(await web.Http.EventsAsync($"search?{query}").ToListAsync())["failure"]);

    /// <summary>A user may run four searches, so the fifth would fail if those of vanished browsers continued.</summary>
    [Fact]
    public async Task A_search_ends_when_its_browser_vanishes()
    {
        await web.RunAsync(string.Concat(Enumerable.Repeat(new string('a', 50_000) + "\n", 400)), "produce", "long");
        for (var i = 0; i < 8; i++)
            await UntilAsync(async () =>
                (string?)(await web.Http.EventsAsync("search?topic=long&match=regex&text=(a*)*b").FirstAsync())["state"] == "running");
    }

    [Fact]
    public async Task Pages_and_details_have_a_limited_size_and_a_download_has_all_bytes()
    {
        var value = "<script>alert(1)</script>".PadRight(700_000, '"');
        await web.RunAsync($"{value}\n{value}\n", "produce", "large", "--partition", "0");
        var page = await web.Http.GetStringAsync("/api/dashboard/records?topic=large&take=500&from=earliest");
        Assert.InRange(page.Length, 0, 10_000);
        Assert.Equal(2, JsonNode.Parse(page)!["rows"]!.AsArray().Count);

        var record = (await web.Http.GetFromJsonAsync<JsonNode>("/api/dashboard/record?topic=large&partition=0&offset=1"))!;
        Assert.Equal((null, true), (record["exact"], (bool)record["value"]!["forms"]![0]!["isTruncated"]!));

        using var download = await web.Http.GetAsync("/api/dashboard/download?topic=large&partition=0&offset=1&part=value");
        var headers = download.Content.Headers;
        Assert.Equal(
            ("application/octet-stream", "attachment"), (headers.ContentType?.MediaType, headers.ContentDisposition?.DispositionType));
        Assert.Equal(value, await download.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task A_record_that_decompresses_to_megabytes_is_not_converted_to_JSON()
    {
        await web.RunAsync(
            new string('\u0001', 3 << 20), "produce", "inflating", "--partition", "0", "--input-format", "binary",
            "--compression-codec", "gzip", "--producer-property", "max.request.size=4000000");
        using var response = await web.Http.GetAsync("/api/dashboard/download?topic=inflating&partition=0&offset=0&part=json");
        Assert.Contains("too large", await response.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task The_link_to_a_deleted_record_says_so()
    {
        await web.RunAsync("a\nb\n", "produce", "trimmed", "--partition", "0");
        await web.RunAsync("", "topics", "delete-records", "trimmed", "--partition", "0", "--before-offset", "1", "--execute");
        using var response = await web.Http.GetAsync("/api/dashboard/record?topic=trimmed&partition=0&offset=0");
        Assert.Equal(HttpStatusCode.NotFound, response.StatusCode);
        Assert.Contains("It was deleted.", await response.Content.ReadAsStringAsync());
    }

    private static IEnumerable<int> IdsOf(TestIo io) =>
        io.Lines.Select(line => (int)JsonNode.Parse((string)JsonNode.Parse(line)!["value"]!)!["id"]!);

    private Task<(int Exit, TestIo Io)> SearchAsync(string arguments) =>
        TestIo.RunAsync("", ["search", .. TestIo.Split(arguments), "--json", "-b", web.Broker.BootstrapServers]);

    /// <summary>Creates a topic with the orders 4700 to 4799, one each second, spread over three partitions.</summary>
    private async Task<string> OrdersAsync()
    {
        var topic = $"orders-{Guid.NewGuid():N}";
        await web.RunAsync("", "topics", "create", topic, "--partitions", "3", "--config", "retention.ms=-1");
        var lines = Enumerable.Range(0, 100).Select(i => new JsonObject
        {
            ["key"] = $"order-{4700 + i}",
            ["value"] = $$"""{"id":{{4700 + i}}}""",
            ["headers"] = new JsonArray(new JsonObject { ["key"] = "by", ["value"] = $"customer-{i}" }),
            ["partition"] = i % 3,
            ["timestamp"] = FirstMs + (i * 1000),
        }.ToJsonString());
        await web.RunAsync(string.Join('\n', lines), "produce", topic, "--input-format", "json", "--compression-codec", "zstd");
        return topic;
    }

    /// <param name="seconds">For each record, its id and the seconds from <see cref="FirstMs"/> to its timestamp.</param>
    private async Task FillAsync(string topic, int[] seconds)
    {
        await web.RunAsync("", "topics", "create", topic, "--partitions", "1", "--config", "retention.ms=-1");
        var lines = seconds.Select(at => $$"""{"value":"{\"id\":{{at}}}","timestamp":{{FirstMs + (at * 1000)}}}""");
        await web.RunAsync(string.Join('\n', lines), "produce", topic, "--input-format", "json");
    }
}
