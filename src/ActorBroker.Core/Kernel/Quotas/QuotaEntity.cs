using ActorBroker.Core.Metadata;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Quotas;

/// <summary>The clients that a quota is for: a user, a client id, both, or an address. A part that is null does not matter.
/// <see cref="Default"/> means each user, client id or address without a quota of its own.</summary>
/// <remarks>The quotas are configs of the entity, so that the controller stores them like the configs of topics.</remarks>
internal readonly record struct QuotaEntity(string? User, string? ClientId, string? Ip = null)
{
    public const string Default = "";

    /// <summary>Kafka's names of the parts.</summary>
    private static readonly string[] Types = ["user", "client-id", "ip"];

    public ConfigResource Resource => new(
        ConfigResourceType.ClientQuota,
        string.Join(',', Parts.Select(part => $"{part.Type}={Uri.EscapeDataString(part.Name)}")));

    /// <summary>The parts that matter, with Kafka's names of their types.</summary>
    public IEnumerable<(string Type, string Name)> Parts
    {
        get
        {
            if (User is not null) yield return (Types[0], User);
            if (ClientId is not null) yield return (Types[1], ClientId);
            if (Ip is not null) yield return (Types[2], Ip);
        }
    }

    /// <returns>Null if the parts make no valid entity. An address can't be combined with another part.</returns>
    public static QuotaEntity? Of(IReadOnlyCollection<(string Type, string Name)> parts)
    {
        var entity = default(QuotaEntity);
        foreach (var (type, name) in parts)
        {
            if (entity.Parts.Any(part => part.Type == type)) return null;
            switch (Array.IndexOf(Types, type))
            {
                case 0: entity = entity with { User = name }; break;
                case 1: entity = entity with { ClientId = name }; break;
                case 2: entity = entity with { Ip = name }; break;
                default: return null;
            }
        }
        return parts.Count == 0 || (entity.Ip is not null && parts.Count > 1) ? null : entity;
    }

    /// <summary>The entity of a <see cref="Resource"/>.</summary>
    public static QuotaEntity? Of(ConfigResource resource) => Of(
        [.. resource.Name.Split(',').Select(part => part.Split('=', 2))
            .Select(part => (part[0], Uri.UnescapeDataString(part.Length > 1 ? part[1] : "")))])
        is { } entity && entity.Resource == resource ? entity : null;
}
