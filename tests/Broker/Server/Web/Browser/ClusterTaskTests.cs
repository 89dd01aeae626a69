using static Microsoft.Playwright.Assertions;

namespace ActorBroker.Tests.Broker.Server.Web.Browser;

/// <summary>A person administers brokers, disks, replicas and voters.</summary>
[Trait("Category", "Process")]
[Collection(nameof(BrowserFixture))]
public sealed class ClusterTaskTests(BrowserFixture browser)
{
    [SkippableFact]
    public async Task A_person_follows_a_full_disk_from_the_overview_to_the_largest_topics()
    {
        await browser.RunAsync("topics create filling --replica-assignment 2");
        await using var visit = await browser.OpenAsync("#/");
        browser.Cluster.SetFreeBytes(2, 0);
        try
        {
            var problem = visit.Main.Locator("li", new() { HasTextString = "The disk on broker 2 is full" });
            await visit.ClickAsync("Details", problem);
            await visit.SeesAsync("Faults and repairs");
            await Expect(visit.Main.Locator("[aria-label=Disks] tbody tr").Nth(1)).ToContainTextAsync("orders");
            await visit.ScreenshotAsync("full disk");
        }
        finally
        {
            browser.Cluster.SetFreeBytes(2, long.MaxValue);
        }
        await visit.SeesAsync("All brokers, disks and replicas are healthy");
    }

    [SkippableFact]
    public async Task A_person_watches_and_cancels_a_reassignment_and_changes_a_broker()
    {
        await browser.RunAsync("topics create moving --replica-assignment 1");
        await browser.RunAsync("produce moving", string.Concat(Enumerable.Repeat(new string('x', 500_000) + "\n", 12)));
        await browser.RunAsync("topics reassign moving --replica-assignment 1:2 --throttle 1");
        await using var visit = await browser.OpenAsync("#/cluster");
        await visit.ClickAsync("Cancel…", visit.Row("moving-0"));
        await visit.SubmitAsync("topics reassign moving --partition 0 --cancel");
        await visit.SeesAsync("No replicas are being moved.");
        await browser.RunAsync("topics delete moving");

        await visit.GoAsync("#/cluster/2?filter=log.cleaner.backoff.ms");
        await visit.ClickAsync("Edit…");
        await visit.SubmitAsync("configs alter broker 2 --add log.cleaner.backoff.ms=7000", ("scope", "one"), ("value", "7000"));
        await visit.SeesAsync("7000 7 s set for one broker");
    }

    [SkippableFact]
    public async Task A_person_changes_a_log_level()
    {
        await using var visit = await browser.OpenAsync("#/cluster/2?view=loggers");
        var logger = visit.Row("ActorBroker.Controller").First;
        await visit.ClickAsync("Edit…", logger);
        await visit.SubmitAsync("configs alter broker-logger 2 --add ActorBroker.Controller=ERROR", ("value", "ERROR"));
        await Expect(logger).ToContainTextAsync("ERROR");
    }

    [SkippableFact]
    public async Task A_person_removes_a_voter_and_adds_it_again()
    {
        await using var visit = await browser.OpenAsync("#/cluster");
        var id = browser.Cluster.ControllerId() == 3 ? 2 : 3;
        var voters = visit.Main.Locator("[aria-label='Metadata quorum voters'] tbody tr");
        await visit.ClickAsync("Remove…", voters.Nth(id - 1));
        await visit.SubmitAsync($"cluster remove-voter {id}");
        await Expect(voters).ToHaveCountAsync(2);

        await visit.ClickAsync("Add a voter…");
        await visit.SubmitAsync($"cluster add-voter {id}", ("id", $"{id}"));
        await Expect(voters).ToHaveCountAsync(3);
        await Expect(voters.Nth(id - 1)).ToContainTextAsync("voting");
    }

    [SkippableFact]
    public async Task A_person_is_told_why_a_broker_cannot_be_decommissioned()
    {
        await using var visit = await browser.OpenAsync("#/cluster");
        await visit.ClickAsync("Decommission…", visit.Row("Broker 3"));
        await Expect(visit.Dialog.Locator(".command")).ToContainTextAsync("actorbroker cluster decommission 3");
        await visit.ClickAsync("Decommission", visit.Dialog);
        await Expect(visit.Dialog.Locator(".output.bad")).ToContainTextAsync("Broker 3 is a voter");
        await visit.ScreenshotAsync("rejected decommission");
    }

    [SkippableFact]
    public async Task A_person_sees_a_record_that_cannot_be_repaired_and_accepts_its_loss()
    {
        await browser.RunAsync("topics create fragile --replica-assignment 2");
        foreach (var value in (string[])["first", "doomed", "last"]) await browser.RunAsync("produce fragile", $"{value}\n");
        browser.Corrupt(broker: 2, "fragile", "doomed"u8);
        Assert.Equal(1, (await browser.TryRunAsync("admin", ["log", "verify", "fragile"])).Exit);

        await using var visit = await browser.OpenAsync("#/cluster");
        await visit.SeesAsync("log accept-loss fragile");
        await visit.ScreenshotAsync("unrepairable record");
        await visit.ClickAsync("Accept data loss…");
        await Expect(visit.Dialog.Locator(".output")).ToContainTextAsync("fragile");
        await visit.SubmitAsync("log accept-loss --all --execute", ("confirm", "accept"));
        await visit.SeesAsync("All brokers, disks and replicas are healthy");
        Assert.Equal(["first", "last"], await browser.ValuesAsync("fragile"));
    }
}
