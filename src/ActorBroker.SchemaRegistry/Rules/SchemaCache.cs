using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using ActorBroker.SchemaRegistry.State;
using ActorBroker.Schemas;

namespace ActorBroker.SchemaRegistry.Rules;

/// <summary>Parses schemas when they are first needed, so that loading the registry parses none. Thread-safe.</summary>
/// <remarks>A version can't be removed or replaced while a schema refers to it, so a parsed schema stays valid in later states.</remarks>
internal sealed class SchemaCache
{
    /// <summary>The cache is cleared when parsing its schemas has allocated this much, which is an upper bound on what they retain.
    /// </summary>
    private readonly long _maxBytes = Math.Min(512 << 20, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 8);

    private readonly ConcurrentDictionary<SchemaDefinition, (ParsedSchema? Schema, string? Problem)> _parsed = new();
    private readonly ConditionalWeakTable<SchemaDefinition, SchemaIdentity> _identities = [];
    private long _bytes;

    /// <summary>Parses a schema that is not registered, and doesn't cache it.</summary>
    /// <exception cref="InvalidSchemaException">The schema or one of its references is invalid.</exception>
    public static ParsedSchema Parse(RegistryState state, SchemaDefinition definition) =>
        ParsedSchema.Parse(definition.Type, definition.Text, Dependencies.Of(state, definition));

    /// <exception cref="InvalidSchemaException">The schema was imported, and is not valid here.</exception>
    public ParsedSchema Of(RegistryState state, RegisteredSchema schema)
    {
        if (!_parsed.TryGetValue(schema.Definition, out var known)) known = Add(state, schema.Definition);
        return known.Schema ?? throw new InvalidSchemaException($"Schema {schema.Id} can't be parsed: {known.Problem}");
    }

    public bool Has(RegisteredSchema schema) => _parsed.ContainsKey(schema.Definition);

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
            dependencies = Dependencies.Of(state, definition);
        }
        catch (InvalidSchemaException e)
        {
            return (null, e.Message);
        }
        var before = GC.GetAllocatedBytesForCurrentThread();
        var result = TryParse(definition, dependencies);
        var cost = GC.GetAllocatedBytesForCurrentThread() - before;
        // Several threads may have parsed the same schema, but the cache retains only one result.
        if (_parsed.TryAdd(definition, result) && Interlocked.Add(ref _bytes, cost) > _maxBytes)
        {
            _parsed.Clear();
            _parsed[definition] = result;
            Volatile.Write(ref _bytes, cost);
        }
        return result;
    }

    private static (ParsedSchema?, string?) TryParse(SchemaDefinition definition, List<SchemaDependency> dependencies)
    {
        try
        {
            return (ParsedSchema.Parse(definition.Type, definition.Text, dependencies), null);
        }
        catch (InvalidSchemaException e)
        {
            return (null, e.Message);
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
