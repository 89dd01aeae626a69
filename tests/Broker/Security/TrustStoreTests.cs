using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorBroker.Protocol.Tls;

namespace ActorBroker.Tests.Broker.Security;

/// <summary>As in Kafka, each certificate of a trust store is trusted, and nothing above it.</summary>
public sealed class TrustStoreTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UtcNow;
    private static readonly Dictionary<string, X509Certificate2> All = [];

    static TrustStoreTests()
    {
        Issue("root", by: "root", isIssuer: true);
        Issue("kafka", by: "root", isIssuer: true);
        Issue("web", by: "root", isIssuer: true);
        Issue("alice", by: "kafka");
        Issue("self", by: "self");
        Issue("eve", by: "web");
        Issue("forged", by: "kafka", signedBy: "web");
        Issue("made-by-alice", by: "alice");
        Issue("expired", by: "kafka", days: -1);
    }

    [Theory]
    [InlineData("root", "alice kafka", true)]
    [InlineData("root kafka", "alice", true)]
    [InlineData("kafka", "alice kafka", true)]
    [InlineData("kafka", "alice", true)]
    [InlineData("alice self", "alice", true)]
    [InlineData("alice self", "self", true)]
    [InlineData("root", "self", false)]
    [InlineData("kafka", "eve web", false)]
    [InlineData("kafka", "eve kafka", false)]
    [InlineData("kafka", "forged kafka", false)]
    [InlineData("kafka", "expired", false)]
    [InlineData("alice", "made-by-alice", false)]
    [Trait("Category", "Slow")]
    public async Task A_peer_is_accepted_if_its_chain_has_a_trusted_certificate(string trusted, string sent, bool isAccepted)
    {
        var checking = Load(own: "self", trusted);
        var peer = Load(own: sent, trusted: "self");
        Assert.Equal(isAccepted, await ConnectsAsync(server: checking, client: peer));
        Assert.Equal(isAccepted, await ConnectsAsync(server: peer, client: checking));
        Assert.Equal(isAccepted, Load(own: sent, trusted).Trusts(peer.Own!, sent: null));
    }

    private static async Task<bool> ConnectsAsync(TlsCertificates server, TlsCertificates client)
    {
        using var port = new TcpListener(IPAddress.Loopback, 0);
        port.Start();
        using var connecting = new TcpClient();
        await connecting.ConnectAsync((IPEndPoint)port.LocalEndpoint);
        using var accepted = await port.AcceptTcpClientAsync();
        var results = await Task.WhenAll(
            ShakesAsync(accepted, tls => tls.AuthenticateAsServerAsync(server.ForServer(asksClient: true, needsClient: true))),
            ShakesAsync(connecting, tls => tls.AuthenticateAsClientAsync(client.ForClient("localhost", checksName: false))));
        return results is [true, true];
    }

    private static async Task<bool> ShakesAsync(TcpClient socket, Func<SslStream, Task> handshake)
    {
        await using var tls = new SslStream(socket.GetStream(), leaveInnerStreamOpen: true);
        var failure = await Record.ExceptionAsync(() => handshake(tls));
        if (failure is not null) socket.Close();
        return failure is null;
    }

    private static TlsCertificates Load(string own, string trusted)
    {
        using var key = All[own.Split(' ')[0]].GetECDsaPrivateKey()!;
        var keys = new Dictionary<string, string>
        {
            ["ssl.keystore.key"] = key.ExportPkcs8PrivateKeyPem(),
            ["ssl.keystore.certificate.chain"] = Pem(own),
            ["ssl.truststore.certificates"] = Pem(trusted),
        };
        return new(TlsSettings.From(name => keys.GetValueOrDefault(name)), TimeProvider.System, e => Assert.Fail(e.Message));

        static string Pem(string names) => string.Join('\n', names.Split(' ').Select(name => All[name].ExportCertificatePem()));
    }

    private static void Issue(string name, string by, string? signedBy = null, bool isIssuer = false, int days = 1)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isIssuer, false, 0, true));
        var signer = X509SignatureGenerator.CreateForECDsa(by == name ? key : All[signedBy ?? by].GetECDsaPrivateKey()!);
        using var signed = request.Create(new($"CN={by}"), signer, Now.AddDays(-2), Now.AddDays(days), [(byte)(All.Count + 1)]);
        All.Add(name, signed.CopyWithPrivateKey(key));
    }
}
