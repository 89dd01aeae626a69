using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using ActorBroker.Configuration;
using ActorBroker.Core.Security;
using ActorBroker.Protocol.Tls;
using ActorBroker.Sockets;
using ActorBroker.Threads;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Security;

/// <summary>Encrypts the connections of a listener.</summary>
internal sealed class ListenerTls
{
    private readonly TlsOptions _options;
    private readonly TimeSpan _timeout;
    private readonly TimeProvider _time;
    private readonly WorkPool _pool;
    private readonly TlsCertificates _certificates;

    /// <inheritdoc cref="TlsCertificates(TlsSettings, TimeProvider, Action{Exception})" path="/exception"/>
    public ListenerTls(string listener, TlsOptions options, TimeSpan timeout, TimeProvider time, WorkPool pool, ILogger log)
    {
        _options = options;
        _timeout = timeout;
        _time = time;
        _pool = pool;
        _certificates = new TlsCertificates(options.Settings, time, e => Log.CertificatesNotRead(log, e, listener));
    }

    public TlsSocket Open(Socket socket) => new ServerSocket(socket, this);

    private sealed class ServerSocket(Socket socket, ListenerTls tls) : TlsSocket(socket, tls._pool)
    {
        public override bool HasHandshake => true;

        public override async ValueTask<KafkaPrincipal?> OpenAsync()
        {
            using var limit = new CancellationTokenSource(tls._timeout, tls._time);
            X509Certificate? client = null;
            try
            {
                await HandshakeAsync(async stream =>
                {
                    await stream.AuthenticateAsServerAsync(
                        tls._certificates.ForServer(tls._options.AsksClient, tls._options.NeedsClient), limit.Token).ConfigureAwait(false);
                    client = stream.RemoteCertificate;
                }).ConfigureAwait(false);
            }
            catch (Exception e) when (e is AuthenticationException or OperationCanceledException)
            {
                throw new LoginException(
                    limit.IsCancellationRequested ? "the TLS handshake timed out" : $"TLS: {(e.InnerException ?? e).Message}");
            }
            if (client is not X509Certificate2 certificate) return null;
            var name = DistinguishedName.Of(certificate.SubjectName);
            return tls._options.Names.Map(name) is { } user
                ? new KafkaPrincipal(KafkaPrincipal.User, user)
                : throw new LoginException($"no rule in ssl.principal.mapping.rules matched {name} within the time limit");
        }
    }
}
