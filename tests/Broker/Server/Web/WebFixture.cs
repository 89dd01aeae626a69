using ActorBroker.Client.Connections;
using ActorBroker.Server.Web;
using ActorBroker.Server.Web.Metrics;
using ActorBroker.Tests.Broker.Server.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Broker.Server.Web;

/// <summary>A broker in memory with its web server, for all tests of a class.</summary>
public sealed class WebFixture : IAsyncLifetime
{
    private WebServer _server = null!;

    internal GroupMetrics Groups { get; private set; } = null!;

    public EmbeddedBroker Broker { get; private set; } = null!;

    public HttpClient Http { get; private set; } = null!;

    internal KafkaClient Client { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        Broker = await EmbeddedBroker.StartAsync();
        Groups = new GroupMetrics(Broker, NullLoggerFactory.Instance);
        _server = WebServer.Start(Broker, Groups, new HostAndPort("127.0.0.1", 0), NullLoggerFactory.Instance);
        Client = new(InProcessConnector.OptionsFor(Broker.Gateway, new()));
        Http = new() { BaseAddress = new((await _server.UrlAsync())!) };
    }

    /// <summary>Runs a command, which must succeed.</summary>
    internal async Task RunAsync(string input, params string[] args)
    {
        var (exit, io) = await TestIo.RunAsync(input, [.. args, "--bootstrap-server", Broker.BootstrapServers]);
        Assert.True(exit == 0, io.Error);
    }

    public async Task DisposeAsync()
    {
        Http.Dispose();
        await Client.DisposeAsync();
        await _server.DisposeAsync();
        await Groups.DisposeAsync();
        await Broker.DisposeAsync();
    }
}
