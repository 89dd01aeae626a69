using System.Net;
using System.Net.Http.Headers;
using System.Text;
using ActorBroker.Client.Connections;
using ActorBroker.Hosting.Options;
using ActorBroker.Server.Web;
using ActorBroker.Server.Web.Metrics;
using ActorBroker.Tests.Broker.Server.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Broker.Server.Web;

/// <summary>Users of HTTP in a cluster of two brokers with ACLs.</summary>
public sealed class WebClusterTests : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("web").FullName;
    private readonly int[] _ports = [Ports.Free(), Ports.Free()];
    private EmbeddedBroker[] _brokers = [];

    public async Task InitializeAsync() =>
        _brokers = await Task.WhenAll(Enumerable.Range(0, 2).Select(id => EmbeddedBroker.StartAsync(OptionsLoader.Load(Write(id)))))
            .WaitAsync(TimeSpan.FromSeconds(90));

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_brokers.Select(broker => broker.DisposeAsync().AsTask()));
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_user_has_the_same_permissions_at_all_brokers()
    {
        await RunAsync("users set alice --password secret");
        await RunAsync("topics create orders --replica-assignment 0,1");
        await RunAsync("topics create secrets --replica-assignment 0,1");
        await RunAsync("acls add --allow-principal User:alice --operation Read --operation Write --topic orders");
        // Broker 0 has answered when it had the changes itself. The other broker may get them later.
        await _brokers[1].Host.Metadata.WhenAtLeastAsync(_brokers[0].Host.Metadata.Current.Version).WaitAsync(TimeSpan.FromSeconds(90));
        await using var groups = new GroupMetrics(_brokers[0], NullLoggerFactory.Instance);
        await using var server = WebServer.Start(_brokers[0], groups, new HostAndPort("127.0.0.1", 0), NullLoggerFactory.Instance);
        using var http = new HttpClient { BaseAddress = new((await server.UrlAsync())!) };
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue(
            "Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes("alice:secret")));
        foreach (var partition in new[] { 0, 1 })
        {
            Assert.Equal(HttpStatusCode.OK, (await http.PostAsync(
                $"/api/topics/orders/records?partition={partition}", new StringContent($"of {partition}"))).StatusCode);
            var page = await http.GetStringAsync($"/api/topics/orders/records?partition={partition}&waitMs=60000");
            Assert.Contains($"of {partition}", page, StringComparison.Ordinal);
            Assert.Equal(HttpStatusCode.Forbidden, (await http.GetAsync($"/api/topics/secrets/records?partition={partition}")).StatusCode);
        }
    }

    private string Write(int id)
    {
        var file = Path.Combine(_folder, $"{id}.properties");
        File.WriteAllText(file, $"""
            broker.id={id}
            listeners=SASL_PLAINTEXT://127.0.0.1:0
            listener.security.protocol.map=HTTP:SASL_PLAINTEXT
            log.dir={Path.Combine(_folder, $"data-{id}")}
            controller.quorum.voters=0@127.0.0.1:{_ports[0]},1@127.0.0.1:{_ports[1]}
            sasl.users.admin=secret
            sasl.users.broker=between
            sasl.inter.broker.username=broker
            authorizer.class.name=acls
            super.users=User:admin;User:broker
            akka.actor.provider=cluster
            akka.remote.dot-netty.tcp.hostname="127.0.0.1"
            akka.remote.dot-netty.tcp.port={_ports[id]}
            broker.session.timeout.ms=60000
            akka.cluster.gossip-interval=100ms
            akka.cluster.leader-actions-interval=100ms
            """);
        return file;
    }

    private async Task RunAsync(string line)
    {
        var file = Path.Combine(_folder, "admin.properties");
        await File.WriteAllTextAsync(file, "security.protocol=SASL_PLAINTEXT\nsasl.username=admin\nsasl.password=secret");
        var (exit, io) = await TestIo.RunAsync(
            "", [.. TestIo.Split(line), "--bootstrap-server", _brokers[0].BootstrapServers, "--command-config", file]);
        Assert.True(exit == 0, $"{line}: {io.Error}");
    }
}
