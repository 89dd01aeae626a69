using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Text.Json;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Server.Web.Dashboard;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace ActorBroker.Tests.Broker.Server.Web;

/// <summary>The dashboard in Debian's Chromium, with a broker that has records and groups.</summary>
[Trait("Category", "Process")]
public sealed class DashboardTests(DashboardTests.Browser browser) : IClassFixture<DashboardTests.Browser>
{
    private const string Script = "<img src=x onerror='document.title=1'>";

    [SkippableTheory]
    [InlineData("#/", "No problems")]
    [InlineData("#/topics?sort=size&order=desc", "orders")]
    [InlineData("#/topics/orders", "Groups that read it")]
    [InlineData("#/groups?filter=bill", "billing")]
    [InlineData("#/groups/billing", "No member runs. Start the programs of this group.")]
    [InlineData("#/groups/%3Cimg%20src%3Dx%20onerror%3D'document.title%3D1'%3E", Script)]
    [InlineData("#/exchanges", "Exchanges and their bindings")]
    [InlineData("#/records/orders", Script)]
    public async Task Each_page_shows_its_data_and_runs_no_script_of_them(string address, string text)
    {
        var (page, errors) = await browser.OpenAsync(address);
        await Expect(page.Locator("main")).ToContainTextAsync(text);
        await Expect(page).ToHaveTitleAsync(new System.Text.RegularExpressions.Regex("ActorBroker$"));
        Assert.Empty(errors);
    }

    [SkippableFact]
    public async Task A_person_resets_the_offsets_of_a_group()
    {
        var (page, _) = await browser.OpenAsync("#/groups/resettable");
        await page.GetByText("Reset offsets…").ClickAsync();
        await page.Locator("[name=to]").SelectOptionAsync("offset");
        await page.Locator("[name=value]").FillAsync("2");
        await Expect(page.Locator(".command"))
            .ToContainTextAsync("actorbroker groups reset-offsets resettable --all-topics --to-offset 2 --execute");
        await page.GetByText("Show the new offsets").ClickAsync();
        await Expect(page.Locator(".output")).ToContainTextAsync("NEW-OFFSET");
        Assert.Equal(1, await CommittedAsync());
        await page.GetByText("Reset", new() { Exact = true }).ClickAsync();
        await Expect(page.GetByText("Close")).ToBeVisibleAsync();
        Assert.Equal(2, await CommittedAsync());

        async Task<long> CommittedAsync() =>
            (await new GroupAdmin(browser.Web.Client).OffsetsAsync("resettable", default)).Single().Value.Value;
    }

