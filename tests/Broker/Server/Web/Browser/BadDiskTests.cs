using static Microsoft.Playwright.Assertions;

namespace ActorBroker.Tests.Broker.Server.Web.Browser;

/// <summary>A person deals with a fourth broker whose disk corrupts records.</summary>
[Trait("Category", "Process")]
[Collection(nameof(IsolatedBrowserTests))]
public sealed class BadDiskTests(BrowserFixture browser)
{
    private const int ReplicasColumn = 4;
    private const string Healthy = "All brokers, disks and replicas are healthy";

    [SkippableFact]
    public async Task A_person_watches_a_repair_and_decommissions_the_broker()
    {
        await using var visit = await browser.OpenAsync("#/cluster");
        var row = visit.Row("Broker 4");
        await browser.Cluster.StartOneAsync(4);
        await Expect(row).ToContainTextAsync("running");
        await browser.RunAsync("topics create ledger --replica-assignment 1:4");
        string[] values = ["first", "flipped", "last"];
        foreach (var value in values) await browser.RunAsync("produce ledger", $"{value}\n");

        browser.Cluster.SetFreeBytes(4, 0); // A repair needs free space, so it lasts until the page has shown it.
        browser.Corrupt(broker: 4, "ledger", "flipped"u8);
        Assert.Equal(1, (await browser.TryRunAsync("admin", ["log", "verify", "ledger"])).Exit);
        await visit.SeesAsync("Repairing ledger-0 on broker 4");
        await visit.ScreenshotAsync("repair");
        browser.Cluster.SetFreeBytes(4, long.MaxValue);
        await visit.SeesAsync(Healthy);
        await browser.RunAsync("log verify ledger");

        await visit.ClickAsync("Decommission…", row);
        await visit.SubmitAsync("cluster decommission 4");
        await Expect(row).ToContainTextAsync("decommissioned");
        await Expect(row.Locator("td").Nth(ReplicasColumn)).ToHaveTextAsync("0");
        await visit.ScreenshotAsync("decommissioned broker");
        await browser.Cluster.StopAsync(4);
        await Expect(row).ToHaveCountAsync(0);
        await visit.SeesAsync(Healthy);
        Assert.Equal(values, await browser.ValuesAsync("ledger"));
    }
}
