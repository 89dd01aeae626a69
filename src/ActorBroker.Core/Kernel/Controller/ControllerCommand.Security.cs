using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Security.Sasl;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Controller;

/// <summary>Commands that change what clients may do.</summary>
internal abstract partial record ControllerCommand
{
    /// <summary>Changes passwords. If the controller refuses one change of a user, it makes no change for that user.</summary>
    /// <param name="Secret">A random credential. The controller stores the secret of the first command as
    /// <see cref="DecoyCredentials.SecretKey"/>.</param>
    [Message("alter-credentials")]
    public sealed record AlterCredentials(
        ImmutableArray<MetadataEvent.CredentialChanged> Changes, [Codec(typeof(SecurityCodecs))] ScramCredential Secret)
        : ControllerCommand
    {
        [Message("alter-credentials")]
        public sealed record Answer(ImmutableArray<UserResult> Users) : ControllerResponse;
    }

    [Message("create-acls")]
    public sealed record CreateAcls([Codec(typeof(SecurityCodecs))] ImmutableArray<Acl> Acls) : ControllerCommand
    {
        [Message("create-acls")]
        public sealed record Answer(ImmutableArray<ApiResult> Results) : ControllerResponse;
    }

    [Message("delete-acls")]
    public sealed record DeleteAcls([Codec(typeof(SecurityCodecs))] ImmutableArray<AclFilter> Filters) : ControllerCommand
    {
        [Message("delete-acls")]
        public sealed record Answer(ImmutableArray<DeletedAcls> Results) : ControllerResponse;
    }
}

internal sealed record UserResult(string User, ApiResult Result);

/// <summary>The ACLs that one filter has selected, which are deleted.</summary>
internal sealed record DeletedAcls(ApiResult Result, [Codec(typeof(SecurityCodecs))] ImmutableArray<Acl> Acls);
