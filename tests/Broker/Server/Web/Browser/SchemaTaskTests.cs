using ActorBroker.Client.Connections;
using ActorBroker.Server.Web;
using ActorBroker.Server.Web.Metrics;
using ActorBroker.Tests.Broker.Server.Schemas;
using Microsoft.Extensions.Logging.Abstractions;
using static Microsoft.Playwright.Assertions;

namespace ActorBroker.Tests.Broker.Server.Web.Browser;

[Trait("Category", "Process")]
[Collection(nameof(BrowserFixture))]
public sealed class SchemaTaskTests(BrowserFixture browser)
{
    [SkippableFact]
    public async Task Without_a_registry_the_page_explains_how_to_turn_it_on()
    {
        await using var visit = await browser.OpenAsync("#/schemas");
        await visit.SeesAsync("The schema registry is off");
        await visit.SeesAsync("actorbroker serve --schema-registry 8081");
        Assert.Empty(visit.Errors);
    }

    [SkippableFact]
    public async Task A_person_finds_a_subject_compares_its_versions_and_reads_a_decoded_record()
    {
        BrowserFixture.Require();
        await using var site = await RegistrySite.StartAsync();
        await site.RegisterAsync("orders-value", RegistrySite.Order);
        await site.RegisterAsync("orders-value", RegistrySite.OrderWithNote);
        await site.RegisterInvoiceAsync("invoices-value");
        for (var number = 0; number < 50; number++) await site.RegisterAsync($"a-{number}", "\"int\"");
        await site.Cli.RunAsync("topics create orders --partitions 1");
        await site.Cli.RunAsync("produce orders --value-subject orders-value", """{"id":4711,"note":"fragile"}""");
        await site.Cli.RunAsync("produce orders --input-format json", """{"valueBase64":"AAAAAGMC"}""");
        await using var metrics = new GroupMetrics(site.Broker, NullLoggerFactory.Instance);
        await using var server = WebServer.Start(site.Broker, metrics, new HostAndPort("127.0.0.1", 0), NullLoggerFactory.Instance);
        var url = (await server.UrlAsync())!.TrimEnd('/');
        await using var visit = await browser.OpenAsync("#/schemas");

        await visit.Page.GotoAsync($"{url}/#/schemas");
        await visit.SeesAsync("1–50 of 53");
        await visit.ClickAsync("Next");
        await visit.ClickAsync("invoices-value");
        await visit.ClickAsync("money, version 1");
        await visit.SeesAsync("int32 cents = 1;");

        await visit.Page.GotoAsync($"{url}/#/schemas");
        await visit.Main.Locator("[type=search]").FillAsync("ORDERS");
        await visit.ClickAsync("orders-value");
        await visit.SeesAsync("BACKWARD");
        await visit.ClickAsync("Compare");
        await Expect(visit.Main.Locator("ins", new() { HasTextString = "note" })).ToBeVisibleAsync();
        await visit.ScreenshotAsync("schema diff");

        await visit.Page.GotoAsync($"{url}/#/records/orders?text=4711");
        await visit.SeesAsync("""{"id":4711,"note":"fragile"}""");
        await visit.Page.GotoAsync($"{url}/#/record/orders/0/0");
        await visit.SeesAsync("\"note\": \"fragile\"");
        await visit.Page.GotoAsync($"{url}/#/record/orders/0/1");
        await visit.SeesAsync("The value was not decoded with schema 99. The registry has no such schema.");
        Assert.Empty(visit.Errors);
    }
}
