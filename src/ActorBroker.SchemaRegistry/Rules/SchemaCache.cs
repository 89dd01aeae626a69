using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using ActorBroker.SchemaRegistry.State;
using ActorBroker.Schemas;

namespace ActorBroker.SchemaRegistry.Rules;

/// <summary>Parses schemas when they are first needed, so that loading the registry parses none. Thread-safe.</summary>
/// <remarks>A version can't be removed or replaced while a schema refers to it, so a parsed schema stays valid in later states.</remarks>
internal sealed class SchemaCache
{
    /// <summary>The total text of the cached schemas. A parsed schema is tens of times larger than its text.</summary>
    private const long MaxTextBytes = 16 << 20;

    /// <summary>The number of a schema's direct and indirect references.</summary>
    private const int MaxDependencies = 1000;

    private const int MaxReferenceDepth = 100;

    private readonly ConcurrentDictionary<SchemaDefinition, (ParsedSchema? Schema, string? Problem)> _parsed = new();
    private readonly ConditionalWeakTable<SchemaDefinition, SchemaIdentity> _identities = [];
    private long _textBytes;

    /// <summary>Parses a schema that is not registered, and doesn't cache it.</summary>
    /// <exception cref="InvalidSchemaException">The schema or one of its references is invalid.</exception>
    public static ParsedSchema Parse(RegistryState state, SchemaDefinition definition) =>
        ParsedSchema.Parse(definition.Type, definition.Text, DependenciesOf(state, definition));

    /// <exception cref="InvalidSchemaException">The schema was imported, and is not valid here.</exception>
    public ParsedSchema Of(RegistryState state, RegisteredSchema schema)
    {
        if (!_parsed.TryGetValue(schema.Definition, out var known)) known = Add(state, schema.Definition);
        return known.Schema ?? throw new InvalidSchemaException($"Schema {schema.Id} can't be parsed: {known.Problem}");
    }

    /// <returns>Null if the schema can't be parsed, in which case it equals no schema that can.</returns>
    public SchemaIdentity? IdentityOf(RegistryState state, RegisteredSchema schema)
    {
        var definition = schema.Definition;
        if (_identities.TryGetValue(definition, out var identity)) return identity;
        if (!_parsed.TryGetValue(definition, out var known)) known = Add(state, definition);
        return known.Schema is { } parsed ? _identities.GetOrAdd(definition, SchemaIdentity.Of(parsed, definition)) : null;
    }

    private (ParsedSchema?, string?) Add(RegistryState state, SchemaDefinition definition)
    {
        // A missing reference is not cached, because an import may add it later.
        List<SchemaDependency> dependencies;
        try
        {
            dependencies = DependenciesOf(state, definition);
        }
        catch (InvalidSchemaException e)
        {
            return (null, e.Message);
        }
        if (Interlocked.Add(ref _textBytes, definition.Text.Length + dependencies.Sum(each => (long)each.Text.Length)) > MaxTextBytes)
        {
            _parsed.Clear();
            Volatile.Write(ref _textBytes, 0);
        }
        try
        {
            return _parsed[definition] = (ParsedSchema.Parse(definition.Type, definition.Text, dependencies), null);
        }
        catch (InvalidSchemaException e)
        {
            return _parsed[definition] = (null, e.Message);
        }
    }

    private static List<SchemaDependency> DependenciesOf(RegistryState state, SchemaDefinition root)
    {
        List<SchemaDependency> dependencies = [];
        HashSet<string> names = new(StringComparer.Ordinal);
        Visit(root, depth: 0);
        return dependencies;

        void Visit(SchemaDefinition definition, int depth)
        {
            if (depth > MaxReferenceDepth) throw new InvalidSchemaException($"References are nested more than {MaxReferenceDepth} deep.");
            // If several references have one name, a direct reference wins over those of the referenced schemas.
            foreach (var (name, target) in definition.References.Where(reference => names.Add(reference.Name)).ToList())
            {
                if (names.Count > MaxDependencies)
                    throw new InvalidSchemaException($"The schema has more than {MaxDependencies} direct and indirect references.");
                var version = state.Find(target) ?? throw new InvalidSchemaException($"Reference '{name}': {target} does not exist.");
                var referenced = state.SchemaOf(version).Definition;
                if (referenced.Type != root.Type)
                    throw new InvalidSchemaException($"Reference '{name}': {target} has the type {RegistryJson.NameOf(referenced.Type)}.");
                Visit(referenced, depth + 1);
                dependencies.Add(new(name, referenced.Text));
            }
        }
    }
}

/// <summary>The fingerprints of a schema's canonical and normalized forms. An imported schema's stored text may be neither.</summary>
internal sealed record SchemaIdentity(Guid Canonical, Guid Normalized)
{
    public static SchemaIdentity Of(ParsedSchema parsed, SchemaDefinition given) =>
        new(FormOf(parsed, given, normalize: false).Fingerprint, FormOf(parsed, given, normalize: true).Fingerprint);

    /// <summary>Returns the definition that is stored for a client's schema.</summary>
    public static SchemaDefinition FormOf(ParsedSchema parsed, SchemaDefinition given, bool normalize) => normalize
        ? new(given.Type, parsed.Normalized, [.. given.References.Distinct().OrderBy(reference => reference.Name, StringComparer.Ordinal)])
        : new(given.Type, parsed.Canonical, given.References);
}
