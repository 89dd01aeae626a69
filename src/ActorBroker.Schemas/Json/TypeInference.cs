namespace ActorBroker.Schemas.Json;

/// <summary>Computes <see cref="Subschema.PossibleTypes"/> bottom-up. On the way, it rejects reference cycles that consume no input, and
/// chains that are too long to follow recursively.</summary>
internal sealed class TypeInference
{
    private const int InProgress = -1;

    // The length of the longest chain of in-place subschemas that starts at each subschema.
    private readonly Dictionary<Subschema, int> _chainLengths = new() { [Subschema.Anything] = 0 };

    /// <exception cref="InvalidSchemaException">There is such a cycle or chain.</exception>
    public static void Run(IEnumerable<Subschema> schemas)
    {
        var inference = new TypeInference();
        foreach (var schema in schemas) inference.Visit(schema, depth: 1);
    }

    private int Visit(Subschema schema, int depth)
    {
        if (_chainLengths.TryGetValue(schema, out var length))
        {
            if (length != InProgress) return length;
            throw new InvalidSchemaException($"The subschema at '{schema.Location}' refers to itself without descending into a property "
                + "or an item, so validation would never finish. Remove the '$ref' cycle.");
        }
        if (depth > JsonLimits.MaxChainLength) throw ChainTooLong(schema);
        _chainLengths[schema] = InProgress;
        foreach (var child in schema.InPlaceSubschemas()) length = Math.Max(length, Visit(child, depth + 1));
        length++;
        if (length > JsonLimits.MaxChainLength) throw ChainTooLong(schema);
        _chainLengths[schema] = length;
        schema.PossibleTypes = Infer(schema);
        return length;
    }

    private static JsonTypes Infer(Subschema schema)
    {
        var types = schema.Types;
        if (schema.Values is { } values) types &= values.Values.Aggregate(JsonTypes.None, (all, value) => all | value.JsonType());
        foreach (var part in schema.AllOf) types &= part.PossibleTypes;
        return types & Union(schema.AnyOf) & Union(schema.OneOf);
    }

    private static JsonTypes Union(Subschema[] alternatives) =>
        alternatives is [] ? JsonTypes.Any : alternatives.Aggregate(JsonTypes.None, (all, alternative) => all | alternative.PossibleTypes);

    private static InvalidSchemaException ChainTooLong(Subschema schema) =>
        new($"References and combinators are nested more than {JsonLimits.MaxChainLength} levels deep at '{schema.Location}'.");
}
