using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using ActorBroker.Apis;
using ActorBroker.Core.Security;
using ActorBroker.Hosting.Options;
using ActorBroker.Kafka;
using ActorBroker.Protocol.Connections;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Tls;
using ActorBroker.Security;
using ActorBroker.Threads;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Broker.Kafka;

/// <summary>The certificate of a client names its user.</summary>
public sealed class TlsListenerTests : IDisposable
{
    private readonly Certificates _certificates = new();

    public void Dispose() => _certificates.Dispose();

    [Theory]
    [InlineData("DEFAULT", "CN=alice,O=Bread\\, butter,C=DE")]
    [InlineData("RULE:^CN=([^,]+).*$/$1/U", "ALICE")]
    public async Task The_subject_of_a_certificate_becomes_the_user(string rules, string user) =>
        Assert.Equal(new KafkaPrincipal("User", user), await PrincipalOfAsync(rules, "CN=alice, O=\"Bread, butter\", C=DE"));

    [Fact]
    public async Task Without_a_certificate_the_client_is_anonymous() =>
        Assert.Equal(KafkaPrincipal.Anonymous, await PrincipalOfAsync("DEFAULT", subject: null));

    [Fact]
    public async Task A_client_that_leaves_during_the_handshake_is_no_failure_of_the_broker()
    {
        var options = OptionsLoader.Load(
            null, [new("listeners", "SSL://127.0.0.1:0"), new("ssl.keystore.location", _certificates.Issue("broker.pem"))]);
        var tls = new ListenerTls(
            "SSL", options.Listeners[0].Tls!, TimeSpan.FromMinutes(1), TimeProvider.System, WorkPool.Real, NullLogger.Instance);
        using var port = new TcpListener(IPAddress.Loopback, 0);
        port.Start();
        using (var client = new TcpClient()) await client.ConnectAsync((IPEndPoint)port.LocalEndpoint);
        using var connection = tls.Open(await port.AcceptSocketAsync());
        await Assert.ThrowsAsync<StreamEndedException>(async () => await connection.OpenAsync()); // Other exceptions are logged as errors.
    }

    [Fact]
    public void While_a_certificate_file_is_missing_the_earlier_one_stays_in_use()
    {
        var time = new FakeTimeProvider();
        var failures = new List<Exception>();
        var file = _certificates.Issue("broker.pem");
        var certificates = new TlsCertificates(new(new(file, null, null, null), null, default), time, failures.Add);
        File.Delete(file);
        time.Advance(TimeSpan.FromSeconds(2));
        Assert.NotNull(certificates.ForServer(asksClient: false, needsClient: false).ServerCertificateContext);
        Assert.Single(failures);
    }

    [Fact]
    public void A_certificate_is_replaced_by_one_whose_file_is_older()
    {
        var time = new FakeTimeProvider();
        var file = _certificates.Issue("broker.pem", "CN=first");
        var other = _certificates.Issue("other.pem", "CN=second");
        var now = DateTime.UtcNow;
        File.SetLastWriteTimeUtc(other, now.AddHours(-2));
        File.SetLastWriteTimeUtc(file, now.AddHours(-1));
        File.SetLastWriteTimeUtc(_certificates.Issuer, now);
        var certificates = new TlsCertificates(
            new(new(file, null, null, null), new(_certificates.Issuer, null, null, null), default), time, _ => { });
        File.Move(other, file, overwrite: true);
        time.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal("CN=second", certificates.Own?.Subject);
    }

    [Theory]
    [InlineData(null, true)]
    [InlineData("1.3.6.1.5.5.7.3.1", false)]
    [InlineData("1.3.6.1.5.5.7.3.2", false)]
    public void A_certificate_only_for_servers_or_only_for_clients_is_not_one_of_a_broker(string? purpose, bool isTrusted)
    {
        var certificates = new TlsCertificates(
            new(null, new(_certificates.Issuer, null, null, null), default), TimeProvider.System, _ => { });
        using var certificate = X509CertificateLoader.LoadCertificateFromFile(_certificates.Issue("client.pem", purpose: purpose));
        Assert.Equal(isTrusted, certificates.Trusts(certificate, null));
    }

    [Fact]
    public async Task A_certificate_is_trusted_if_the_other_side_sends_the_intermediate_issuer()
    {
        var own = _certificates.Issue("other.pem", hasIntermediate: true);
        var server = new TlsCertificates(new(new(own, null, null, null), null, default), TimeProvider.System, _ => { });
        var certificates = new TlsCertificates(
            new(null, new(_certificates.Issuer, null, null, null), default), TimeProvider.System, _ => { });
        using var port = new TcpListener(IPAddress.Loopback, 0);
        port.Start();
        using var client = new TcpClient();
        await client.ConnectAsync((IPEndPoint)port.LocalEndpoint);
        await using var accepted = new SslStream(new NetworkStream(await port.AcceptSocketAsync(), ownsSocket: true));
        await using var connected = new SslStream(client.GetStream(), leaveInnerStreamOpen: false, (_, certificate, chain, _) =>
            certificates.Trusts((X509Certificate2)certificate!, chain));
        var accepting = accepted.AuthenticateAsServerAsync(server.ForServer(asksClient: false, needsClient: false));
        await connected.AuthenticateAsClientAsync("localhost");
        await accepting;
    }

    private async Task<KafkaPrincipal> PrincipalOfAsync(string rules, string? subject)
    {
        var options = OptionsLoader.Load(null,
        [
            new("listeners", "SSL://127.0.0.1:0"), new("ssl.keystore.location", _certificates.Issue("broker.pem")),
            new("ssl.truststore.location", _certificates.Issuer), new("ssl.client.auth", "requested"),
            new("ssl.principal.mapping.rules", rules),
        ]);
        var handler = new PrincipalHandler();
        await using var listener = new KafkaListener(
            "SSL", new(IPAddress.Loopback, 0), options.Sockets, new ApiHandlers(new FakeProduceHandler(), [handler]), TimeProvider.System,
            NullLogger.Instance)
        {
            Tls = new ListenerTls(
                "SSL", options.Listeners[0].Tls!, TimeSpan.FromMinutes(1), TimeProvider.System, WorkPool.Real, NullLogger.Instance),
        };
        listener.Start();
        using var client = new TcpClient();
        await client.ConnectAsync(listener.Address);
        await using var tls = new SslStream(client.GetStream());
        using var own = subject is null ? null : X509CertificateLoader.LoadPkcs12FromFile(_certificates.Issue("alice.p12", subject), null);
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "localhost",
            ClientCertificates = own is null ? null : [own],
            CertificateChainPolicy = _certificates.Trust,
        });
        await tls.WriteAsync(RawClient.ApiVersions(1));
        return await handler.Principal.Task.WaitAsync(TimeSpan.FromMinutes(1));
    }

    private sealed class PrincipalHandler : ApiHandler<ApiVersionsRequest, ApiVersionsResponse>
    {
        public TaskCompletionSource<KafkaPrincipal> Principal { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        protected override Rule Permissions => Rule.Anyone;

        protected override ValueTask<ApiVersionsResponse> HandleAsync(ApiVersionsRequest request, RequestContext context)
        {
            Principal.SetResult(context.Principal);
            return new(new ApiVersionsResponse());
        }
    }
}
