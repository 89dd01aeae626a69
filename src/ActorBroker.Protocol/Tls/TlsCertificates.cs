using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ActorBroker.Protocol.Tls;

/// <summary>The certificates of <see cref="TlsSettings"/>. New connections use changed files, without a restart. Thread-safe.</summary>
internal sealed class TlsCertificates
{
    /// <summary>The broker checks this often whether the files have changed.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1", ClientAuthentication = "1.3.6.1.5.5.7.3.2";

    private readonly TlsSettings _settings;
    private readonly TimeProvider _time;
    private readonly Action<Exception> _failed;
    private readonly string[] _files;
    private readonly Lock _gate = new();
    private Loaded _current;
    private (DateTime Written, long Length)[] _loaded;
    private long _checked;

    /// <param name="failed">This action gets the error if changed files can't be read. The earlier certificates stay in use.</param>
    /// <exception cref="CryptographicException">The content is damaged, or a password is wrong.</exception>
    /// <exception cref="IOException">A file can't be read.</exception>
    public TlsCertificates(TlsSettings settings, TimeProvider time, Action<Exception> failed)
    {
        _settings = settings;
        _time = time;
        _failed = failed;
        _files = [.. new[] { settings.Own?.Certificates, settings.Own?.Key, settings.Trusted?.Certificates }
            .OfType<string>().Where(CertificateFiles.IsPath)];
        _loaded = StateOfFiles();
        _checked = time.GetTimestamp();
        _current = Load();
    }

    private sealed record Loaded(SslStreamCertificateContext? Own, X509Certificate2Collection? Trusted);

    /// <summary>This side's certificate with its private key, or null if it has none.</summary>
    public X509Certificate2? Own => Current().Own?.TargetCertificate;

    /// <summary>Returns whether the certificate's owner may connect to this broker as another broker, and accept its connections.</summary>
    /// <param name="sent">The chain has the issuers that the other side has sent. Akka.Remote sends none, so the issuers of this side are
    /// used too.</param>
    public bool Trusts(X509Certificate2 certificate, X509Chain? sent)
    {
        var now = Current();
        using var chain = new X509Chain { ChainPolicy = PolicyOf(now.Trusted) };
        chain.ChainPolicy.ApplicationPolicy.Add(new Oid(ServerAuthentication));
        chain.ChainPolicy.ApplicationPolicy.Add(new Oid(ClientAuthentication));
        if (now.Own is { } own) chain.ChainPolicy.ExtraStore.AddRange(own.IntermediateCertificates.ToArray());
        if (sent is not null) chain.ChainPolicy.ExtraStore.AddRange(sent.ChainPolicy.ExtraStore);
        return chain.Build(certificate) || HasTrustedLink(chain, now.Trusted);
    }

    /// <summary>The options for a connection that a client has opened.</summary>
    /// <param name="asksClient">The client is asked for its certificate.</param>
    /// <param name="needsClient">A client without a certificate is refused.</param>
    public SslServerAuthenticationOptions ForServer(bool asksClient, bool needsClient)
    {
        var now = Current();
        return new()
        {
            ServerCertificateContext = now.Own ?? throw new InvalidOperationException("A server certificate is required."),
            EnabledSslProtocols = _settings.Protocols,
            ClientCertificateRequired = asksClient,
            CertificateChainPolicy = PolicyOf(now.Trusted),
            RemoteCertificateValidationCallback = (_, _, chain, errors) => ProblemsOf(errors, chain, now.Trusted) == SslPolicyErrors.None
                || (errors == SslPolicyErrors.RemoteCertificateNotAvailable && !needsClient),
        };
    }

    /// <summary>The options for a connection to a server.</summary>
    /// <param name="checksName">The server's certificate must have the name of the host.</param>
    public SslClientAuthenticationOptions ForClient(string host, bool checksName)
    {
        var now = Current();
        var ignored = checksName ? SslPolicyErrors.None : SslPolicyErrors.RemoteCertificateNameMismatch;
        return new()
        {
            TargetHost = host,
            EnabledSslProtocols = _settings.Protocols,
            ClientCertificateContext = now.Own,
            CertificateChainPolicy = PolicyOf(now.Trusted),
            RemoteCertificateValidationCallback = (_, _, chain, errors) =>
            {
                var problems = ProblemsOf(errors, chain, now.Trusted) & ~ignored;
                return problems == SslPolicyErrors.None || Refuse(problems, chain);
            },
        };
    }

    /// <summary>If a callback only returned false, the exception of .NET would not name the problem of the certificate.</summary>
    private static bool Refuse(SslPolicyErrors problems, X509Chain? chain) => throw new AuthenticationException(
        "The remote certificate is invalid: " + (problems == SslPolicyErrors.RemoteCertificateChainErrors && chain is not null
            ? $"its certificate chain has the status {string.Join(", ", chain.ChainStatus.Select(each => each.Status))}"
            : $"{problems}"));

    private static SslPolicyErrors ProblemsOf(SslPolicyErrors errors, X509Chain? chain, X509Certificate2Collection? trusted) =>
        errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors) && chain is not null && HasTrustedLink(chain, trusted)
            ? errors & ~SslPolicyErrors.RemoteCertificateChainErrors
            : errors;

    /// <summary>Kafka trusts each certificate of a trust store, also an intermediate issuer and the peer's own certificate. .NET trusts
    /// only roots. So a chain is also valid if it contains a trusted certificate, and its only fault is that it reaches no trusted
    /// root.</summary>
    private static bool HasTrustedLink(X509Chain chain, X509Certificate2Collection? trusted) => trusted is not null
        && chain.ChainStatus.All(each => (each.Status & ~(X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot)) == 0)
        && chain.ChainElements.Any(link => trusted.Any(each => each.RawDataMemory.Span.SequenceEqual(link.Certificate.RawDataMemory.Span)));

    /// <summary>The other side chooses its certificate, so no address in it is visited.</summary>
    private static X509ChainPolicy PolicyOf(X509Certificate2Collection? trusted)
    {
        var policy = new X509ChainPolicy { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };
        if (trusted is null) return policy;
        policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        policy.CustomTrustStore.AddRange(trusted);
        policy.ExtraStore.AddRange(trusted);
        return policy;
    }

    private Loaded Current()
    {
        lock (_gate)
        {
            if (_time.GetElapsedTime(_checked) < CheckInterval) return _current;
            _checked = _time.GetTimestamp();
            try
            {
                var files = StateOfFiles();
                if (files.AsSpan().SequenceEqual(_loaded)) return _current;
                _current = Load();
                _loaded = files; // After an error the next check tries again, because the files may be incomplete.
            }
            catch (Exception e) when (e is CryptographicException or IOException or UnauthorizedAccessException or ArgumentException)
            {
                _failed(e);
            }
            return _current;
        }
    }

    private (DateTime Written, long Length)[] StateOfFiles() => Array.ConvertAll(_files, file =>
    {
        // Kubernetes replaces the targets of links, not the links.
        var found = (FileInfo)(File.ResolveLinkTarget(file, returnFinalTarget: true) ?? new FileInfo(file));
        return (found.LastWriteTimeUtc, found.Length);
    });

    private Loaded Load()
    {
        SslStreamCertificateContext? own = null;
        if (_settings.Own is { } store)
        {
            var chain = CertificateFiles.ReadOwn(store);
            own = SslStreamCertificateContext.Create(chain[0], [.. chain.Skip(1)], offline: true);
        }
        return new(own, _settings.Trusted is { } trusted ? CertificateFiles.ReadTrusted(trusted) : null);
    }
}
