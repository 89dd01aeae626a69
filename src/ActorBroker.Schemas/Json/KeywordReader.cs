using System.Text.Json;

namespace ActorBroker.Schemas.Json;

/// <summary>Reads the keywords of one subschema, and hides the differences between drafts. As the specification requires, it ignores
/// keywords that the draft doesn't define. <c>format</c> is an annotation.</summary>
internal sealed class KeywordReader(SchemaSource source, Draft draft, Func<SchemaSource, Subschema> compile, PatternCompiler patterns)
{
    private static readonly string[] TextAnnotations = ["title", "description", "format"];
    private static readonly string[] InPlaceKeywords = ["$ref", "allOf", "anyOf", "oneOf", "if", "dependentSchemas"];

    // Without these keywords, unevaluatedProperties means the same as additionalProperties, which is easier to compare.
    private bool HasInPlaceKeywords => InPlaceKeywords.Any(keyword => source[keyword] is not null);

    /// <summary>Compiles the definitions, even if they are unused, because they can declare IDs and anchors.</summary>
    public void ReadDefinitions()
    {
        foreach (var (_, definition) in Members(source["definitions"]).Concat(Members(Since(Draft.V2019, "$defs"))))
            compile(definition);
    }

    public void ReadInto(Subschema schema)
    {
        if ((Since(Draft.V2019, "$recursiveRef") ?? Since(Draft.V2020, "$dynamicRef")) is { } dynamic)
            throw new InvalidSchemaException($"The keyword at '{dynamic.Location}' is not supported. Use '$ref' instead.");
        foreach (var keyword in TextAnnotations) source[keyword]?.AsString();
        schema.Types = ReadTypes();
        schema.Values = ReadValues();
        schema.Bounds = [.. ReadBounds("minimum", "exclusiveMinimum", isMinimum: true),
            .. ReadBounds("maximum", "exclusiveMaximum", isMinimum: false)];
        schema.MultipleOf = ReadMultipleOf();
        schema.Length = ReadRange("minLength", "maxLength");
        schema.Pattern = source["pattern"] is { } pattern ? patterns.Compile(pattern.AsString(), pattern.Location) : null;
        schema.Array = ReadArray();
        schema.Object = ReadObject();
        schema.AllOf = Schemas(source["allOf"]);
        schema.AnyOf = Schemas(source["anyOf"]);
        schema.OneOf = Schemas(source["oneOf"]);
        schema.Not = Schema(source["not"]);
        schema.Conditional = ReadConditional();
    }

    private JsonTypes ReadTypes()
    {
        if (source["type"] is not { } type) return JsonTypes.Any;
        var names = type.Kind == JsonValueKind.Array ? type.AsArray() : [type];
        if (names.Count == 0) throw type.Invalid("at least one type");
        var types = JsonTypes.None;
        foreach (var name in names)
        {
            var named = JsonTypesExtensions.Named(name.AsString());
            if (named == JsonTypes.None) throw name.Invalid("'object', 'array', 'string', 'number', 'integer', 'boolean' or 'null'");
            types |= named;
        }
        return types;
    }

    private Dictionary<string, JsonElement>? ReadValues()
    {
        Dictionary<string, JsonElement>? values = null;
        if (source["enum"] is { } list)
        {
            if (list.Kind != JsonValueKind.Array) throw list.Invalid("an array");
            values = [];
            foreach (var value in list.Value.EnumerateArray()) values.TryAdd(CompactJson.EqualityKey(value), value);
        }
        if (Since(Draft.V6, "const") is not { } constant) return values;
        var key = CompactJson.EqualityKey(constant.Value);
        return values is null || values.ContainsKey(key) ? new() { [key] = constant.Value } : [];
    }

    private IEnumerable<NumberBound> ReadBounds(string inclusiveKeyword, string exclusiveKeyword, bool isMinimum)
    {
        var exclusive = source[exclusiveKeyword];

        // Draft 4 defines a boolean, but NJsonSchema also writes the later numeric form in schemas that declare draft 4.
        var isFlag = draft == Draft.V4 && exclusive?.Kind is JsonValueKind.True or JsonValueKind.False;
        if (source[inclusiveKeyword] is { } inclusive) yield return new(inclusive.AsNumber(), isMinimum, isFlag && exclusive!.AsBoolean());
        if (exclusive is not null && !isFlag) yield return new(exclusive.AsNumber(), isMinimum, IsExclusive: true);
    }

    private JsonNumber? ReadMultipleOf()
    {
        if (source["multipleOf"] is not { } keyword) return null;
        var divisor = keyword.AsNumber();
        if (divisor.Sign > 0 && divisor.Digits.Length <= JsonLimits.MaxMultipleOfDigits) return divisor;
        throw keyword.Invalid($"a positive number with at most {JsonLimits.MaxMultipleOfDigits} significant digits");
    }

