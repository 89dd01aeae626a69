using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ActorBroker.Tests.Support;

/// <summary>An issuer of certificates, whose files are in a temporary folder.</summary>
internal sealed class Certificates : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorbroker-tls").FullName;
    private readonly X509Certificate2 _issuer;
    private readonly X509Certificate2 _intermediate;
    private byte _serial;

    public Certificates()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        _issuer = RequestOfIssuer("CN=Test issuer", key)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(4));
        File.WriteAllText(Issuer, _issuer.ExportCertificatePem());
        using var intermediateKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var intermediate = RequestOfIssuer("CN=Test intermediate issuer", intermediateKey)
            .Create(_issuer, DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(3), [++_serial]);
        _intermediate = intermediate.CopyWithPrivateKey(intermediateKey);
    }

    /// <summary>PEM file with the issuer's certificate.</summary>
    public string Issuer => PathOf("issuer.pem");

    /// <summary>Lets a client trust the issuer.</summary>
    public X509ChainPolicy Trust
    {
        get
        {
            var policy =
                new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
            policy.CustomTrustStore.Add(_issuer);
            return policy;
        }
    }

    public string PathOf(string file) => Path.Combine(_folder, file);

    /// <summary>Writes a certificate for localhost, with its private key.</summary>
    /// <param name="file">Ends with .pem or .p12.</param>
    /// <param name="subject">Such as <c>CN=alice</c>.</param>
    /// <param name="hasIntermediate">The issuer signs an intermediate issuer, and that one signs the certificate. The file has
    /// both.</param>
    /// <param name="purpose">The only extended key usage; null: all are allowed.</param>
    /// <param name="hasAddress">Whether the certificate is also valid for 127.0.0.1.</param>
    /// <returns>The path of the file.</returns>
    public string Issue(
        string file, string subject = "CN=localhost", string? password = null, bool hasIntermediate = false, string? purpose = null,
        bool hasAddress = true)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("localhost");
        if (hasAddress) names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        if (purpose is not null) request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(purpose)], critical: false));
        var issuer = hasIntermediate ? _intermediate : _issuer;
        using var signed = request.Create(issuer, DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(2), [++_serial]);
        using var own = signed.CopyWithPrivateKey(key);
        if (file.EndsWith(".pem", StringComparison.Ordinal))
        {
            var issuers = hasIntermediate ? _intermediate.ExportCertificatePem() : "";
            File.WriteAllText(PathOf(file), $"{own.ExportCertificatePem()}\n{issuers}\n{key.ExportPkcs8PrivateKeyPem()}\n");
        }
        else File.WriteAllBytes(PathOf(file), own.Export(X509ContentType.Pkcs12, password));
        return PathOf(file);
    }

    public void Dispose()
    {
        _issuer.Dispose();
        _intermediate.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static CertificateRequest RequestOfIssuer(string subject, ECDsa key)
    {
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, true));
        return request;
    }
}
