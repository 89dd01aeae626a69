using System.Text;
using System.Text.Json;

namespace ActorBroker.Schemas.Json;

/// <summary>Compiles a schema and its dependencies into a graph of <see cref="Subschema"/>s.</summary>
/// <remarks>It recurses only as deep as the text is nested. References wait in a queue, so a chain of them takes no stack.</remarks>
internal sealed class SchemaCompiler
{
    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    private readonly SchemaResources _resources = new();
    private readonly Dictionary<SchemaSource, Subschema> _compiled = [];
    private readonly Queue<(Subschema Owner, SchemaSource Reference, SchemaResource Resource)> _references = [];
    private readonly PatternCompiler _patterns = new();

    /// <returns>The size is the number of subschemas, plus an equivalent for the states of the patterns.</returns>
    /// <exception cref="InvalidSchemaException">The schema is malformed, exceeds a limit, or has an unresolved reference.</exception>
    public static (JsonElement Document, Subschema Root, long Size) Compile(string text, IReadOnlyList<SchemaDependency> dependencies)
    {
        var compiler = new SchemaCompiler();
        var document = ParseJson(text, "The schema");
        var root = compiler.CompileDocument("", document);
        foreach (var (name, dependency) in dependencies)
            compiler.CompileDocument(name, ParseJson(dependency, $"The referenced schema '{Excerpt.Of(name)}'"));
        compiler.ResolveReferences();
        TypeInference.Run(compiler._compiled.Values);
        return (document, root, compiler._compiled.Count + (compiler._patterns.TotalStates / 4));
    }

    private static JsonElement ParseJson(string text, string subject)
    {
        try
        {
            return JsonInput.Parse(StrictUtf8.GetBytes(text), SchemaLimits.MaxSchemaDepth);
        }
        catch (Exception e) when (e is JsonException or EncoderFallbackException)
        {
            throw new InvalidSchemaException($"{subject} is not valid JSON: {Excerpt.Of(e.Message, maxLength: 300)}", e);
        }
    }

    private Subschema CompileDocument(string name, JsonElement document)
    {
        var source = new SchemaSource(document, new SchemaLocation(null, name));
        return Compile(source, _resources.AddDocument(name, source));
    }

    private Subschema Compile(SchemaSource source, SchemaResource resource)
    {
        if (_compiled.TryGetValue(source, out var schema)) return schema;
        if (_compiled.Count == JsonLimits.MaxSubschemas)
            throw new InvalidSchemaException($"The schema and its references have more than {JsonLimits.MaxSubschemas} subschemas.");
        schema = new Subschema(source.Location);
        _compiled.Add(source, schema);
        if (source.Kind == JsonValueKind.Object) CompileKeywords(source, _resources.Enter(source, resource), schema);
        else if (source.Kind == JsonValueKind.False) schema.Types = JsonTypes.None;
        else if (source.Kind != JsonValueKind.True) throw source.Invalid("a schema, which is an object or a boolean");
        return schema;
    }

    private void CompileKeywords(SchemaSource source, SchemaResource resource, Subschema schema)
    {
        var keywords = new KeywordReader(source, resource.Draft, child => Compile(child, resource), _patterns);
        keywords.ReadDefinitions();
        if (source["$ref"] is { } reference)
        {
            _references.Enqueue((schema, reference, resource));

            // Before 2019-09, everything next to a $ref is ignored.
            if (resource.Draft <= Draft.V7) return;
        }
        keywords.ReadInto(schema);
    }

    private void ResolveReferences()
    {
        while (_references.TryDequeue(out var pending))
        {
            var (target, resource) = _resources.Resolve(pending.Reference, pending.Resource);
            pending.Owner.AllOf = [.. pending.Owner.AllOf, Compile(target, resource)];
        }
    }
}
