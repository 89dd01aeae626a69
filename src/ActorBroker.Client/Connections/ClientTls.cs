using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using ActorBroker.Protocol.Tls;

namespace ActorBroker.Client.Connections;

/// <summary>Encrypts connections to brokers, as the <c>ssl.</c> keys of a client specify.</summary>
internal sealed class ClientTls
{
    private readonly TlsCertificates _certificates;
    private readonly bool _checksName;

    private ClientTls(TlsSettings settings, bool checksName)
    {
        _checksName = checksName;
        _certificates = new TlsCertificates(settings, TimeProvider.System, static _ => { });
    }

    /// <summary>Returns null if <c>security.protocol</c> does not ask for TLS.</summary>
    /// <exception cref="ClientConfigException">A certificate can't be read.</exception>
    public static ClientTls? From(ClientSettings settings)
    {
        if (!settings.OneOf("security.protocol", ("PLAINTEXT", false), ("SSL", true), ("SASL_PLAINTEXT", false), ("SASL_SSL", true)))
            return null;
        try
        {
            return new(TlsSettings.From(key => settings[key]), settings.Text("ssl.endpoint.identification.algorithm").Length > 0);
        }
        catch (Exception e)
            when (e is FormatException or CryptographicException or IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new ClientConfigException($"Failed to load the certificates in the ssl.* settings: {e.Message}");
        }
    }

    /// <param name="host">The name or address that the broker's certificate must have.</param>
    /// <returns>The encrypted stream, which owns the inner stream.</returns>
    /// <exception cref="IOException">One side refuses the other's certificate, or the listener has no TLS.</exception>
    public async Task<Stream> EncryptAsync(Stream stream, string host, CancellationToken cancellation)
    {
        var encrypted = new SslStream(stream);
        try
        {
            await encrypted.AuthenticateAsClientAsync(_certificates.ForClient(host, _checksName), cancellation).ConfigureAwait(false);
            return encrypted;
        }
        catch (Exception e) // Whatever the cause, the stream is disposed and the caller gets an exception.
        {
            await encrypted.DisposeAsync().ConfigureAwait(false);
            if (e is AuthenticationException) throw new IOException((e.InnerException ?? e).Message);
            if (e is IOException)
                throw new IOException("the peer aborted the TLS handshake. Check that the listener uses TLS (security.protocol).");
            throw;
        }
    }
}