    private ArrayKeywords? ReadArray()
    {
        var (prefix, rest) = ReadItems();
        var contains = Schema(Since(Draft.V6, "contains"));
        var unevaluated = Schema(Since(Draft.V2019, "unevaluatedItems"));
        var isPlain = unevaluated is null || (contains is null && !HasInPlaceKeywords);
        var keywords = new ArrayKeywords
        {
            Count = ReadRange("minItems", "maxItems"),
            Prefix = prefix,
            Rest = isPlain ? rest ?? unevaluated : rest,
            IsUnique = source["uniqueItems"]?.AsBoolean() ?? false,
            Contains = contains,
            ContainsCount = draft >= Draft.V2019 ? ReadRange("minContains", "maxContains", defaultMin: 1) : new(1, int.MaxValue),
            ContainsEvaluates = contains is not null && draft >= Draft.V2020,
            Unevaluated = isPlain ? null : unevaluated,
        };
        return keywords == ArrayKeywords.None ? null : keywords;
    }

    private (Subschema[] Prefix, Subschema? Others) ReadItems()
    {
        var items = source["items"];
        if (draft >= Draft.V2020) return (Schemas(source["prefixItems"]), Schema(items));
        var additional = Schema(source["additionalItems"]);
        return items?.Kind == JsonValueKind.Array ? ([.. items.AsArray().Select(compile)], additional) : ([], Schema(items));
    }

    private ObjectKeywords? ReadObject()
    {
        var additional = Schema(source["additionalProperties"]);
        var unevaluated = Schema(Since(Draft.V2019, "unevaluatedProperties"));
        var isPlain = unevaluated is null || !HasInPlaceKeywords;
        var keywords = new ObjectKeywords
        {
            Count = ReadRange("minProperties", "maxProperties"),
            Properties = source["properties"] is { } properties ? ReadProperties(properties) : ObjectKeywords.None.Properties,
            Patterns = Members(source["patternProperties"]).Select(ReadPatternProperty).ToArray(),
            Additional = isPlain ? additional ?? unevaluated : additional,
            Required = source["required"] is { } required ? ReadNames(required) : ObjectKeywords.None.Required,
            Names = Schema(Since(Draft.V6, "propertyNames")),
            Dependents = ReadDependents().ToArray(),
            Unevaluated = isPlain ? null : unevaluated,
        };
        return keywords == ObjectKeywords.None ? null : keywords;
    }

    private OrderedDictionary<string, Subschema> ReadProperties(SchemaSource properties) =>
        new(properties.AsObject().Select(property => KeyValuePair.Create(property.Key, compile(property.Value))));

    private (Pattern, Subschema) ReadPatternProperty(KeyValuePair<string, SchemaSource> property) =>
        (patterns.Compile(property.Key, property.Value.Location), compile(property.Value));

    private IEnumerable<(string, Subschema)> ReadDependents()
    {
        foreach (var (name, dependent) in Members(draft <= Draft.V7 ? source["dependencies"] : null))
            yield return (name, dependent.Kind == JsonValueKind.Array ? Requiring(dependent) : compile(dependent));
        foreach (var (name, dependent) in Members(Since(Draft.V2019, "dependentRequired"))) yield return (name, Requiring(dependent));
        foreach (var (name, dependent) in Members(Since(Draft.V2019, "dependentSchemas"))) yield return (name, compile(dependent));
    }

    private Conditional? ReadConditional()
    {
        var then = Schema(Since(Draft.V7, "then")) ?? Subschema.Anything;
        var otherwise = Schema(Since(Draft.V7, "else")) ?? Subschema.Anything;
        return Schema(Since(Draft.V7, "if")) is { } condition ? new(condition, then, otherwise) : null;
    }

    private CountRange ReadRange(string minKeyword, string maxKeyword, int defaultMin = 0) =>
        new(source[minKeyword]?.AsCount() ?? defaultMin, source[maxKeyword]?.AsCount() ?? int.MaxValue);

    private SchemaSource? Since(Draft first, string keyword) => draft >= first ? source[keyword] : null;

    private Subschema? Schema(SchemaSource? keyword) => keyword is null ? null : compile(keyword);

    private Subschema[] Schemas(SchemaSource? keyword)
    {
        if (keyword is null) return [];
        return keyword.AsArray() is { Count: > 0 } items ? [.. items.Select(compile)] : throw keyword.Invalid("at least one schema");
    }

    private static Subschema Requiring(SchemaSource names) =>
        new(names.Location) { Object = ObjectKeywords.None with { Required = ReadNames(names) } };

    private static HashSet<string> ReadNames(SchemaSource names) => [.. names.AsArray().Select(name => name.AsString())];

    private static IEnumerable<KeyValuePair<string, SchemaSource>> Members(SchemaSource? keyword) =>
        keyword?.AsObject() ?? Enumerable.Empty<KeyValuePair<string, SchemaSource>>();
}
