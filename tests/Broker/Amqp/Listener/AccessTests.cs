using System.Security.Cryptography.X509Certificates;
using ActorBroker.Amqp;
using ActorBroker.Amqp.Connections;
using ActorBroker.Amqp.Wire;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Security;
using ActorBroker.Tests.Broker.Hosting;
using RabbitMQ.Client;
using static ActorBroker.Amqp.Wire.Method;
using static ActorBroker.Tests.Broker.Amqp.Listener.RawAmqp;

namespace ActorBroker.Tests.Broker.Amqp.Listener;

public sealed class AccessTests
{
    [Theory]
    [InlineData(200)]
    [InlineData(403, "sasl.users.alice=secret")]
    [InlineData(403, "listeners=SASL_PLAINTEXT://127.0.0.1:0")]
    [InlineData(200, "sasl.users.alice=secret", "unauthenticated.listeners=AMQP")]
    [InlineData(530, "amqp.virtual.hosts=shop")]
    public async Task A_guest_is_welcome_only_at_an_open_broker(int code, params string[] configs)
    {
        await using var broker = await StartAsync(configs);
        Assert.Equal(code, await LogInAsync(broker, Login()));
        Assert.Equal(403, await LogInAsync(broker, Login("admin", "guest")));
    }

    [Theory]
    [InlineData("guest", false)]
    [InlineData("none", true)]
    public async Task A_loopback_user_connects_only_from_the_same_machine(string users, bool isRemoteAllowed)
    {
        await using var broker = await (users == "guest" ? StartAsync() : StartAsync($"amqp.loopback.users={users}"));
        var logins = new AmqpLogins(broker.Host.Modules.Queues.Parts, "AMQP");
        foreach (var (host, isAllowed) in new[] { ("/127.0.0.1", true), ("/0:0:0:0:0:0:0:1", true), ("/192.0.2.1", isRemoteAllowed) })
        {
            var error = await Record.ExceptionAsync(() => logins.CheckAsync(Login(), null, new(1, "", host, "AMQP", "")));
            Assert.Equal((host, isAllowed ? null : typeof(LoginException)), (host, error?.GetType()));
        }
    }

    [Fact]
    public async Task A_virtual_host_needs_some_permission_in_it()
    {
        await using var broker = await StartAsync("sasl.users.alice=secret", "authorizer.class.name=acls", "super.users=User:ANONYMOUS");
        using var admin = await BrokerClient.ConnectAsync(broker);
        var write = AclOf("Write:q");
        var shop = write with { ResourceName = "shop--", PatternType = AclPatternType.Prefixed };
        var all = write with { ResourceName = "*" };
        (string Hosts, Acl[] Acls)[] cases =
        [
            ("", [write with { Principal = "User:bob" }]), ("shop", [write]), ("shop", [shop]), ("/", [write with { ResourceName = "q" }]),
            ("/ shop other", [all]), ("/ shop", [shop with { ResourceName = "sh" }]),
            ("/ other", [all, shop with { Operation = AclOperation.All, PermissionType = AclPermission.Deny }]),
        ];
        foreach (var (index, (hosts, acls)) in cases.Index())
        {
            await admin.AskAsync(new DeleteAclsRequest([AclFilter.All]));
            await admin.AskAsync(new CreateAclsRequest(acls));
            foreach (var host in new[] { "/", "shop", "other" })
            {
                using var client = await ConnectAsync(broker, Opening(Login("alice", "secret"), host));
                Assert.Equal((index, host, hosts.Split(' ').Contains(host) ? 200 : 530), (index, host, await client.OutcomeAsync()));
            }
        }
    }

    [Fact]
    public async Task Each_mechanism_checks_its_proof()
    {
        await using var broker = await StartAsync("sasl.users.alice=secret");
        foreach (var (code, password) in new[] { (200, "secret"), (403, "wrong") })
        {
            var table = FieldTable.Of(("LOGIN", "alice"), ("PASSWORD", password));
            Assert.Equal(code, await LogInAsync(broker, Login("alice", password)));
            Assert.Equal(code, await LogInAsync(broker, new(default, "AMQPLAIN", table.Bytes.ToArray(), "")));
        }

        Assert.Equal(503, await LogInAsync(broker, new(default, "EXTERNAL", [.. "alice"u8], "")));
    }

