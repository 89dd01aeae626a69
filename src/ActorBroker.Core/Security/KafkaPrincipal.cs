namespace ActorBroker.Core.Security;

/// <summary>Who sends a request, for ACLs, quotas and logs. Written as <c>User:alice</c>.</summary>
/// <param name="Type">Always <c>User</c> for clients. ACLs may have other types, which match no client.</param>
internal sealed record KafkaPrincipal(string Type, string Name)
{
    public const string User = "User";

    /// <summary>A client of a listener without authentication.</summary>
    public static readonly KafkaPrincipal Anonymous = new(User, "ANONYMOUS");

    public override string ToString() => $"{Type}:{Name}";
}
