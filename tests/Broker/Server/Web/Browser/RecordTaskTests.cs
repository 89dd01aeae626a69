using System.Text.Json.Nodes;
using static ActorBroker.Tests.Broker.Server.Web.Browser.BrowserFixture;
using static Microsoft.Playwright.Assertions;

namespace ActorBroker.Tests.Broker.Server.Web.Browser;

/// <summary>A person finds, reads and produces records, and handles queues and dead letters.</summary>
[Trait("Category", "Process")]
[Collection(nameof(BrowserFixture))]
public sealed class RecordTaskTests(BrowserFixture browser)
{
    [SkippableFact]
    public async Task A_person_finds_order_4711_in_all_topics_and_downloads_it()
    {
        await using var visit = await browser.OpenAsync("#/records");
        await Visit.FillAsync(visit.Main, ("text", "4711"), ("match", "equals"), ("path", "$.id"));
        await visit.ClickAsync("Show");
        await visit.SeesAsync("Search complete: 1 result");
        await visit.SeesAsync("actorbroker search TOPIC 4711 --match equals --json-path '$.id'");
        await visit.ClickAsync("orders-1 @ 20");
        await Expect(visit.Row("billing")).ToContainTextAsync("Not consumed yet");
        await Expect(visit.Row("shipping")).ToContainTextAsync("Consumed or skipped");

        await visit.Page.ReloadAsync(); // The address alone finds the record again.
        var value = visit.Main.Locator(".field").Last;
        var download = await visit.Page.RunAndWaitForDownloadAsync(() => visit.ClickAsync("Download", value));
        Assert.StartsWith("""{"id":4711,""", await File.ReadAllTextAsync(await download.PathAsync()));
        await visit.ClickAsync("Hex", value);
        await visit.SeesAsync("00000000  7b 22 69 64");
    }

    [SkippableFact]
    public async Task A_person_searches_headers_within_a_range_of_offsets_or_times()
    {
        var noon = new DateTimeOffset(2020, 1, 31, 12, 0, 0, TimeSpan.Zero);
        await browser.RunAsync("topics create readings --partitions 1 --config retention.ms=-1");
        await browser.ProduceAsync("readings", Enumerable.Range(0, 10).Select(minute => new JsonObject
        {
            ["key"] = $"minute-{minute}",
            ["value"] = "north",
            ["headers"] = Headers(("sensor", minute % 2 == 0 ? "north" : "south")),
            ["timestamp"] = noon.AddMinutes(minute).ToUnixTimeMilliseconds(),
        }));
        await using var visit = await browser.OpenAsync("#/records/readings");
        var keys = visit.Main.Locator("td.key");

        await Visit.FillAsync(visit.Main, ("text", "north"), ("in", "headers"), ("from", "2"), ("to", "6"));
        await visit.ClickAsync("Show");
        await visit.SeesAsync("Search complete: 2 results");
        await Expect(keys).ToHaveTextAsync(["minute-2", "minute-4"]);

        await Visit.FillAsync(visit.Main, ("from", "2020-01-31T12:05"), ("to", "2020-01-31T12:08"));
        await visit.ClickAsync("Show");
        await visit.SeesAsync("Search complete: 1 result");
        await Expect(keys).ToHaveTextAsync(["minute-6"]);
    }

    [SkippableFact]
    public async Task A_person_is_told_how_to_find_a_late_record_and_finds_it()
    {
        await browser.RunAsync("topics create backfill --partitions 1 --config retention.ms=-1");
        await browser.RunAsync("produce backfill", string.Concat(Enumerable.Repeat("a record that was written on time\n", 40_000)));
        await browser.ProduceAsync("backfill", [new() { ["value"] = "late", ["timestamp"] = 1_000 }]);
        await using var visit = await browser.OpenAsync("#/records/backfill?to=2020-01-01T00:00");
        await visit.SeesAsync("Search complete: 0 results");
        await visit.SeesAsync("may be missing");
        await visit.ScreenshotAsync("late records");

        await visit.Main.GetByLabel("Include late records").CheckAsync();
        await visit.ClickAsync("Show");
        await visit.SeesAsync("Search complete: 1 result");
        await visit.SeesAsync("--include-late");
        await Expect(visit.Main).Not.ToContainTextAsync("may be missing");
        await browser.RunAsync("topics delete backfill");
    }

