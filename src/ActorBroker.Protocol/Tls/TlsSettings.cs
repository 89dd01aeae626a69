using System.Security.Authentication;

namespace ActorBroker.Protocol.Tls;

/// <summary>Where a side of TLS has its own certificate, and those that it trusts: Kafka's <c>ssl.</c> keys.</summary>
/// <param name="Own">This side's certificate, or null if it has none.</param>
/// <param name="Trusted">The trusted certificates, or null for those of the operating system.</param>
internal sealed record TlsSettings(TlsStore? Own, TlsStore? Trusted, SslProtocols Protocols)
{
    /// <param name="valueOf">Returns the value of a key, or null.</param>
    /// <exception cref="FormatException">Keys are missing or contradict each other.</exception>
    public static TlsSettings From(Func<string, string?> valueOf)
    {
        var chain = valueOf("ssl.keystore.certificate.chain");
        var key = valueOf("ssl.keystore.key");
        if (chain is null != key is null) throw new FormatException(
            "ssl.keystore.key and ssl.keystore.certificate.chain must be set together");
        var own = valueOf("ssl.keystore.location");
        var ownPassword = valueOf("ssl.keystore.password");
        var keyPassword = valueOf("ssl.key.password");
        if (chain is not null && own is not null) throw new FormatException(
            "set either ssl.keystore.location or ssl.keystore.key, but not both");
        var inline = valueOf("ssl.truststore.certificates");
        var file = valueOf("ssl.truststore.location");
        // Otherwise a common value would silently win over the other key of a single listener.
        if (inline is not null && file is not null) throw new FormatException(
            "set either ssl.truststore.location or ssl.truststore.certificates, but not both");
        var trusted = inline ?? file;
        return new(
            (chain ?? own) is { } certificates ? new(certificates, key, ownPassword, keyPassword) : null,
            trusted is null ? null : new(trusted, null, valueOf("ssl.truststore.password"), null),
            ProtocolsOf(valueOf("ssl.enabled.protocols")));
    }

    private static SslProtocols ProtocolsOf(string? names)
    {
        var protocols = SslProtocols.None; // With None the operating system chooses.
        foreach (var name in (names ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
            protocols |= name switch
            {
                "TLSv1.2" => SslProtocols.Tls12,
                "TLSv1.3" => SslProtocols.Tls13,
                _ => throw new FormatException($"ssl.enabled.protocols: '{name}' is neither TLSv1.2 nor TLSv1.3"),
            };
        return protocols;
    }
}

/// <summary>A store of certificates. Each text is PEM, or the path of a file in PEM or PKCS#12.</summary>
/// <param name="Key">The private key, or null if it is in the file of the certificates.</param>
internal sealed record TlsStore(string Certificates, string? Key, string? Password, string? KeyPassword)
{
    /// <summary>Returns a text for logs, without keys and passwords.</summary>
    public override string ToString() => CertificateFiles.IsPath(Certificates) ? Certificates : "PEM";
}
