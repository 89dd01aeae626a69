using ActorBroker.Configuration;
using ActorBroker.Hosting;
using ActorBroker.Hosting.Options;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Remote.Transport.DotNetty;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Broker.Hosting;

public sealed class ClusterTlsTests : IDisposable
{
    private readonly Certificates _certificates = new();

    public void Dispose() => _certificates.Dispose();

    [Fact]
    public async Task New_connections_between_brokers_use_a_changed_certificate()
    {
        var file = _certificates.Issue("broker.pem", "CN=first");
        var tls = ActorSystemSetup.Empty.WithClusterTls(OptionsOf(file), NullLogger.Instance).Get<DotNettySslSetup>().Value;
        Assert.Equal("CN=first", tls.Certificate.Subject);
        _certificates.Issue("broker.pem", "CN=second");
        await UntilAsync(() => tls.Certificate.Subject == "CN=second"); // What Akka.Remote asks for each connection.
    }

    [Fact]
    public async Task Brokers_connect_with_certificates_of_an_intermediate_issuer()
    {
        var one = Start("one.pem");
        var two = Start("two.pem");
        var actor = two.ActorOf(Props.Empty, "actor");
        var address = ((ExtendedActorSystem)two).Provider.DefaultAddress;
        var found = await one.ActorSelection($"{address}/user/actor").ResolveOne(TimeSpan.FromSeconds(60));
        Assert.Equal(actor.Path.Uid, found.Path.Uid);
        await Task.WhenAll(one.Terminate(), two.Terminate());
    }

    [Fact]
    public void Without_a_truststore_a_broker_with_TLS_to_other_brokers_does_not_start()
    {
        var options = OptionsLoader.Load(
            null, [new("ssl.keystore.location", _certificates.Issue("broker.pem")), new("akka.remote.dot-netty.tcp.enable-ssl", "true")]);
        var refused = Assert.Throws<BrokerConfigException>(() => ActorSystemSetup.Empty.WithClusterTls(options, NullLogger.Instance));
        Assert.Contains("ssl.truststore.location", refused.Message);
    }

    private ActorSystem Start(string file)
    {
        var options = OptionsOf(_certificates.Issue(file, hasIntermediate: true));
        return ActorSystem.Create("broker", ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(ConfigurationFactory.ParseString("""
            akka {
              stdout-loglevel = OFF
              loglevel = OFF
              actor.provider = remote
              remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0, enable-ssl = true }
            }
            """))).WithClusterTls(options, NullLogger.Instance));
    }

    private BrokerOptions OptionsOf(string certificate) => OptionsLoader.Load(null,
    [
        new("ssl.keystore.location", certificate), new("ssl.truststore.location", _certificates.Issuer),
        new("akka.remote.dot-netty.tcp.enable-ssl", "true"),
    ]);
}