    [SkippableFact]
    public async Task A_person_inspects_a_poison_message_and_skips_it()
    {
        await browser.RunAsync("topics create jobs --partitions 1");
        await browser.RunAsync("produce jobs", "done\npoison\nwaiting\n");
        await browser.RunAsync("groups reset-offsets worker --topic jobs --to-offset 1 --execute");
        await using var visit = await browser.OpenAsync("#/groups/worker");
        await visit.ClickAsync("Show the record");
        await visit.SeesAsync("poison");

        await visit.Page.GoBackAsync();
        await visit.ClickAsync("Skip it…");
        await Expect(visit.Dialog).ToContainTextAsync("The group will never process this record.");
        await visit.SubmitAsync("groups reset-offsets worker --topic jobs:0 --to-offset 2 --execute");
        await visit.SeesAsync("Records behind1");
        await browser.RunAsync("groups delete worker");
    }

    [SkippableFact]
    public async Task A_search_continues_after_its_limit_and_can_be_canceled()
    {
        await using var visit = await browser.OpenAsync("#/records/orders?text=order");
        await visit.SeesAsync("There may be more. 100 results");
        await visit.ClickAsync("Continue");
        await visit.SeesAsync("Search complete: 120 results");
        await Expect(visit.Main.Locator("tbody tr")).ToHaveCountAsync(120);

        await browser.RunAsync("topics create slow --partitions 1");
        await browser.RunAsync(
            "produce slow --compression-codec zstd", string.Concat(Enumerable.Repeat(new string('a', 100_000) + "\n", 500)));
        await visit.GoAsync("#/records/slow?match=regex&text=(a*)*b");
        await Expect(visit.Main.Locator("progress")).ToHaveAttributeAsync("value", new System.Text.RegularExpressions.Regex(@"^0\.\d+"));
        await visit.ClickAsync("Cancel");
        await visit.SeesAsync("Canceled. 0 results");
        await browser.RunAsync("topics delete slow");
    }

    [SkippableFact]
    public async Task A_person_produces_a_record_and_sees_it_arrive()
    {
        await browser.RunAsync("topics create live --partitions 2");
        await using var visit = await browser.OpenAsync("#/records/live");
        await visit.ClickAsync("Follow new records");
        await visit.SeesAsync("New records appear here");
        await visit.ClickAsync("Produce…");
        var output = await visit.SubmitAsync(
            "produce live --input-format json --partition 1", ("partition", "1"), ("key", "hex:00001267"),
            ("value", """{"id":12345678901234567890}"""), ("headers", "source: test"));
        Assert.Equal("Stored in partition 1 at offset 0.", output);
        await Expect(visit.Row("source=test")).ToContainTextAsync("int324711");
        await visit.ClickAsync("1 @ 0");
        await Expect(visit.Main.Locator(".field pre").Last).ToHaveTextAsync("{\n  \"id\": 12345678901234567890\n}");
    }

    [SkippableFact]
    public async Task A_record_that_is_produced_again_keeps_all_its_bytes()
    {
        // The value has a byte order mark and CR LF.
        const string Record = """
            {"key":"","valueBase64":"77u/YQ0KYg==","headers":[{"key":"a","valueBase64":"AP8="},{"key":"a","value":"1"},
            {"key":"b: \n","value":" x\ny "},{"key":"c","value":null},{"key":"d","value":""}]}
            """;
        await browser.RunAsync("topics create again --partitions 1");
        await browser.ProduceAsync("again", [JsonNode.Parse(Record)!.AsObject()]);
        await using var visit = await browser.OpenAsync("#/record/again/0/0");
        await visit.ClickAsync("Edit and produce again…");
        Assert.EndsWith("at offset 1.", await visit.SubmitAsync("produce again"));

        var records = (await browser.RunAsync("search again --json")).Trim().Split('\n').Select(line => JsonNode.Parse(line)!).ToList();
        foreach (var field in (string[])["key", "value", "headers"])
            Assert.Equal(records[0][field]!.ToJsonString(), records[1][field]!.ToJsonString());
    }

    [SkippableFact]
    public async Task Without_access_to_the_clipboard_the_text_is_selected()
    {
        await using var visit = await browser.OpenAsync("#/record/hostile/0/0");
        // As over HTTP from another machine.
        await visit.Page.EvaluateAsync("Object.defineProperty(navigator, 'clipboard', { value: undefined })");
        await visit.ClickAsync("Copy");
        await visit.SeesAsync("Selected: press Ctrl+C");
        Assert.Equal(Script, await visit.Page.EvaluateAsync<string>("getSelection().toString()"));
    }

