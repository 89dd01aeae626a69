using System.Text.Json;
using System.Text.RegularExpressions;
using Deque.AxeCore.Playwright;
using Microsoft.Playwright;
using static ActorBroker.Tests.Broker.Server.Web.Browser.BrowserFixture;
using static Microsoft.Playwright.Assertions;

namespace ActorBroker.Tests.Broker.Server.Web.Browser;

/// <summary>What holds for every page: it is safe, accessible, fits a phone, and works by keyboard.</summary>
[Trait("Category", "Process")]
[Collection(nameof(BrowserFixture))]
public sealed class PageTests(BrowserFixture browser)
{
    private static readonly string Hostile = Uri.EscapeDataString(Script);

    /// <summary>Each page, with texts that appear once all its parts have loaded.</summary>
    private static readonly (string Address, string[] Texts)[] Pages =
    [
        ("#/", ["Group 'billing' is", "Sink 'archive' is failing", "Topic 'orders-dlq' has 2 dead letters", Script, "highest"]),
        ("#/alarms", ["Group 'billing' is", "are posted to http://127.0.0.1:", "last delivered a notification"]),
        ("#/topics?sort=size&order=desc", ["orders"]),
        ("#/topics/orders", ["billing", "highest"]),
        ("#/topics/orders?view=configs", ["this topic"]),
        ("#/records", ["Choose a topic"]),
        ("#/records/orders", ["order-4769"]),
        ("#/records?text=img", [Script, "Search complete"]),
        ("#/record/orders/1/20", ["\"id\": 4711", "Not consumed yet"]),
        ("#/record/hostile/0/0", [Script]),
        ("#/queues", ["mails", Script]),
        ("#/queues/mails?peek=10", [Script, "*.paid"]),
        ("#/exchanges", ["queue:mails"]),
        ("#/delayed", ["reminders"]),
        ("#/groups", ["billing", "stream step", Script]),
        ("#/groups/billing", ["The group has no members. Start its application", "highest"]),
        ($"#/groups/{Hostile}", [Script, "40 to 120"]),
        ("#/groups/sink%3Aarchive", ["The sink keeps retrying"]),
        ("#/dead-letters", ["FormatException", Script]),
        ("#/dead-letters/orders-dlq", ["FormatException", "2 pending dead letters"]),
        ("#/sinks", ["archive"]),
        ("#/sinks/archive", ["the request to"]),
        ("#/streams", ["stopped"]),
        ("#/streams/shop", ["counts"]),
        ("#/clients?brokers=true", ["Close…"]),
        ("#/cluster", ["voting", "No replicas are being moved", "orders"]),
        ("#/cluster/2", ["broker.id"]),
        ("#/cluster/2?view=loggers", ["ActorBroker.Controller", "reset when the broker restarts"]),
        ("#/mirrors", ["There are no mirrors"]),
        ("#/backups", ["There are no backups"]),
        ("#/security?user=bob&operation=Write&type=Topic&resource=orders", ["User:alice", "Denied."]),
        ("#/security?view=acls", ["User:bob"]),
        ("#/security?view=users", ["bob"]),
        ("#/security?view=quotas", ["consumer_byte_rate"]),
        ($"#/topics/{Hostile}", ["does not exist"]),
        ("#/constructor/%E0", ["Page not found"]),
    ];

