using ActorBroker.Configuration;
using ActorBroker.Hosting.Options;

namespace ActorBroker.Tests.Broker.Security;

/// <summary>What the configuration of a broker means for the logins at its ports.</summary>
public sealed class ListenerSettingsTests
{
    private const string Login = "listeners=SASL_PLAINTEXT://:1";
    private const string Tls = "ssl.keystore.location=broker.pem";
    private const string Tcp = "akka.remote.dot-netty.tcp";
    private const string Cluster = "akka.actor.provider=cluster controller.quorum.voters=0@h:1 sasl.users.b=x sasl.inter.broker.username=b";

    [Theory]
    [InlineData("AKKA", $"{Login},AKKA://0.0.0.0:2")]
    [InlineData("PLAINTEXT", $"{Login},PLAINTEXT://broker1:2")]
    [InlineData("SSL", $"{Login},SSL://:2 {Tls} ssl.client.auth=requested")]
    [InlineData("AKKA", $"listeners=SSL://:1,AKKA://:2 {Tls} ssl.client.auth=required")]
    [InlineData("PLAINTEXT", "listeners=PLAINTEXT://:1 listener.security.protocol.map=HTTP:SASL_PLAINTEXT")]
    [InlineData("CLUSTER", $"{Login} {Cluster} {Tcp}.hostname=broker1")]
    [InlineData("CLUSTER", $"{Login} {Cluster} {Tcp}.hostname=localhost {Tcp}.bind-hostname=broker1")]
    [InlineData("CLUSTER", $"{Login} {Cluster} {Tcp}.enable-ssl=true {Tcp}.ssl.certificate.path=a {Tcp}.ssl.suppress-validation=true")]
    public void A_port_by_which_other_machines_avoid_the_login_must_be_meant(string port, string keys)
    {
        var problem = Assert.Single(Assert.Throws<BrokerConfigException>(() => Load(keys)).Problems);
        Assert.Contains($"add {port} to unauthenticated.listeners", problem, StringComparison.Ordinal);
        Assert.Empty(Load($"{keys} unauthenticated.listeners={port.ToLowerInvariant()}").Warnings);
    }

    [Theory]
    [InlineData("AKKA", $"{Login},AKKA://127.0.0.1:2")]
    [InlineData("AKKA", $"{Login},AKKA://[::1]:2")]
    [InlineData("CLUSTER", $"{Login} {Cluster} {Tcp}.hostname=localhost")]
    [InlineData("CLUSTER", $"authorizer.class.name=acls {Cluster} {Tcp}.hostname=broker1")]
    public void The_broker_warns_about_a_port_for_its_own_machine_and_about_one_that_avoids_acls(string port, string keys) =>
        Assert.Contains(port, Assert.Single(Load(keys).Warnings), StringComparison.Ordinal);

    [Theory]
    [InlineData($"listeners=PLAINTEXT://:1,AKKA://:2 {Cluster}")]
    [InlineData($"{Login},SASL_AKKA://:2 {Cluster} {Tcp}.enable-ssl=true")]
    public void A_login_at_all_ports_or_at_none_needs_no_warning(string keys) => Assert.Empty(Load(keys).Warnings);

    [Theory]
    [InlineData("SSL", "ssl.client.auth", true)]
    [InlineData("SASL_SSL", "ssl.client.auth", false)]
    [InlineData("SASL_SSL", "listener.name.sasl_ssl.ssl.client.auth", true)]
    public void A_listener_with_sasl_demands_certificates_only_by_its_own_key(string protocol, string key, bool demands) =>
        Assert.Equal(demands, Load($"listeners={protocol}://:1 {Tls} {key}=required").Listeners[0].Tls!.NeedsClient);

    [Fact]
    public void Common_certificates_do_not_silently_replace_the_trust_store_of_a_listener() => Assert.Throws<BrokerConfigException>(
        () => Load($"listeners=SSL://:1 {Tls} ssl.truststore.certificates=all.pem listener.name.ssl.ssl.truststore.location=few.pem"));

    [Fact]
    public void The_jaas_line_of_a_listener_replaces_the_common_one()
    {
        var listeners = OptionsLoader.Load(null,
        [
            new("listeners", "IN://:1,OUT://:2"), new("listener.security.protocol.map", "IN:SASL_PLAINTEXT,OUT:SASL_PLAINTEXT"),
            new("sasl.enabled.mechanisms", "PLAIN"), new("sasl.jaas.config", "PlainLoginModule required user_broker=a;"),
            new("listener.name.out.plain.sasl.jaas.config", "PlainLoginModule required user_alice=b;"),
        ]).Listeners;
        Assert.Equal(["broker", "alice"], listeners.Select(listener => Assert.Single(listener.Sasl!.Passwords).Key));
    }

    private static BrokerOptions Load(string keys) =>
        OptionsLoader.Load(null, keys.Split(' ').Select(key => key.Split('=')).Select(key => KeyValuePair.Create(key[0], (string?)key[1])));
}
