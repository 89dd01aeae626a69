using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Schemas;

namespace ActorBroker.SchemaRegistry.State;

/// <summary>One version of one subject. Keys are ordered by subject, then by version.</summary>
internal readonly record struct VersionKey(string Subject, int Version) : IComparable<VersionKey>
{
    public int CompareTo(VersionKey other) =>
        string.CompareOrdinal(Subject, other.Subject) is not 0 and var order ? order : Version.CompareTo(other.Version);

    public override string ToString() => $"version {Version} of subject '{Subject}'";
}

/// <param name="Name">The name by which the schema's text refers to the target.</param>
internal readonly record struct SchemaReference(string Name, VersionKey Target);

/// <summary>The content of a schema, without an ID. Schemas with the same <see cref="Fingerprint"/> share one ID.</summary>
internal sealed class SchemaDefinition(SchemaType type, string text, ImmutableArray<SchemaReference> references)
{
    public SchemaType Type => type;

    public string Text => text;

    public ImmutableArray<SchemaReference> References => references;

    /// <summary>A hash of the type, the text and the references. It is also the GUID of a schema that wasn't imported with one.</summary>
    public Guid Fingerprint { get; } = Hash(type, text, references);

    public long SizeBytes { get; } =
        sizeof(char) * (text.Length + references.Sum(reference => (long)reference.Name.Length + reference.Target.Subject.Length));

    private static Guid Hash(SchemaType type, string text, ImmutableArray<SchemaReference> references)
    {
        // The lengths keep the parts apart, whatever characters they contain.
        var parts = references.Select(r => $"{r.Name.Length}:{r.Name}{r.Target.Subject.Length}:{r.Target.Subject}{r.Target.Version};");
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{(int)type}{text.Length}:{text}{string.Concat(parts)}"));
        return new(hash.AsSpan(0, 16), bigEndian: true);
    }
}

/// <param name="HasDataContract">True if another registry stored metadata or rules with the schema. Clients would ignore those rules, such
/// as field encryption, if this registry served the schema without them.</param>
internal sealed record RegisteredSchema(int Id, Guid Guid, SchemaDefinition Definition, bool HasDataContract = false)
{
    /// <summary>True if this registry produced the text, so that it can be compared without parsing it.</summary>
    public bool IsCanonical { get; init; } = true;
}

/// <param name="IsDeleted">True after a soft delete. The schema can still be found by its ID.</param>
internal readonly record struct SubjectVersion(VersionKey Key, int Id, bool IsDeleted);
