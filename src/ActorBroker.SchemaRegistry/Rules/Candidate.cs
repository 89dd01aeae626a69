using ActorBroker.SchemaRegistry.State;
using ActorBroker.Schemas;

namespace ActorBroker.SchemaRegistry.Rules;

/// <summary>A valid schema that a client wants to register, look up or check under a subject.</summary>
/// <param name="Definition">The form that would be stored.</param>
internal sealed record Candidate(string Subject, ParsedSchema Parsed, SchemaDefinition Definition, bool IsNormalized)
{
    /// <summary>In a reference, this version stands for the latest one.</summary>
    public const int Latest = -1;

    /// <param name="normalize">True if the request asks for normalization. The subject's config can also enable it.</param>
    /// <exception cref="InvalidSchemaException">The schema or one of its references is invalid.</exception>
    public static Candidate Of(RegistryState state, string subject, SchemaDefinition given, bool normalize)
    {
        if (given.References.Any(reference => reference.Target.Version == Latest))
            given = new(given.Type, given.Text, [.. given.References.Select(reference => Pin(state, reference))]);
        if (given.References.Distinct().CountBy(reference => reference.Name).FirstOrDefault(name => name.Value > 1).Key is { } twice)
            throw new InvalidSchemaException($"Two different references have the name '{twice}'.");
        normalize |= state.ConfigOf(subject).Normalize!.Value;
        var parsed = SchemaCache.Parse(state, given);
        return new(subject, parsed, SchemaIdentity.FormOf(parsed, given, normalize), normalize);
    }

    /// <summary>Returns the newest version of the subject that has this schema, or null.</summary>
    public SubjectVersion? Find(RegistryState state, SchemaCache cache, bool includeDeleted, CancellationToken cancellation)
    {
        var versions = state.VersionsOf(Subject, includeDeleted).Reverse().ToList();
        var ids = state.IdsOf(Definition.Fingerprint);
        var index = versions.FindIndex(version => ids.Contains(version.Id) && IsSame(state.SchemaOf(version)));
        if (index < 0) index = versions.FindIndex(version => IsEquivalent(state.SchemaOf(version)));
        return index < 0 ? null : versions[index];

        bool IsEquivalent(RegisteredSchema schema)
        {
            if (schema.HasDataContract || schema.Definition.Type != Definition.Type || (schema.IsCanonical && !IsNormalized)) return false;
            cancellation.ThrowIfCancellationRequested();
            return cache.IdentityOf(state, schema) is { } identity
                && (IsNormalized ? identity.Normalized : identity.Canonical) == Definition.Fingerprint;
        }
    }

    /// <summary>True if the schema has exactly this text and these references.</summary>
    public bool IsSame(RegisteredSchema schema) => !schema.HasDataContract && schema.Definition.Fingerprint == Definition.Fingerprint;

    private static SchemaReference Pin(RegistryState state, SchemaReference reference) =>
        reference.Target.Version != Latest ? reference
        : state.VersionsOf(reference.Target.Subject, includeDeleted: false).ToList() is [.., var latest] ? new(reference.Name, latest.Key)
        : throw new InvalidSchemaException($"Reference '{reference.Name}': subject '{reference.Target.Subject}' does not exist.");
}
