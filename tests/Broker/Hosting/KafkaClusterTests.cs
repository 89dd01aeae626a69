using ActorBroker.Configuration;
using ActorBroker.Core.Configs;
using ActorBroker.Hosting.Options;
using ActorBroker.Tests.Broker.Server.Support;

namespace ActorBroker.Tests.Broker.Hosting;

/// <summary>The keys and variables by which Kafka's brokers form a cluster.</summary>
public sealed class KafkaClusterTests
{
    private const string Tcp = "akka.remote.dot-netty.tcp";
    private const string Three = "controller.quorum.voters=1@a:9093,2@b:9093,3@c:9093 controller.listener.names=CONTROLLER";
    private const string Voter = $"{Three} node.id=2 process.roles=broker,controller listeners=PLAINTEXT://:9092,CONTROLLER://:9093";
    private const string Map = "listener.security.protocol.map";

    [Theory]
    [InlineData(Voter, "b:9093 on 0.0.0.0:9093", "b:9092")]
    [InlineData($"{Voter} listeners=PLAINTEXT://h:9092,CONTROLLER://10.0.0.2:19093", "b:9093 on 10.0.0.2:19093", null)]
    [InlineData($"{Voter} advertised.listeners=PLAINTEXT://:29092,CONTROLLER://b:9093", "b:9093 on 0.0.0.0:9093", "b:29092")]
    [InlineData(
        "broker.id=1 controller.quorum.voters=0@127.0.0.1:1,1@127.0.0.1:2 listeners=PLAINTEXT://:9", "127.0.0.1:2 on 127.0.0.1:2", null)]
    [InlineData(
        $"{Three} node.id=4 process.roles=broker listeners=PLAINTEXT://:9 advertised.listeners=PLAINTEXT://d:9", "d:0 on 0.0.0.0:0", "d:9")]
    [InlineData($"{Three} node.id=4 listeners=PLAINTEXT://d:9092,CONTROLLER://d:9093", "d:9093 on d:9093", null)]
    [InlineData(
        "process.roles=broker,controller controller.quorum.bootstrap.servers=localhost:9093 controller.listener.names=CONTROLLER "
        + "listeners=PLAINTEXT://:9092,CONTROLLER://:9093", "localhost:9093 on localhost:9093", null)]
    public void Voters_switch_the_cluster_on_and_give_each_broker_its_address(string lines, string address, string? advertised)
    {
        var options = Load(lines);
        Assert.True(options.Cluster.IsClustered);
        Assert.NotEmpty(options.Cluster.Voters);
        var tcp = options.Config.GetConfig(Tcp)!;
        Assert.Equal(
            address, $"{tcp.GetString("hostname")}:{tcp.GetInt("port")} on {tcp.GetString("bind-hostname")}:{tcp.GetInt("bind-port")}");
        Assert.Equal(advertised, Assert.Single(options.Listeners).Advertised is var (host, port) ? $"{host}:{port}" : null);
        var shipped = OptionsLoader.Load(Repository.PathOf("hocon", "cluster.conf"));
        Assert.Equal(shipped.Cluster.SessionTimeout, options.Cluster.SessionTimeout);
    }

