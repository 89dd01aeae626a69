using ActorBroker.Core.Mirroring;
using ActorBroker.Protocol.Tls;
using ActorBroker.Server.Commands;

namespace ActorBroker.Tests.Broker.Server.Mirrors;

public sealed class SourcePropertiesTests : IDisposable
{
    private readonly Certificates _certificates = new();

    public void Dispose() => _certificates.Dispose();

    [Theory]
    [InlineData("alice.pem", null)]
    [InlineData("alice.p12", "changeit")]
    public void Certificates_and_keys_become_pem_text(string file, string? password)
    {
        var store = _certificates.Issue(file, "CN=alice", password);
        var options = Read(
            "security.protocol=SSL", $"ssl.ca.location={_certificates.Issuer}", $"ssl.keystore.location={store}",
            password is null ? "# no password" : $"ssl.keystore.password={password}");

        Assert.Empty(options.Keys.Except(MirrorSettings.ClientKeys));
        Assert.DoesNotContain(options, option => option.Key != "security.protocol" && CertificateFiles.IsPath(option.Value));
        var tls = TlsSettings.From(key => options.GetValueOrDefault(key));
        var own = CertificateFiles.ReadOwn(tls.Own!)[0];
        Assert.Equal("CN=alice", own.Subject);
        Assert.True(own.HasPrivateKey);
        Assert.Equal(own.Issuer, Assert.Single(CertificateFiles.ReadTrusted(tls.Trusted!)).Subject);
    }

    [Theory]
    [InlineData("acks=all", "'acks' does not apply to mirrors")]
    [InlineData("ssl.truststore.location=missing.pem", "failed to load the certificates")]
    [InlineData("sasl.password secret", "invalid line 1")]
    public void Unusable_settings_are_rejected_without_showing_credentials(string line, string error)
    {
        var message = Assert.Throws<UsageException>(() => Read(line)).Message;
        Assert.Contains(error, message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", message, StringComparison.Ordinal);
    }

    private Dictionary<string, string> Read(params string[] lines)
    {
        var file = _certificates.PathOf("source.properties");
        File.WriteAllLines(file, lines);
        return SourceProperties.Read(file);
    }
}