    [SkippableFact]
    public async Task A_person_reads_the_events_of_one_entity()
    {
        await browser.RunAsync("topics create journal --partitions 2 --config key.index.enable=true --config cleanup.policy=compact "
            + "--config compaction.strategy=sequence");
        await browser.RunAsync("produce journal --key-separator :", "account-7:opened\naccount-8:opened\naccount-7:closed\n");
        await browser.RunAsync("topics set-kind journal --kind journal --owner bank");
        await using var visit = await browser.OpenAsync("#/topics/journal");
        await visit.SeesAsync("KindjournalOwnerbank");
        await Visit.FillAsync(visit.Main, ("text", "account-7"));
        await visit.ClickAsync("Show the entity's events");
        await visit.SeesAsync("Search complete: 2 results in 2 records");
        await Expect(visit.Main.Locator("td.value")).ToHaveTextAsync(["opened", "closed"]);
    }

    [SkippableFact]
    public async Task A_person_creates_a_queue_peeks_at_it_and_moves_and_purges_its_messages()
    {
        await browser.RunAsync("queues declare Parked:Jobs --vhost shop");
        await using var visit = await browser.OpenAsync("#/queues");
        await visit.ClickAsync("New queue…");
        await visit.SubmitAsync("queues declare Jobs:New --vhost shop", ("name", "Jobs:New"), ("host", "shop"));
        await visit.ClickAsync("Jobs:New");
        foreach (var payload in (string[])["first job", "second job", "third job"])
        {
            await visit.ClickAsync("Publish…");
            await visit.SubmitAsync("queues publish Jobs:New --vhost shop", ("payload", payload));
        }
        await visit.SeesAsync("Ready3Unacknowledged0Consumers0");
        await visit.ClickAsync("Peek at messages");
        await visit.SeesAsync("third job");

        await visit.ClickAsync("Move messages…");
        await visit.SubmitAsync("queues move Jobs:New Parked:Jobs --vhost shop --max-messages 1", ("to", "Parked:Jobs"), ("max", "1"));
        await visit.SeesAsync("Ready2");
        await visit.ClickAsync("Purge…");
        await Expect(visit.Dialog).ToContainTextAsync("The 2 waiting messages will be discarded");
        Assert.StartsWith("Purged 2 ", await visit.SubmitAsync("queues purge Jobs:New --vhost shop", ("confirm", "Jobs:New")));
        Assert.Contains("first job", await browser.RunAsync("queues peek Parked:Jobs --vhost shop"));

        await visit.ClickAsync("Delete…");
        await visit.SubmitAsync("queues delete Jobs:New --vhost shop", ("confirm", "Jobs:New"));
        await Expect(visit.Main).Not.ToContainTextAsync("Jobs:New");
    }

    [SkippableFact]
    public async Task A_person_edits_redrives_and_discards_dead_letters()
    {
        await browser.RunAsync("topics create payments --partitions 1");
        await browser.RunAsync("topics create payments-dlq --partitions 1");
        await browser.ProduceAsync("payments-dlq",
        [
            .. Enumerable.Range(0, 2).Select(i => DeadLetterOf("payments", i, $"late-{i}", "BankUnavailable", "no response")),
            .. ((string[])["typo", "spam", "fine"]).Select(value => DeadLetterOf("payments", 9, value, "InvalidPayment", "bad amount")),
        ]);
        await using var visit = await browser.OpenAsync("#/dead-letters");
        await visit.ClickAsync("Redrive…", visit.Row("BankUnavailable"));
        await Expect(visit.Dialog).ToContainTextAsync("2 to payments");
        await visit.SubmitAsync("dlq redrive payments-dlq --to payments");
        await Expect(visit.Row("BankUnavailable")).ToHaveCountAsync(0);

        await visit.Row("InvalidPayment").Locator("a").First.ClickAsync();
        await visit.ClickAsync("Edit and redrive…", visit.Row("typo"));
        await visit.SubmitAsync("dlq redrive payments-dlq --offsets 0:2 --edit --to payments", ("value", "corrected"));
        await visit.SeesAsync("2 pending dead letters");
        await visit.Row("spam").Locator("[type=checkbox]").CheckAsync();
        await visit.ClickAsync("Discard selected…");
        await Expect(visit.Dialog.Locator(".output")).ToContainTextAsync("1 ");
        await visit.SubmitAsync("dlq discard payments-dlq --offsets=0:3");
        await visit.SeesAsync("1 pending dead letter");
        await visit.Row("fine").Locator("[type=checkbox]").CheckAsync();
        await visit.ClickAsync("Redrive selected…");
        await visit.SubmitAsync("dlq redrive payments-dlq --to payments --offsets=0:4");

        await visit.SeesAsync("There are no pending dead letters.");
        Assert.Equal(["corrected", "fine", "late-0", "late-1"], await browser.ValuesAsync("payments"));
    }
}
