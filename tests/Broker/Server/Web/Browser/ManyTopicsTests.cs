using ActorBroker.Client.Admin;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using static Microsoft.Playwright.Assertions;

namespace ActorBroker.Tests.Broker.Server.Web.Browser;

/// <summary>The pages of a cluster that has 10,000 topics.</summary>
[Trait("Category", "Process")]
[Collection(nameof(IsolatedBrowserTests))]
public sealed class ManyTopicsTests(BrowserFixture browser)
{
    private const int Topics = 10_000;
    private const int TopicsPerRequest = 500;

    [SkippableFact]
    public async Task A_person_finds_a_topic_a_record_and_the_problems_among_10000_topics()
    {
        BrowserFixture.Require();
        await CreateTopicsAsync();
        await browser.RunAsync("produce tenant-9876", "needle\n");

        await using var visit = await browser.OpenAsync("#/topics?filter=tenant-");
        await visit.SeesAsync("1–50 of 10,000");
        await visit.ClickAsync("Next");
        await visit.SeesAsync("51–100 of 10,000");
        await visit.ScreenshotAsync("many topics");
        await visit.Main.GetByLabel("Filter by name").FillAsync("tenant-9876");
        await visit.ClickAsync("tenant-9876");
        await Expect(visit.Main.Locator("h1")).ToContainTextAsync("tenant-9876");

        // A replica that is still starting has no known offsets, so a search would have to wait for it.
        await UntilAsync(async () =>
            await (await visit.Page.APIRequest.GetAsync("/api/dashboard/topics-to-search")).JsonAsync<string[]>() is { Length: < 20 });
        await visit.GoAsync("#/records?text=needle");
        await visit.SeesAsync("Search complete: 1 result");
        await visit.SeesAsync("tenant-9876-0 @ 0");
        await visit.GoAsync("#/dead-letters");
        await visit.SeesAsync("FormatException");
        await visit.GoAsync("#/cluster");
        await visit.SeesAsync("All brokers, disks and replicas are healthy");
        await visit.GoAsync("#/");
        await visit.SeesAsync("Group 'billing' is");
        await visit.ScreenshotAsync("overview of many topics");
        Assert.Empty(visit.Errors);
    }

    private async Task CreateTopicsAsync()
    {
        await using var client = browser.ClientOf("admin", clientId: "provisioning");
        var topics = Enumerable.Range(0, Topics)
            .Select(i => new CreateTopicsRequest.Topic { Name = $"tenant-{i:D4}", NumPartitions = 1, ReplicationFactor = 1 });
        foreach (var chunk in topics.Chunk(TopicsPerRequest))
        {
            var response = await client.SendToAnyAsync(new CreateTopicsRequest(chunk), default);
            Assert.All(response.Topics, topic => Assert.Equal(ErrorCode.None, topic.ErrorCode));
        }
    }
}
