using ActorBroker.Client;
using ActorBroker.Hosting.Options;
using ActorBroker.Tests.Broker.Server.Support;
using Akka.Actor;
using Akka.Streams;
using Akka.Streams.Dsl;

namespace ActorBroker.Tests.Broker.Server.EndToEnd;

/// <summary>Two brokers whose connections are all encrypted and authenticated. ACLs decide what users may do.</summary>
public sealed class SecureClusterTests : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("secure").FullName;
    private readonly Certificates _certificates = new();
    private readonly int[] _ports = [Ports.Free(), Ports.Free()];
    private readonly List<EmbeddedBroker> _brokers = [];

    public async Task InitializeAsync()
    {
        _brokers.AddRange(await Task.WhenAll(
            Enumerable.Range(0, 2).Select(id => EmbeddedBroker.StartAsync(OptionsLoader.Load(Write(id)))))
                .WaitAsync(TimeSpan.FromSeconds(90)));
        await RunAsync(0, "admin", "users set alice --password secret");
        await RunAsync(0, "admin", "acls add --allow-principal User:alice --operation All --topic * --group * --transactional-id *");
        // Broker 0 has answered when it had the changes itself. The other broker may get them later.
        await _brokers[1].Host.Metadata.WhenAtLeastAsync(_brokers[0].Host.Metadata.Current.Version).WaitAsync(TimeSpan.FromSeconds(90));
    }

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_brokers.Select(broker => broker.DisposeAsync().AsTask()));
        _certificates.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_user_of_one_broker_logs_in_at_all_and_records_are_replicated()
    {
        await RunAsync(1, "alice", "topics create t --replication-factor 2 --config min.insync.replicas=2");
        await RunAsync(1, "alice", "produce t --acks all", "a\nb\n");
        // The sessions of the followers have ended once since then.
        await Task.Delay(TimeSpan.FromSeconds(2.5));
        await RunAsync(0, "alice", "produce t --acks all", "c\n");
        Assert.Equal(["a", "b", "c"], (await RunAsync(0, "alice", "consume t --from-beginning --max-messages 3")).Lines.Order());
    }

    [Fact]
    public async Task Groups_and_transactions_work_with_acls()
    {
        foreach (var topic in new[] { "words", "lengths" })
            await RunAsync(1, "alice", $"topics create {topic} --partitions 4 --replication-factor 2 --config min.insync.replicas=2");
        await RunAsync(0, "alice", "produce words --acks all", "a\nbb\nccc\n");
        using var system = ActorSystem.Create("counter", $$"""
            actorbroker.client {
              bootstrap.servers = "kafka://{{_brokers[0].BootstrapServers}}"
              security.protocol = SASL_SSL
              ssl.truststore.location = {{System.Text.Json.JsonSerializer.Serialize(_certificates.Issuer)}}
              sasl.username = alice
              sasl.password = secret
            }
            """);
        await ActorBroker.Client.Topics.CommittableSource<string>(system, "words", "counter")
            .Take(3)
            .Select(word => word.To("lengths", null, $"{word.Record.Value!.Length}"))
            .RunWith(ActorBroker.Client.Topics.TransactionalSink<string>(system, "counter"), system.Materializer())
            .WaitAsync(TimeSpan.FromSeconds(90));
        var lengths = await RunAsync(1, "alice", "consume lengths --from-beginning --isolation-level read_committed --max-messages 3");
        Assert.Equal(["1", "2", "3"], lengths.Lines.Order());
    }

    private string Write(int id)
    {
        var file = Path.Combine(_folder, $"{id}.properties");
        File.WriteAllText(file, $"""
            broker.id={id}
            listeners=SASL_SSL://127.0.0.1:0
            log.dir={Path.Combine(_folder, $"data-{id}")}
            controller.quorum.voters=0@127.0.0.1:{_ports[0]},1@127.0.0.1:{_ports[1]}
            ssl.keystore.location={_certificates.Issue($"broker-{id}.pem")}
            ssl.truststore.location={_certificates.Issuer}
            sasl.users.admin=secret
            sasl.users.broker=between
            sasl.inter.broker.username=broker
            authorizer.class.name=acls
            super.users=User:admin;User:broker
            offsets.topic.replication.factor=2
            transaction.state.log.replication.factor=2
            transaction.state.log.min.isr=2
            connections.max.reauth.ms=1000
            akka.actor.provider=cluster
            akka.remote.dot-netty.tcp.enable-ssl=true
            akka.remote.dot-netty.tcp.hostname="127.0.0.1"
            akka.remote.dot-netty.tcp.port={_ports[id]}
            broker.session.timeout.ms=60000
            akka.cluster.gossip-interval=100ms
            akka.cluster.leader-actions-interval=100ms
            """);
        return file;
    }

    private async Task<TestIo> RunAsync(int broker, string user, string line, string input = "")
    {
        var file = Path.Combine(_folder, $"{Guid.NewGuid()}.properties");
        await File.WriteAllTextAsync(file, $"""
            security.protocol=SASL_SSL
            ssl.truststore.location={_certificates.Issuer}
            sasl.username={user}
            sasl.password=secret
            """);
        var (exit, io) = await TestIo.RunAsync(
            input, [.. TestIo.Split(line), "--bootstrap-server", _brokers[broker].BootstrapServers, "--command-config", file]);
        Assert.True(exit == 0, $"{line}: {io.Error}");
        return io;
    }
}
