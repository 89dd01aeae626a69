namespace ActorBroker.Core.Security;

/// <summary>The sender of a request, for ACLs, quotas and logs. Its text form is <c>User:alice</c>.</summary>
/// <param name="Type">The type, which is always <c>User</c> for clients. ACLs may have other types, which match no client.</param>
internal sealed record KafkaPrincipal(string Type, string Name)
{
    public const string User = "User";

    /// <summary>A client of a listener without authentication.</summary>
    public static readonly KafkaPrincipal Anonymous = new(User, "ANONYMOUS");

    public override string ToString() => $"{Type}:{Name}";
}
