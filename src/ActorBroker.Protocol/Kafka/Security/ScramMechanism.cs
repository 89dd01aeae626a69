namespace ActorBroker.Protocol.Kafka;

/// <summary>A mechanism of SCRAM with its number in the protocol (KIP-554).</summary>
internal enum ScramMechanism : sbyte
{
    Unknown = 0,

    /// <summary>SCRAM-SHA-256 (RFC 7677).</summary>
    Sha256 = 1,

    /// <summary>SCRAM-SHA-512, which is the same with another hash.</summary>
    Sha512 = 2,
}