    /// <summary>The phone is in dark mode, and the desktop in light mode.</summary>
    [SkippableTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_page_shows_its_data_runs_no_script_of_them_and_is_accessible(bool isPhone)
    {
        await using var visit = await browser.OpenAsync("#/", isPhone: isPhone);
        List<string> faults = [];
        foreach (var (address, texts) in Pages)
        {
            await visit.GoAsync(address);
            foreach (var text in texts) await visit.SeesAsync(text);
            await Expect(visit.Page).ToHaveTitleAsync(new Regex("ActorBroker$"));
            await visit.ScreenshotAsync($"{(isPhone ? "phone" : "desktop")} {address}");
            if (await visit.Page.EvaluateAsync<bool>("document.documentElement.scrollWidth > innerWidth"))
                faults.Add($"{address} is too wide");
            if (Regex.Match(await visit.Main.InnerTextAsync(), @"undefined|NaN|\[object") is { Success: true } artifact)
                faults.Add($"{address} shows {artifact}");
            faults.AddRange((await visit.Page.RunAxe()).Violations.Select(rule => $"{address}: {rule.Help}: {rule.Nodes[0].Html}"));
        }
        faults.AddRange(visit.Errors);
        Assert.True(faults.Count == 0, string.Join('\n', faults));
    }

    [SkippableFact]
    public async Task A_user_with_few_permissions_sees_only_the_permitted_and_is_told_why()
    {
        await using var visit = await browser.OpenAsync("#/", user: "bob");
        await visit.SeesAsync("Group 'billing' is");
        await visit.SeesAsync("Only resources that you have permission to view are shown.");
        foreach (var (address, text) in (ValueTuple<string, string>[])
        [
            ("#/", "billing"), ("#/topics", "1 topic"), ("#/groups", "billing"), ("#/queues", "no queues"), ("#/alarms", "permission"),
            ("#/topics/hostile", "not authorized to describe"), ("#/record/hostile/0/0", "not authorized to perform"),
            ("#/records/hostile?text=img", "incomplete"),
            ("#/records?text=img", "0 results"), ("#/dead-letters", "no pending dead letters"), ("#/clients", "permission"),
            ("#/cluster", "Describe permission"), ("#/security?view=acls", "permission"), ("#/security", "Check a permission"),
        ])
        {
            await visit.GoAsync(address);
            await visit.SeesAsync(text);
            await Expect(visit.Main).Not.ToContainTextAsync("Loading…");
            Assert.DoesNotMatch("onerror|shipping|mails|orders-dlq|User:alice", await visit.Main.InnerTextAsync());
        }
        foreach (var path in (string[])["history?hours=1", "history?hours=1&topic=hostile", "history?hours=1&consumer=shipping",
            "download?topic=hostile&partition=0&offset=0&part=value"])
            Assert.False((await visit.Page.APIRequest.GetAsync($"/api/dashboard/{path}")).Ok, path);
    }

    [SkippableFact]
    public async Task A_read_only_dashboard_offers_no_changes()
    {
        await using var visit = await browser.OpenAsync("#/topics/orders", isReadOnly: true);
        await visit.SeesAsync("billing");
        await Expect(visit.Page.Locator("header")).ToContainTextAsync("admin on broker 3read-only");
        await Expect(visit.Page.Locator("[data-change]")).ToHaveCountAsync(0);
    }

    [SkippableFact]
    public async Task A_topic_is_created_and_found_by_keyboard_alone()
    {
        await using var visit = await browser.OpenAsync("#/topics");
        await visit.SeesAsync("orders");
        var keyboard = visit.Page.Keyboard;
        foreach (var key in (string[])["Tab", "Enter", "Tab", "Enter"]) await keyboard.PressAsync(key); // Skip to the content, New topic
        await keyboard.TypeAsync("typed\n");
        await Expect(visit.Dialog).ToContainTextAsync("Created topic typed");
        foreach (var key in (string[])["Escape", "Tab"]) await keyboard.PressAsync(key);
        await keyboard.TypeAsync("typed");
        await visit.SeesAsync("1 topic (");
        await Expect(visit.Page.Locator(":focus")).ToHaveValueAsync("typed");
    }

    /// <summary>The list is sorted again with each update.</summary>
    [SkippableFact]
    public async Task A_group_keeps_the_focus_when_it_moves_and_a_person_can_pause_the_updates()
    {
        await using var visit = await browser.OpenAsync("#/sinks");
        var page = visit.Page;
        string[] names = ["a", "b", "c"];
        await page.RouteAsync("**/api/dashboard/live/groups?*", route =>
        {
            int[] none = [];
            var rows = names.Select(name => new
            {
                name,
                label = name,
                page = "#/",
                kind = "group",
                state = "Stable",
                topics = none,
                lag = 0,
                bounds = new { },
                lags = none,
            });
            var state = JsonSerializer.Serialize(new { data = new { matches = names.Length, rows } });
            return route.FulfillAsync(new() { ContentType = "text/event-stream", Body = $"retry: 20\ndata: {state}\n\n" });
        });
        await visit.GoAsync("#/groups");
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
    public async Task Many_partitions_have_several_pages()
    {
        await browser.RunAsync("topics create wide --partitions 60 --replication-factor 1");
        await browser.RunAsync("groups reset-offsets wide --topic wide --to-earliest --execute");
        await using var visit = await browser.OpenAsync("#/");
        foreach (var address in (string[])["#/topics/wide", "#/groups/wide"])
        {
            await visit.GoAsync(address);
            await visit.SeesAsync("1–50 of 60");
            await visit.ClickAsync("Next");
            await visit.SeesAsync("51–60 of 60");
        }
        await browser.RunAsync("topics delete wide");
    }

    [SkippableFact]
    public async Task A_page_says_that_its_broker_is_gone()
    {
        await using var visit = await browser.OpenAsync("#/sinks");
        await visit.SeesAsync("archive");
        await visit.Page.RouteAsync("**/api/**", route => route.AbortAsync());
        await visit.SeesAsync("Cannot connect to the broker.");
        await visit.GoAsync("#/topics");
        await Expect(visit.Page.Locator("#status")).ToContainTextAsync("No connection");
        await visit.Page.UnrouteAllAsync();
        await visit.SeesAsync("orders");
    }
}
