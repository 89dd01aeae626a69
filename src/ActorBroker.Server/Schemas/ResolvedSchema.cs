using ActorBroker.Schemas;

namespace ActorBroker.Server.Schemas;

/// <summary>A registered schema, parsed together with its direct and indirect references.</summary>
/// <param name="TextLength">The length of all texts, as a measure of the memory that the parsed schema uses.</param>
internal sealed record ResolvedSchema(ParsedSchema Parsed, long TextLength)
{
    private const int MaxReferences = 1_000;
    private const int MaxReferenceDepth = 100;

    /// <exception cref="InvalidDataException">The schema is invalid, or its references exceed a limit.</exception>
    public static async Task<ResolvedSchema> OfAsync(RegistryClient registry, StoredSchema schema, CancellationToken cancellation)
    {
        List<SchemaDependency> dependencies = [];
        HashSet<string> seen = [];
        long length = schema.Schema.Length;
        await AddReferencesAsync(schema, depth: 0);
        return new(Parse(schema, dependencies, $"Schema {schema.Id?.ToString() ?? schema.Guid}"), length);

        async Task AddReferencesAsync(StoredSchema referrer, int depth)
        {
            foreach (var own in (referrer.References ?? []).OrderBy(reference => reference.Name, StringComparer.Ordinal))
            {
                if (!seen.Add(own.Name)) continue;
                // As in the registry, a direct reference wins over an indirect one with the same name.
                var reference = schema.References!.FirstOrDefault(direct => direct.Name == own.Name, own);
                if (seen.Count > MaxReferences || depth >= MaxReferenceDepth || length > SchemaLimits.MaxDependencyBytes)
                    throw new InvalidDataException($"The references of schema {schema.Id} are too many, too large or too deeply nested.");
                var target = await registry.VersionAsync(reference.Subject, $"{reference.Version}", cancellation);
                length += target.Schema.Length;
                await AddReferencesAsync(target, depth + 1);
                dependencies.Add(new(reference.Name, target.Schema));
            }
        }
    }

    /// <param name="name">Names the schema in the error message.</param>
    /// <exception cref="InvalidDataException">The schema is invalid.</exception>
    public static ParsedSchema Parse(StoredSchema schema, IReadOnlyList<SchemaDependency> dependencies, string name)
    {
        var type = schema.SchemaType switch
        {
            "AVRO" => SchemaType.Avro,
            "PROTOBUF" => SchemaType.Protobuf,
            "JSON" => SchemaType.Json,
            var other => throw new InvalidDataException($"{name} has the unsupported type '{other}'."),
        };
        try
        {
            return ParsedSchema.Parse(type, schema.Schema, dependencies);
        }
        catch (InvalidSchemaException e)
        {
            throw new InvalidDataException($"{name} is invalid. {e.Message}", e);
        }
    }
}
