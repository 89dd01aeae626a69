using ActorBroker.Tests.Broker.Server.Mirrors;
using static Microsoft.Playwright.Assertions;

namespace ActorBroker.Tests.Broker.Server.Web.Browser;

/// <summary>A mirror's problems would show in the other tests' overviews, so this class has its own cluster.</summary>
[Trait("Category", "Process")]
[Collection(nameof(IsolatedBrowserTests))]
public sealed class MirrorTaskTests(BrowserFixture browser)
{
    [SkippableFact]
    public async Task A_person_sees_the_problem_of_a_mirror_and_promotes_it()
    {
        await using var visit = await browser.OpenAsync("#/mirrors");
        await using var broker = await Site.StartAsync();
        var source = new Site(broker.BootstrapServers);
        await source.RunAsync("topics create ledger --partitions 1");
        await source.RunAsync("produce ledger", "a\n");
        await browser.RunAsync($"mirror create dr --from {source.Servers} --topics ledger --refresh-interval-ms 100");
        await Expect(visit.Row(source.Servers).Locator("td")).ToHaveTextAsync(["dr", source.Servers, "running", "1", "0", "–"]);

        await source.RunAsync("topics delete ledger");
        await visit.GoAsync("#/alarms");
        await visit.SeesAsync("Mirror 'dr' is out of sync.");
        await visit.GoAsync("#/mirrors/dr");
        await visit.SeesAsync("Topic 'ledger' has been deleted on the source");
        await visit.ScreenshotAsync("mirror");

        await visit.ClickAsync("Pause…");
        await visit.SubmitAsync("mirror pause dr");
        await visit.SeesAsync("Resume…");
        await visit.ClickAsync("Promote…");
        await visit.SubmitAsync("mirror promote dr --force", ("mode", "force"), ("confirm", "dr"));
        await visit.ClickAsync("Delete…");
        await visit.SubmitAsync("mirror delete dr");
        await visit.SeesAsync("There are no mirrors");
        Assert.Equal(["a"], await browser.ValuesAsync("ledger"));
        Assert.Empty(visit.Errors);
    }
}
