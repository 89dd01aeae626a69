using System.Security.Cryptography;
using ActorBroker.Configuration;
using ActorBroker.Hosting.Options;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol.Tls;
using Akka.Actor.Setup;
using Akka.IO;
using Akka.Remote.Transport.DotNetty;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Hosting;

/// <summary>TLS between the actor systems of brokers, with the same certificates as listeners. Both sides must have a certificate. New
/// connections use changed certificate files.</summary>
internal static class ClusterTls
{
    private const string Akka = "akka.remote.dot-netty.tcp";

    /// <summary>Adds the certificates if the connections between brokers are encrypted, and Akka's own configuration has none.</summary>
    /// <exception cref="BrokerConfigException">Certificates are missing, or they can't be read.</exception>
    /// <exception cref="IOException">A certificate file is in use, so a later attempt may succeed.</exception>
    public static ActorSystemSetup WithClusterTls(this ActorSystemSetup setup, BrokerOptions options, ILogger log)
    {
        if (!options.Config.GetBoolean($"{Akka}.enable-ssl")) return setup;
        if (options.Config.GetString($"{Akka}.ssl.certificate.path", "").Length > 0) return setup;
        var settings = options.Settings.OfListener(ClusterOptions.ListenerName);
        try
        {
            var tls = TlsSettings.From(key => settings[key]);
            if (tls.Own is null) throw new FormatException("set ssl.keystore.location");
            // Otherwise all issuers of the operating system would be trusted, and anyone can get a certificate from one of them.
            if (tls.Trusted is null) throw new FormatException("set ssl.truststore.location to the issuer of the brokers' certificates");
            var certificates = new TlsCertificates(
                tls, TimeProvider.System, e => Security.Log.CertificatesNotRead(log, e, ClusterOptions.ListenerName));
            return setup.And(DotNettySslSetup.FromSource(
                TlsCertificateSource.FromCallback(() => certificates.Own!), suppressValidation: false, requireMutualAuthentication: true,
                validateCertificateHostname: false,
                (certificate, chain, _, _, _) => certificate is not null && certificates.Trusts(certificate, chain)));
        }
        catch (Exception e) when (e is FormatException or CryptographicException or IOException or UnauthorizedAccessException
            && !LogStorageException.IsInUse(e))
        {
            throw new BrokerConfigException([$"{Akka}.enable-ssl requires certificates: {e.Message}"]);
        }
    }
}
