using System.Security.Cryptography.X509Certificates;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Hosting.Options;
using ActorBroker.Messages;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using Akka.Actor;

namespace ActorBroker.Tests.Actors.Gateway;

/// <summary>Two brokers with ACLs. Peers have only certificates, which could not log in at the listener between brokers.</summary>
[Trait("Category", "Process")]
public sealed class GatewayClusterTests : IAsyncLifetime, IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("gateway").FullName;
    private readonly Certificates _certificates = new();
    private readonly int[] _voters = [Ports.Free(), Ports.Free()], _gateways = [Ports.Free(), Ports.Free()];
    private readonly int[] _others = [Ports.Free(), Ports.Free()];
    private EmbeddedBroker[] _brokers = [];

    public async Task InitializeAsync() =>
        _brokers = await Task.WhenAll(Enumerable.Range(0, 2).Select(id => EmbeddedBroker.StartAsync(OptionsLoader.Load(Write(id)))));

    public Task DisposeAsync() => Task.WhenAll(_brokers.Select(broker => broker.DisposeAsync().AsTask()));

    public void Dispose()
    {
        _certificates.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Any_broker_takes_any_request_with_the_permissions_of_the_peer_and_never_with_its_own()
    {
        await using (var admin = ClientOf("broker", _brokers[0].BootstrapServers))
        {
            var created = await AskAsync(admin, new CreateAclsRequest(
            [
                Allow("alice", AclResourceType.Topic, "*", AclOperation.All), Allow("alice", AclResourceType.Group, "*", AclOperation.All),
                Allow("bob", AclResourceType.Topic, "*", AclOperation.Describe),
                Allow("bob", AclResourceType.Topic, "own", AclOperation.Write),
                Allow("bob", AclResourceType.Topic, "*", AclOperation.All) with { Host = "10.0.0.1" },
                Allow("carol", AclResourceType.Cluster, "kafka-cluster", AclOperation.ClusterAction),
            ]));
            await UntilAsync(async () => (await AskAsync(admin, new MetadataRequest())).Brokers.Length == 2);
            Assert.All(created.Results, result => Assert.Equal(ErrorCode.None, result.ErrorCode));
        }
        using StockPeer alice = PeerOf("alice"), bob = PeerOf("bob");
        await alice.AskAsync<TopicCreated>(new CreateTopic("t", 2, 1));
        Assert.Equal([0, 1], (await alice.AskAsync<TopicDescribed>(new DescribeTopic("t"))).Partitions.Select(p => p.Leader).Order());
        var producer = (await alice.AskAsync<ProducerInitialized>(new InitProducer())).ProducerId;
        foreach (var partition in new[] { 0, 1 })
        {
            var produce = new Produce("t", null, "v") { Partition = partition };
            Assert.Equal(0, (await alice.AskAsync<Produced>(produce)).Offset);
            Assert.Equal(1, (await alice.AskAsync<Produced>(produce with { Sequence = new(producer, 0) })).Offset);
            Assert.Equal(2, (await alice.AskAsync<Fetched>(new Fetch("t", partition, 0))).Records.Count);
            await bob.RefusedAsync(produce, GatewayError.TopicAuthorizationFailed);
            await bob.RefusedAsync(produce with { Sequence = new(producer, 1) }, GatewayError.TopicAuthorizationFailed);
            await bob.RefusedAsync(new Fetch("t", partition, 0), GatewayError.TopicAuthorizationFailed);
        }
        await bob.RefusedAsync(new CreateTopic("other"), GatewayError.TopicAuthorizationFailed);

        // The hashes of neighbouring names choose different coordinators.
        SubscribeRequest[] groups =
        [
            new Subscribe("t", "g0") { StartAt = StartAt.Earliest }, new Subscribe("t", "g1") { StartAt = StartAt.Earliest },
            new SubscribeShared("t", "s0"), new SubscribeShared("t", "s1"),
        ];
        var subscribers = new List<Akka.TestKit.TestProbe>();
        foreach (var request in groups)
        {
            var (subscriber, id) = alice.Subscribe(request);
            subscribers.Add(subscriber);
            for (var i = 0; i < 4; i++) await alice.AskAsync<Confirmed>(subscriber.ExpectMsg<Messages.Delivery>().Confirm());
            await alice.AskAsync<Committed>(new Commit(id));
            bob.Gateway.Tell(request, bob.TestActor);
            Assert.Equal(
                GatewayError.GroupAuthorizationFailed, Assert.IsType<GatewayException>(bob.ExpectMsg<Status.Failure>().Cause).Error);
        }

        // Subscriptions that wait for records end when their user loses a permission.
        await using (var admin = ClientOf("broker", _brokers[0].BootstrapServers))
            await AskAsync(admin, new CreateAclsRequest(
                [Allow("alice", AclResourceType.Topic, "t", AclOperation.Read) with { PermissionType = AclPermission.Deny }]));
        Assert.All(subscribers, each => Assert.Equal(GatewayError.TopicAuthorizationFailed, each.ExpectMsg<SubscriptionEnded>().Error));

        // Only a user that could give itself any permission acts for another one, and only at the listener between brokers.
        foreach (var (user, address) in new[] { ("carol", _brokers[1].BootstrapServers), ("broker", $"127.0.0.1:{_others[1]}") })
        {
            await using var client = ClientOf(user, address);
            Assert.Equal(
                ErrorCode.ClusterAuthorizationFailed, (await AskAsync(client, new ActForUserRequest("alice", "127.0.0.1"))).ErrorCode);
        }
    }

    private static Acl Allow(string user, AclResourceType type, string name, AclOperation operation) =>
        new(type, name, AclPatternType.Literal, $"User:{user}", "*", operation, AclPermission.Allow);

    private static async Task<TResponse> AskAsync<TRequest, TResponse>(KafkaClient client, IRequest<TRequest, TResponse> request)
        where TRequest : IRequest<TRequest, TResponse>
        where TResponse : IWireValue<TResponse> =>
        await (await client.AnyAsync(CancellationToken.None)).SendAsync(request, CancellationToken.None);

    private static KafkaClient ClientOf(string user, string address) => new(new(new ClientSettings
    {
        ["bootstrap.servers"] = address,
        ["security.protocol"] = "SASL_PLAINTEXT",
        ["sasl.username"] = user,
        ["sasl.password"] = "secret",
    }));

    private StockPeer PeerOf(string user) => new(
        _gateways[0], tls: new(X509CertificateLoader.LoadPkcs12FromFile(_certificates.Issue($"{user}.p12", $"CN={user}"), null), true));

    private string Write(int id)
    {
        var file = Path.Combine(_folder, $"{id}.properties");
        File.WriteAllText(file, $"""
            broker.id={id}
            listeners=SASL_PLAINTEXT://127.0.0.1:0,OTHER://127.0.0.1:{_others[id]},AKKA_SSL://127.0.0.1:{_gateways[id]}
            listener.security.protocol.map=OTHER:SASL_PLAINTEXT
            log.dir={Path.Combine(_folder, $"data-{id}")}
            controller.quorum.voters=0@127.0.0.1:{_voters[0]},1@127.0.0.1:{_voters[1]}
            ssl.keystore.location={_certificates.Issue($"broker-{id}.pem")}
            ssl.truststore.location={_certificates.Issuer}
            ssl.client.auth=required
            ssl.principal.mapping.rules=RULE:^CN=([^,]+).*$/$1/
            sasl.users.broker=secret
            sasl.users.carol=secret
            sasl.inter.broker.username=broker
            authorizer.class.name=acls
            super.users=User:broker
            offsets.topic.replication.factor=2
            share.coordinator.state.topic.replication.factor=2
            broker.session.timeout.ms=60000
            {string.Join('\n', GatewayFixture.QuickGroups.Select(config => $"{config.Key}={config.Value}"))}
            """);
        return file;
    }
}
