using System.Text.Json;

namespace ActorBroker.Tests.Broker.Server.Web;

/// <summary>The dashboard's live pages, read without a browser.</summary>
public sealed class DashboardQueuesTests(WebFixture web) : IClassFixture<WebFixture>
{
    [Fact]
    public async Task Topics_show_their_waiting_records_and_the_dead_letters_of_groups_and_programs()
    {
        await web.RunAsync("", "topics", "create", "q-later", "--config", "delivery.delay.ms=3600000");
        await web.RunAsync("", "topics", "create", "q-of-group", "--config", "errors.deadletterqueue.group.enable=true");
        await web.RunAsync("1\n2\n3\n", "produce", "q-later");
        await web.RunAsync("1\n2\n", "produce", "q-of-group");
        await web.RunAsync("__dlq.errors.topic:orders\t1\n", "produce", "q-of-program", "--property", "parse.headers=true");
        (string, long?, long?)[] expected = [("q-later", 3, 0), ("q-of-group", 0, 2), ("q-of-program", 0, 1)];

        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(90));
        using var events = new StreamReader(
            await web.Http.GetStreamAsync("/api/dashboard/live/topics?filter=q-&sort=name", timeout.Token));
        while (!RowsOf(await events.ReadLineAsync(timeout.Token)).SequenceEqual(expected))
        {
            // The page is sent again after each reading of the cluster.
        }
    }

    private static List<(string, long?, long?)> RowsOf(string? line)
    {
        Assert.NotNull(line);
        if (!line.StartsWith("data:", StringComparison.Ordinal)) return [];
        using var page = JsonDocument.Parse(line["data:".Length..]);
        return page.RootElement.GetProperty("data") is not { ValueKind: JsonValueKind.Object } data ? [] :
        [
            .. data.GetProperty("rows").EnumerateArray().Select(row => (
                row.GetProperty("name").GetString()!, row.GetProperty("waiting").Deserialize<long?>(),
                row.GetProperty("deadLetters").Deserialize<long?>())),
        ];
    }
}