    [Theory]
    [InlineData("controller.quorum.bootstrap.servers=a:9093,b:9093")]
    [InlineData("akka.cluster.seed-nodes=[\"akka.tcp://actorbroker@a:9093\",\"akka.tcp://actorbroker@b:9093\"]")]
    public void The_first_of_several_servers_starts_no_cluster_and_says_so(string line)
    {
        var options = Load($"{line} controller.listener.names=CONTROLLER listeners=PLAINTEXT://a:9092,CONTROLLER://a:9093");
        Assert.Equal((true, 0, 2), (options.Cluster.IsClustered, options.Cluster.Voters.Length, options.Cluster.BootstrapServers.Length));
        Assert.Contains("can only join an existing cluster", Assert.Single(options.Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("process.roles=broker", "requires controller.quorum.voters")]
    [InlineData($"{Voter} process.roles=broker", "its roles must be broker,controller")]
    [InlineData($"{Voter} process.roles=controller", "only listeners in controller.listener.names")]
    [InlineData("process.roles=controller controller.listener.names=C listeners=C://:9093", "requires controller.quorum.voters")]
    [InlineData($"{Voter} akka.actor.provider=local", "requires a cluster, which conflicts")]
    [InlineData("controller.quorum.voters=a:9093", "is not in the form ID@HOST:PORT")]
    [InlineData("node.id=1 broker.id=2", "conflicting values for the same setting")]
    [InlineData($"{Voter} akka.cluster.min-nr-of-members=3", "must be 1")]
    [InlineData("cluster.id=a/b", "random-uuid")]
    [InlineData($"{Voter} {Map}=CONTROLLER:SASL_PLAINTEXT", "its port would be unprotected")]
    [InlineData($"{Voter} {Map}=CONTROLLER:SASL_PLAINTEXT akka.actor.provider=cluster", "its port would be unprotected")]
    [InlineData($"{Voter} {Map}=CONTROLLER:SSL {Tcp}.enable-ssl=off", "requires TLS")]
    [InlineData($"{Voter} {Map}=CONTROLLER:TLS", "unsupported protocol TLS")]
    [InlineData($"{Voter} {Map}=PLAINTEXT:SASL_PLAINTEXT sasl.users.b=x sasl.inter.broker.username=b", "other machines can use CLUSTER")]
    public void No_key_that_changes_the_cluster_is_ignored(string lines, string reason) =>
        Assert.Contains(reason, Assert.Throws<BrokerConfigException>(() => Load(lines)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("SSL")]
    [InlineData("SASL_SSL")]
    public void A_controller_listener_with_TLS_has_its_own_certificates(string protocol)
    {
        var options = Load(
            $"{Voter} {Map}=CONTROLLER:{protocol} ssl.keystore.location=all listener.name.controller.ssl.keystore.location=own");
        Assert.True(options.Config.GetBoolean($"{Tcp}.enable-ssl"));
        Assert.Equal("own", options.Settings.OfListener("CLUSTER")["ssl.keystore.location"]);
    }

    [Theory]
    [InlineData("CONTROLLER:SASL_PLAINTEXT", "", "127.0.0.1")]
    [InlineData("PLAINTEXT:SASL_PLAINTEXT", "", "127.0.0.1")]
    [InlineData("PLAINTEXT:SASL_PLAINTEXT", "CONTROLLER", "0.0.0.0")]
    public void The_only_voter_keeps_a_port_from_other_machines_that_would_avoid_a_login(string map, string open, string bound)
    {
        var options = Load($"{Voter} controller.quorum.voters=2@b:9093 {Map}={map} unauthenticated.listeners={open}");
        Assert.Equal(bound, options.Config.GetString($"{Tcp}.bind-hostname"));
    }

    [Fact]
    public void Variables_of_the_images_of_Apache_and_Confluent_override_the_file()
    {
        var options = OptionsLoader.Load(Repository.PathOf("hocon", "standalone.conf"), [new("num.partitions", "5")], Pairs(
            "KAFKA_NODE_ID=7 CLUSTER_ID=abc KAFKA_NUM_PARTITIONS=4 KAFKA_ADVERTISED_LISTENERS=IN://kafka:29092,OUT_HOST://localhost:9092 "
            + "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=IN:PLAINTEXT,OUT_HOST:PLAINTEXT KAFKA_JMX_PORT=9101 KAFKA_SASL_PASSWORD=secret HOME=/ "
            + "KAFKA_LISTENER_NAME_OUT__HOST_SCRAM___SHA___256_SASL_JAAS_CONFIG=x KAFKA_SSL_KEYSTORE_FILENAME=k.p12"));
        Assert.Equal((7, 5, "abc"), (options.Id.Value, BrokerConfigs.NumPartitions.Of(options.Settings), options.Settings["cluster.id"]));
        Assert.Equal(
            [new("IN", "0.0.0.0", 29092, ("kafka", 29092)), new ListenerOptions("OUT_HOST", "0.0.0.0", 9092, ("localhost", 9092))],
            options.Listeners.AsEnumerable());
        Assert.Equal("x", options.Settings["listener.name.out_host.scram-sha-256.sasl.jaas.config"]);
        Assert.Equal(Path.Combine("/etc/kafka/secrets", "k.p12"), options.Settings["ssl.keystore.location"]);
        Assert.EndsWith(
            "not broker settings: KAFKA_JMX_PORT, KAFKA_SASL_PASSWORD.", Assert.Single(options.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Variables_of_the_image_of_Bitnami_form_a_cluster_with_users()
    {
        var options = OptionsLoader.Load(variables: Pairs(
            "KAFKA_CFG_NODE_ID=1 KAFKA_CFG_PROCESS_ROLES=controller,broker KAFKA_INITIAL_CONTROLLERS=0@k0:9093:AAA,1@k1:9093:BBB "
            + "KAFKA_KRAFT_CLUSTER_ID=abc KAFKA_CFG_LISTENERS=PLAINTEXT://:9092,CONTROLLER://:9093 "
            + "KAFKA_CFG_CONTROLLER_LISTENER_NAMES=CONTROLLER "
            + "KAFKA_CFG_ADVERTISED_LISTENERS=PLAINTEXT://:9092 KAFKA_CLIENT_USERS=Ann,bob KAFKA_CLIENT_PASSWORDS=a,b"));
        Assert.Equal("0@k0:9093,1@k1:9093", string.Join(',', options.Cluster.Voters));
        Assert.Equal(("k1", 9092), Assert.Single(options.Listeners).Advertised);
        Assert.Equal(("a", "abc"), (options.Settings["sasl.users.Ann"], options.Settings["cluster.id"]));
    }

    [Fact]
    public void Variables_neither_open_the_listeners_of_a_file_nor_drop_a_demand_for_certificates_nor_come_from_Kubernetes()
    {
        using var folder = new TempFolder();
        var file = Path.Combine(folder.Path, "server.properties");
        File.WriteAllText(file, "listeners=PLAINTEXT://127.0.0.1:9092");
        var options = OptionsLoader.Load(file, variables: Pairs(
            "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://k:9092 KAFKA_TLS_CLIENT_AUTH=required KAFKA_TLS_EXTERNAL_CLIENT_AUTH=requested "
            + "KAFKA_SSL_SERVICE_HOST=10.0.0.1 KAFKA_SSL_PORT=tcp://10.0.0.1:9093 KAFKA_SSL_PORT_9093_TCP_PROTO=tcp"));
        Assert.Equal("127.0.0.1", Assert.Single(options.Listeners).Host);
        Assert.Equal(
            ("required", "requested"), (options.Settings["ssl.client.auth"], options.Settings.OfListener("EXTERNAL")["ssl.client.auth"]));
    }

    [Theory]
    [InlineData("KAFKA_NUM_PARTITIONS=many", "KAFKA_NUM_PARTITIONS: Invalid value 'many'")]
    [InlineData("KAFKA_CFG_SSL_ENGINE_FACTORY_CLASS=x", "configures a TLS option")]
    [InlineData("KAFKA_SSL_KEY_CREDENTIALS=missing", "KAFKA_SSL_KEY_CREDENTIALS: ")]
    [InlineData("KAFKA_CLIENT_USERS=a,b KAFKA_CLIENT_PASSWORDS=x", "one password for each user")]
    public void A_wrong_variable_is_named(string variables, string problem) => Assert.Contains(
        problem, Assert.Throws<BrokerConfigException>(() => OptionsLoader.Load(variables: Pairs(variables)))
            .Message, StringComparison.Ordinal);

    [Fact]
    public async Task A_new_cluster_gets_the_configured_id_and_no_broker_starts_with_another_one()
    {
        using var folder = new TempFolder();
        var lines = $"listeners=PLAINTEXT://127.0.0.1:0 log.dir={Paths.WithSlashes(folder.Path)}";
        await (await EmbeddedBroker.StartAsync(Load($"{lines} cluster.id=first"))).DisposeAsync();
        var refusal = await Assert.ThrowsAsync<BrokerConfigException>(() => EmbeddedBroker.StartAsync(Load($"{lines} cluster.id=second")));
        Assert.Contains("the actual cluster ID is first", refusal.Message, StringComparison.Ordinal);
    }

    private static BrokerOptions Load(string lines) =>
        OptionsLoader.Load(null, Pairs(lines).Select(p => KeyValuePair.Create(p.Key, (string?)p.Value)));

    private static Dictionary<string, string> Pairs(string lines) =>
        TestIo.Split(lines).Select(line => line.Split('=', 2)).GroupBy(pair => pair[0])
            .ToDictionary(same => same.Key, same => same.Last()[1]);
}
