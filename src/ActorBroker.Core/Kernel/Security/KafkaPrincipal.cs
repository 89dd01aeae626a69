namespace ActorBroker.Core.Security;

/// <summary>The sender of a request, for ACLs, quotas and logs. Its text form is <c>User:alice</c>.</summary>
/// <param name="Type">The type, which is always <c>User</c> for clients. ACLs may have other types, which match no client.</param>
internal sealed record KafkaPrincipal(string Type, string Name)
{
    public const string User = "User";

    /// <summary>A client of a listener without authentication.</summary>
    public static readonly KafkaPrincipal Anonymous = new(User, "ANONYMOUS");

    /// <summary>A part of the broker that is an in-process client. It has all permissions, and no authentication yields it.</summary>
    public static readonly KafkaPrincipal Broker = new("Broker", "broker");

    public override string ToString() => $"{Type}:{Name}";
}