    [SkippableFact]
    public async Task A_person_sends_a_record_and_sees_it_arrive()
    {
        var (page, _) = await browser.OpenAsync("#/records/live");
        await page.GetByText("Follow new ones").ClickAsync();
        await Expect(page.Locator("main")).ToContainTextAsync("New records appear here");
        await page.GetByText("Send a record…").ClickAsync();
        await page.Locator("[name=key]").FillAsync("k");
        await page.Locator("[name=value]").FillAsync("""{"id":12345678901234567890}""");
        await page.Locator("[name=headers]").FillAsync("source: test");
        await page.GetByText("Send", new() { Exact = true }).ClickAsync();
        await Expect(page.Locator(".output")).ToContainTextAsync("Stored in partition 0 at offset 0.");
        await page.GetByText("Close").ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "0", Exact = true }).ClickAsync();
        await Expect(page.Locator(".details pre")).ToHaveTextAsync("{\n  \"id\": 12345678901234567890\n}");
        await Expect(page.Locator(".details dl")).ToContainTextAsync("test");
    }

    [SkippableFact]
    public async Task A_record_that_is_sent_again_keeps_all_its_bytes()
    {
        const string Headers =
            """[{"key":"a","value":"AP8="},{"key":"a","value":"MQ=="},{"key":"b","value":"IHgKeSA="},{"key":"c"},{"key":"d","value":""}]""";
        // With a byte order mark and CR LF.
        const string Record = $$"""{"keyBase64":"","valueBase64":"77u/YQ0KYg==","headersBase64":{{Headers}}}""";
        using (var sent = await browser.Web.Http.PostAsync(
            "/api/topics/again/records", new StringContent(Record, new MediaTypeHeaderValue("application/json"))))
            sent.EnsureSuccessStatusCode();
        var (page, _) = await browser.OpenAsync("#/records/again");
        await page.GetByRole(AriaRole.Button, new() { Name = "0", Exact = true }).ClickAsync();
        await page.GetByText("Edit and send again…").ClickAsync();
        await page.GetByText("Send", new() { Exact = true }).ClickAsync();
        await Expect(page.Locator(".output")).ToContainTextAsync("at offset 1.");
        var records = (await browser.Web.Http.GetFromJsonAsync<JsonElement>("/api/dashboard/records?topic=again")).GetProperty("rows");
        foreach (var field in new[] { "key", "value", "headers" })
            Assert.Equal(records[0].GetProperty(field).GetRawText(), records[1].GetProperty(field).GetRawText());
    }

    [SkippableFact]
    public async Task A_search_for_a_key_continues_until_it_finds_a_record()
    {
        var (page, _) = await browser.OpenAsync("#/");
        var answers = new Queue<string>(["""{"rows":[],"next":"0:50","isEnd":false}""", """{"rows":[],"next":"0:99","isEnd":true}"""]);
        var asked = new List<string>();
        await page.RouteAsync("**/api/dashboard/records?*", route =>
        {
            asked.Add(route.Request.Url);
            return route.FulfillAsync(new() { ContentType = "application/json", Body = answers.Dequeue() });
        });
        await page.GotoAsync("/#/records/orders?key=k");
        await Expect(page.Locator("main")).ToContainTextAsync("No record has this key.");
        Assert.Contains("from=0%3A50", asked[1], StringComparison.Ordinal);
    }

    /// <summary>The page of a topic with two replicas, as a cluster would send it.</summary>
    [SkippableFact]
    public async Task A_person_moves_the_leader_of_a_partition()
    {
        var (page, _) = await browser.OpenAsync("#/");
        const string Topic = """{"name":"t","partitions":1,"replicas":2,"perSecond":0,"rates":[],"bytes":0}""";
        const string Partition = """{"index":0,"leader":1,"replicas":[1,2],"inSync":[1,2],"start":0,"end":0,"bytes":0,"perSecond":0}""";
        await page.RouteAsync("**/api/dashboard/live/topic?*", route => route.FulfillAsync(new()
        {
            ContentType = "text/event-stream",
            Body =
                $$$"""data: {"data":{"topic":{{{Topic}}},"configs":{},"partitions":{"matches":1,"rows":[{{{Partition}}}]},"groups":[]}}"""
                    + "\n\n",
        }));
        var commands = new List<string[]>();
        await page.RouteAsync("**/api/dashboard/commands", route =>
        {
            commands.Add(
                JsonSerializer.Deserialize<JsonElement>(route.Request.PostData!).GetProperty("arguments").Deserialize<string[]>()!);
            return route.FulfillAsync(new() { ContentType = "application/json", Body = """{"exitCode":0,"output":"","errors":""}""" });
        });
        await page.GotoAsync("/#/topics/t");
        await page.GetByText("Move leader…").ClickAsync();
        await Expect(page.Locator(".command")).ToHaveTextAsync(
            "actorbroker topics reassign t --partition 0 --replica-assignment 2:1 \n$ actorbroker topics elect-leaders t --partition 0 ");
        await page.GetByText("Move", new() { Exact = true }).ClickAsync();
        await Expect(page.Locator(".output")).ToContainTextAsync("Done.");
        Assert.Equal(["reassign", "elect-leaders"], commands.Select(c => c[1]));
        Assert.All(commands, command => Assert.Null(CommandRunner.Refuse(command)));
    }

    /// <summary>The list is sorted again with each update.</summary>
    [SkippableFact]
    public async Task A_group_keeps_the_focus_when_it_moves_and_a_person_can_pause_the_updates()
    {
        var (page, _) = await browser.OpenAsync("#/");
        string[] names = ["a", "b", "c"];
        await page.RouteAsync("**/api/dashboard/live/groups?*", route =>
        {
            var rows = names.Select(
                name => new { name, state = "Stable", topics = Array.Empty<string>(), lag = 0, lagSeconds = 0, lags = Array.Empty<int>() });
            var state = JsonSerializer.Serialize(new { data = new { matches = names.Length, rows } });
            return route.FulfillAsync(new() { ContentType = "text/event-stream", Body = $"retry: 20\ndata: {state}\n\n" });
        });
        await page.GotoAsync("/#/groups");
        var shown = page.Locator("tbody tr td:first-child");
        await Expect(shown).ToHaveTextAsync(names);
        await page.GetByRole(AriaRole.Link, new() { Name = "b", Exact = true }).FocusAsync();
        foreach (var order in (string[][])[["c", "b", "a"], ["b", "a", "c"], ["a", "c", "b"]])
        {
            names = order;
            await Expect(shown).ToHaveTextAsync(order);
            await Expect(page.Locator(":focus")).ToHaveTextAsync("b");
        }
        await page.Locator("#pause").ClickAsync();
        await Expect(page.Locator("#status")).ToHaveTextAsync("paused");
        names = ["d"];
        await Expect(shown).ToHaveTextAsync(["a", "c", "b"]);
        await page.Locator("#pause").ClickAsync();
        await Expect(shown).ToHaveTextAsync(names);
    }

    [SkippableFact]
    public async Task Without_access_to_the_clipboard_the_text_is_selected()
    {
        var (page, _) = await browser.OpenAsync("#/records/orders");
        // As over HTTP from another machine.
        await page.EvaluateAsync("Object.defineProperty(navigator, 'clipboard', { value: undefined })");
        await page.GetByRole(AriaRole.Button, new() { Name = "0", Exact = true }).ClickAsync();
        await page.GetByText("Copy").ClickAsync();
        await Expect(page.GetByText("Selected: press Ctrl+C")).ToBeVisibleAsync();
        Assert.Equal(Script, await page.EvaluateAsync<string>("getSelection().toString()"));
    }

    [SkippableTheory]
    [InlineData("#/topics/wide")]
    [InlineData("#/groups/wide")]
    public async Task Many_partitions_have_several_pages(string address)
    {
        var (page, _) = await browser.OpenAsync(address);
        await Expect(page.Locator("main")).ToContainTextAsync("1–50 of 60");
        await page.GetByText("Next").ClickAsync();
        await Expect(page.Locator("main")).ToContainTextAsync("51–60 of 60");
    }

    [SkippableFact]
    public async Task The_offsets_of_each_topic_of_a_group_can_be_reset()
    {
        var (page, _) = await browser.OpenAsync("#/groups/many-topics");
        await page.GetByText("Reset offsets…").ClickAsync();
        await Expect(page.Locator("[name=topic] option")).ToHaveTextAsync(["all", "many-0", "many-1", "many-2", "many-3"]);
    }

    /// <summary>However many bytes the browser asks for.</summary>
    [Fact]
    public async Task A_page_of_records_has_a_limited_size()
    {
        using var value = new ByteArrayContent(new byte[700_000]);
        for (var i = 0; i < 4; i++)
            using (var sent = await browser.Web.Http.PostAsync("/api/topics/large/records", value)) sent.EnsureSuccessStatusCode();
        var from = "earliest";
        for (var page = 0; page < 2; page++)
        {
            var records = await browser.Web.Http.GetFromJsonAsync<JsonElement>(
                $"/api/dashboard/records?topic=large&take=500&bytes=99999999&from={from}");
            Assert.Equal(2, records.GetProperty("rows").GetArrayLength());
            from = records.GetProperty("next").GetString();
        }
        Assert.Equal("0:4", from);
    }

    [Fact]
    public async Task A_search_finds_all_records_of_a_key_in_one_partition()
    {
        await new TopicAdmin(browser.Web.Client).CreateAsync(new() { Name = "keyed", NumPartitions = 10 }, default);
        for (var i = 0; i < 3; i++)
            using (var sent = await browser.Web.Http.PostAsJsonAsync(
                "/api/topics/keyed/records", new { key = "k" })) sent.EnsureSuccessStatusCode();
        var found = await browser.Web.Http.GetFromJsonAsync<JsonElement>("/api/dashboard/records?topic=keyed&key=k&from=earliest&take=10");
        Assert.Equal(3, found.GetProperty("rows").GetArrayLength());
    }

    public sealed class Browser : IAsyncLifetime
    {
        private const string Chromium = "/usr/bin/chromium";

        private IPlaywright? _playwright;
        private IBrowser? _browser;

        internal WebFixture Web { get; } = new();

        private const float PatienceMs = 90_000;

        public async Task InitializeAsync()
        {
            await Web.InitializeAsync();
            foreach (var topic in new[] { "orders", "live" })
                await new TopicAdmin(Web.Client).CreateAsync(new() { Name = topic, NumPartitions = 1 }, default);
            for (var i = 0; i < 3; i++)
                using (var stored = await Web.Http.PostAsJsonAsync(
                    "/api/topics/orders/records", new { value = Script })) stored.EnsureSuccessStatusCode();
            foreach (var group in new[] { "billing", "resettable", Script })
                await GroupOffsets.CommitAsync(
                    new(Web.Client, group), Committer.NoMember,
                    new Dictionary<TopicPartition, Offset> { [new("orders", 0)] = new(1) }, default);
            if (!File.Exists(Chromium)) return;
            await CommitAsync("wide", Enumerable.Range(0, 60).Select(i => new TopicPartition("wide", i)));
            await CommitAsync("many-topics", Enumerable.Range(0, 4).Select(i => new TopicPartition($"many-{i}", 0)));
            _playwright = await Playwright.CreateAsync();
            Assertions.SetDefaultExpectTimeout(PatienceMs);
            _browser = await _playwright.Chromium.LaunchAsync(
                new() { ExecutablePath = Chromium, Args = ["--no-sandbox"], Timeout = PatienceMs });
        }

        /// <summary>Creates topics, and a group that has read none of their records.</summary>
        private async Task CommitAsync(string group, IEnumerable<TopicPartition> partitions)
        {
            foreach (var topic in partitions.GroupBy(p => p.Topic))
                await new TopicAdmin(Web.Client).CreateAsync(new() { Name = topic.Key, NumPartitions = topic.Count() }, default);
            await GroupOffsets.CommitAsync(
                new(Web.Client, group), Committer.NoMember, partitions.ToDictionary(p => p, _ => Offset.Zero), default);
        }

        /// <returns>The page, and what the browser reports as errors, such as scripts that it refused.</returns>
        public async Task<(IPage Page, List<string> Errors)> OpenAsync(string address)
        {
            Skip.If(_browser is null, "chromium is not installed");
            var page = await _browser.NewPageAsync(new() { BaseURL = Web.Http.BaseAddress!.ToString() });
            page.SetDefaultTimeout(PatienceMs);
            var errors = new List<string>();
            page.Console += (_, message) => errors.AddRange(message.Type == "error" ? [message.Text] : []);
            page.PageError += (_, error) => errors.Add(error);
            await page.GotoAsync("/" + address);
            return (page, errors);
        }

        public async Task DisposeAsync()
        {
            if (_browser is not null) await _browser.DisposeAsync();
            _playwright?.Dispose();
            await Web.DisposeAsync();
        }
    }
}
