using ActorBroker.Core.Controller;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Tests.Broker.Server.Support;
using ActorBroker.Tests.Broker.Server.Web;

namespace ActorBroker.Tests.Broker.Server.EndToEnd;

/// <summary>The commands and the dashboard, for exchanges and queues that were declared without configs.</summary>
public sealed class DeclaredExchangesTests(WebFixture web) : IClassFixture<WebFixture>
{
    [Fact]
    public async Task A_declared_exchange_is_bound_shown_opened_to_producers_and_deleted()
    {
        await DeclareAsync("events", delays: false);
        await DeclareAsync("later", delays: true);
        await ChangeAsync(new ControllerCommand.DeclareQueue(new("jobs", new(10), "/", "jobs", BrokerId.None, "", "", new(), "")));
        // The temporary queue gives each message up at once, which lets a Kafka consumer see it.
        await ChangeAsync(new ControllerCommand.DeclareQueue(new(
            "brief", new(12), "/", "brief", web.Broker.Host.Metadata.Current.Brokers.Keys.Single(), "", "",
            new(MessageTtlMs: 0, DeadLetterExchange: "", DeadLetterKey: "jobs"), "")));
        await RunAsync("exchanges bind events exchange:later --key #");
        await RunAsync("exchanges bind later queue:jobs --key job");
        await RunAsync("exchanges bind later queue:brief --key note");
        Assert.Contains(
            "none' does not exist", await RunAsync("exchanges bind later queue:none --key a", exit: 1), StringComparison.Ordinal);
        Assert.Matches("events +topic +exchange:later +#", await RunAsync("exchanges list"));
        Assert.Matches(@"brief +/ +temporary +\d+ .*\njobs +/ +durable", await RunAsync("queues list"));
        using (var page = new StreamReader(await web.Http.GetStreamAsync("/api/dashboard/live/exchanges?filter=jobs")))
            Assert.Matches("\"target\":\"queue:jobs\".*\"isDurable\":true", await page.ReadLineAsync());

        await RunAsync("exchanges create events --type fanout", exit: 1);
        await RunAsync("exchanges create events --type topic");
        await RunAsync("produce events --property parse.headers=true", "ab-routing-key:job,ab-deliver-after:1\tfirst\n");
        Assert.Equal(
            "ab-routing-key:job,ab-exchange:events\tfirst",
            await RunAsync("consume jobs --from-beginning --max-messages 1 --property print.headers=true"));
        await RunAsync("produce events --key-separator :", "note:second\n");
        Assert.EndsWith("second", await RunAsync("consume jobs --from-beginning --max-messages 2"), StringComparison.Ordinal);

        await RunAsync("exchanges unbind later queue:jobs --key job");
        await RunAsync("exchanges delete events");
        Assert.DoesNotMatch("events|jobs", await RunAsync("exchanges list"));
        await RunAsync("exchanges delete later");
        Assert.Equal("jobs", await RunAsync("topics list --exclude-internal"));
    }

    private Task DeclareAsync(string name, bool delays) => ChangeAsync(new ControllerCommand.DeclareExchange(
        new(name, "/", name, ExchangeType.Topic, null, IsDurable: true, AutoDelete: false, IsInternal: false, delays, "", ""), new(20)));

    private async Task ChangeAsync(ControllerCommand command) =>
        Assert.Empty(Rejections.Of(await web.Broker.Host.Controller.AskAsync(command, TimeSpan.FromMinutes(1))));

    private async Task<string> RunAsync(string command, string input = "", int exit = 0)
    {
        var (code, io) = await TestIo.RunAsync(input, [.. TestIo.Split(command), "--bootstrap-server", web.Broker.BootstrapServers]);
        Assert.True(code == exit, io.Error);
        return exit == 0 ? io.Out.Trim() : io.Error;
    }
}
