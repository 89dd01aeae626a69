using ActorBroker.Core.Security.Sasl;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Metadata;

/// <summary>The <see cref="CodecAttribute"/> for ACLs and credentials in the controller's commands and events.</summary>
internal static class SecurityCodecs
{
    /// <summary>ACLs keep the encoding of this version of Kafka's APIs.</summary>
    private const short AclVersion = 3;

    public static Acl ReadAcl(ref WireReader wire) => Acl.Read(ref wire, AclVersion);

    public static AclFilter ReadFilter(ref WireReader wire) => AclFilter.Read(ref wire, AclVersion);

    public static ScramCredential ReadCredential(ref WireReader wire) =>
        MetadataEvent.CredentialChanged.Read(ref wire).Credential ?? throw new WireException("A credential is missing.");

    public static void Write(WireWriter wire, Acl acl) => acl.Write(wire, AclVersion);

    public static void Write(WireWriter wire, AclFilter filter) => filter.Write(wire, AclVersion);

    public static void Write(WireWriter wire, ScramCredential credential) =>
        new MetadataEvent.CredentialChanged("", credential.Mechanism, credential).Write(wire);
}