    [Fact]
    public async Task A_certificate_names_the_user()
    {
        using var certificates = new Certificates();
        await using var broker = await StartAsync(
            "listeners=PLAINTEXT://127.0.0.1:0,AMQPS://127.0.0.1:0", $"ssl.keystore.location={certificates.Issue("broker.pem")}",
            $"ssl.truststore.location={certificates.Issuer}", "ssl.client.auth=required");
        using var chain = new X509Chain { ChainPolicy = certificates.Trust };
        var factory = new ConnectionFactory { Uri = broker.AmqpUri(), AuthMechanisms = [new ExternalMechanismFactory()] };
        factory.Ssl.CertificateValidationCallback = (_, certificate, _, _) => chain.Build((X509Certificate2)certificate!);
        await Assert.ThrowsAnyAsync<IOException>(() => factory.CreateConnectionAsync());

        factory.Ssl.CertPath = certificates.Issue("alice.p12", "CN=alice");
        await using var connection = await factory.CreateConnectionAsync();
        await using var channel = await connection.CreateChannelAsync();
        await channel.QueueDeclareAsync("q");
        Assert.Equal("CN=alice", broker.Host.Metadata.Current.Queue("q")!.User);
    }

    [Fact]
    public async Task Each_method_needs_exactly_its_permissions_and_a_consumer_must_keep_them()
    {
        await using var broker = await StartAsync("sasl.users.alice=secret", "authorizer.class.name=acls", "super.users=User:ANONYMOUS");
        using var admin = await BrokerClient.ConnectAsync(broker);
        await admin.AskAsync(
            new CreateExchangeRequest(new() { Name = "shop--t" }, ActorBroker.Protocol.Exchanges.ExchangeType.Fanout, null, []));
        await admin.AskAsync(new CreateAclsRequest([AclOf("Describe:other")]));
        using var client = await OpenAsync(broker, Opening(Login("alice", "secret"), host: "shop"));
        (string Permissions, byte[] Bytes)[] all =
        [
            ("Create:q", Encode(new QueueDeclare("q"))), ("Describe:q", Encode(new QueueDeclare("q"))),
            ("Create:e", Encode(new ExchangeDeclare("e", "fanout"))), ("Describe:e", Encode(new ExchangeDeclare("e", "", Passive: true))),
            ("Create:a Read:a Write:e", Encode(new ExchangeDeclare("a", "direct", Arguments: FieldTable.Of(("alternate-exchange", "e"))))),
            ("Create:b Read:b Write:e", DeadLetters("b", "e", null)), ("Create:c Read:c Write:q", DeadLetters("c", "", "q")),
            ("Create:d Read:d Write:amq.default", DeadLetters("d", "", null)),
            ("Read:e Write:q", Encode(new QueueBind("q", "e", ""))), ("Read:e Write:q", Encode(new QueueUnbind("q", "e", ""))),
            ("Read:e Write:a", Encode(new ExchangeBind("a", "e", ""))),
            ("Read:t AlterConfigs:t Write:q", Encode(new QueueBind("q", "t", ""))),
            ("Write:e", Message(new("e", ""))),
            ("Write:q Write:b", Message(new("", "q"), properties: Headers(("BCC", new object[] { "b" })))),
            ("Delete:b", Encode(new QueueDelete("b"))), ("Delete:a", Encode(new ExchangeDelete("a"))),
            ("Read:q Group:q", Encode(new BasicGet("q"))), ("Read:q Group:q", Encode(new QueuePurge("q"))),
            ("Read:q Group:q", Encode(new BasicConsume("q"))),
        ];
        foreach (var (permissions, bytes) in all)
            foreach (var missing in permissions.Split(' ').Append(""))
            {
                await admin.AskAsync(new DeleteAclsRequest([AclFilter.All]));
                await admin.AskAsync(new CreateAclsRequest([.. permissions.Split(' ').Except([missing]).Select(AclOf)]));
                await client.SendAsync(bytes);
                Assert.Equal((permissions, missing, missing == "" ? 200 : 403), (permissions, missing, await client.OutcomeAsync()));
            }

        await admin.AskAsync(new DeleteAclsRequest([AclFilter.All]));
        Assert.Equal(403, (await client.NextAsync<ChannelClose>()).Code);

        static byte[] DeadLetters(string queue, string exchange, string? key) => Encode(
            new QueueDeclare(queue, Arguments: FieldTable.Of(("x-dead-letter-exchange", exchange), ("x-dead-letter-routing-key", key))));
    }

    private static Acl AclOf(string permission)
    {
        var parts = permission.Split(':');
        var (type, prefix, operation) = parts[0] == "Group"
            ? (AclResourceType.Group, "queue-shop--", AclOperation.Read)
            : (AclResourceType.Topic, "shop--", Enum.Parse<AclOperation>(parts[0]));
        return new(type, prefix + parts[1], AclPatternType.Literal, "User:alice", "*", operation, AclPermission.Allow);
    }

    private static async Task<int> LogInAsync(EmbeddedBroker broker, ConnectionStartOk login)
    {
        using var client = await ConnectAsync(broker, Opening(login));
        return await client.OutcomeAsync();
    }
}
