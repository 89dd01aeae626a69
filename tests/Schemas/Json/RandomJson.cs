using System.Text.Json.Nodes;

namespace ActorBroker.Tests.Schemas.Json;

/// <summary>Generates schemas and values from a small vocabulary, so that values often match and keywords often interact.</summary>
internal sealed class RandomJson(int seed)
{
    private static readonly string[] Names = ["a", "b", "ab", "c"];
    private static readonly string[] Patterns = ["^a", "^b", "b$", "^[ac]+$"];
    private static readonly string[] Types = ["null", "boolean", "integer", "number", "string", "array", "object", "object"];
    private static readonly string[] Numbers = ["-1", "0", "0.5", "1", "1.5", "2", "3", "4", "6"];
    private static readonly string[] Scalars = [.. Numbers, "null", "true", "false", "''", "'a'", "'b'", "'ab'", "'cca'"];

    private readonly Random _random = new(seed);
    private readonly bool _isModern = seed % 2 == 0;

    private string Definitions => _isModern ? "$defs" : "definitions";

    public JsonObject Schema()
    {
        var root = Keywords(depth: 2, canRefer: true);
        root[Definitions] = new JsonObject { ["shared"] = Keywords(depth: 2, canRefer: false) };
        if (_isModern) root["$schema"] = "https://json-schema.org/draft/2020-12/schema";
        return root;
    }

    /// <summary>Returns a copy in which one subschema has gained, lost or changed a keyword.</summary>
    public JsonObject Mutate(JsonObject schema)
    {
        var copy = schema.DeepClone().AsObject();
        var target = Pick([.. Subschemas(copy)]);
        var removable = target.Select(keyword => keyword.Key).Where(key => key != "$schema" && key != Definitions).ToArray();
        if (removable.Length > 0 && _random.Next(2) == 0) target.Remove(Pick(removable));
        else AddKeyword(target, depth: 1, canRefer: false);
        return copy;
    }

    public string Value(int depth = 3) => _random.Next(depth == 0 ? 1 : 4) switch
    {
        0 => Pick(Scalars),
        1 => $"[{TestJson.Join(_random.Next(4), _ => Value(_random.Next(depth)))}]",
        _ => $"{{{string.Join(',', Some([.. Names, "z"]).Select(name => $"'{name}':{Value(_random.Next(depth))}"))}}}",
    };

    public byte[] Corrupt(byte[] original)
    {
        var bytes = original.ToList();
        for (var edits = _random.Next(1, 3); edits > 0 && bytes.Count > 0; edits--)
        {
            var index = _random.Next(bytes.Count);
            var insertion = TestJson.Utf8(Pick(["\\", "\\ud800", "e999999999", "-", "#", "%", "(", "[", "{", "'", "~", "/", "0", "é"]));
            var edit = _random.Next(3);
            if (edit == 0) bytes[index] = (byte)_random.Next(256);
            else if (edit == 1) bytes.RemoveAt(index);
            else bytes.InsertRange(index, insertion);
        }
        return [.. bytes];
    }

    public string Regex(int depth = 3) => _random.Next(depth == 0 ? 1 : 7) switch
    {
        0 => Pick(["a", "b", "1", ".", "[ab]", "[^a]", @"\d", @"\W", @"[\D1]", "[a-c1]", "^", "$", @"\b", @"\x61", "-"]),
        1 or 2 => Regex(depth - 1) + Regex(depth - 1),
        3 => $"({Regex(depth - 1)}|{Regex(depth - 1)})",
        4 => $"({Pick(["?=", "?!"])}{Regex(depth - 1)})",
        _ => $"(?:{Regex(depth - 1)}){Pick(["*", "+", "?", "{2}", "{0,2}", "{2,}", "{1,3}", "{0}"])}",
    };

    public string Text() => new(_random.GetItems<char>("aab1-", _random.Next(6)));

    private JsonObject Keywords(int depth, bool canRefer)
    {
        var schema = new JsonObject();
        if (_random.Next(2) == 0) schema["type"] = Pick(Types);
        for (var count = _random.Next(depth + 2); count > 0; count--) AddKeyword(schema, depth, canRefer);
        return schema;
    }

    // Only the schema of a property or an item may refer back, because other cycles are invalid.
    private JsonNode Child(int depth) => _random.Next(10) switch
    {
        0 => new JsonObject { ["$ref"] = "#" },
        1 => false,
        _ => InPlace(depth, canRefer: true),
    };

    private JsonObject InPlace(int depth, bool canRefer) =>
        canRefer && _random.Next(8) == 0 ? new() { ["$ref"] = $"#/{Definitions}/shared" } : Keywords(depth - 1, canRefer);

    private void AddKeyword(JsonObject schema, int depth, bool canRefer)
    {
        var choice = _random.Next(depth == 0 ? 8 : 24);
        if (choice < 8) AddAssertion(schema, choice);
        else if (choice < 17) AddChildren(schema, choice - 8, depth);
        else AddCombinator(schema, choice - 17, () => InPlace(depth, canRefer));
    }

    private void AddAssertion(JsonObject schema, int choice)
    {
        var (keyword, value) = choice switch
        {
            0 => ("type", $"[{string.Join(',', Some(Types).Append(Pick(Types)).Distinct().Select(type => $"'{type}'"))}]"),
            1 => ("enum", $"[{string.Join(',', Some(Scalars).Append(Value(1)).Distinct())}]"),
            2 => (Pick(["minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum"]), Pick(Numbers)),
            3 => (Pick(["min", "max"]) + Pick(["Length", "Items", "Properties"]), Pick(["0", "1", "2", "3"])),
            4 => Pick([("multipleOf", Pick(["0.5", "1", "2", "3"])), ("uniqueItems", "true"), ("const", Value(1))]),
            5 => ("pattern", $"'{Pick(Patterns)}'"),
            6 => ("required", $"['{Pick(Names)}']"),
            _ => ("additionalProperties", "false"),
        };
        schema[keyword] = JsonNode.Parse(TestJson.Quoted(value));
    }

    private void AddChildren(JsonObject schema, int choice, int depth)
    {
        if (choice < 3) schema["properties"] = Map(Some(Names), () => Child(depth));
        else if (choice == 3) schema["patternProperties"] = Map(Some(Patterns), () => Child(depth));
        else if (choice == 4) schema[Pick(["additionalProperties", "propertyNames"])] = Child(depth);
        else if (choice == 5) schema["items"] = Child(depth);
        else if (choice == 6) schema[_isModern ? "prefixItems" : "items"] = new JsonArray(Child(depth), Child(depth));
        else if (choice == 7) schema["contains"] = Child(depth);
        else if (!_isModern) schema["additionalItems"] = Child(depth);
        else if (schema.ContainsKey("contains")) schema[Pick(["minContains", "maxContains"])] = _random.Next(1, 3);
        else schema[Pick(["unevaluatedProperties", "unevaluatedItems"])] = Child(depth);
    }

    private void AddCombinator(JsonObject schema, int choice, Func<JsonNode> part)
    {
        if (choice < 3) schema[Pick(["allOf", "anyOf", "oneOf"])] = new JsonArray(part(), part());
        else if (choice == 3) schema["not"] = part();
        else if (choice == 4) schema[_isModern ? "dependentSchemas" : "dependencies"] = Map([Pick(Names)], part);
        else if (choice == 5) schema[_isModern ? "dependentRequired" : "dependencies"] = Map(["a"], () => new JsonArray(Pick(Names)));
        else foreach (var keyword in Some(["then", "else"]).Append("if")) schema[keyword] = part();
    }

    private static IEnumerable<JsonObject> Subschemas(JsonNode? node)
    {
        if (node is JsonArray array) return array.SelectMany(Subschemas);
        if (node is not JsonObject schema || schema.ContainsKey("$ref")) return [];
        return schema.SelectMany(keyword => keyword.Key switch
        {
            "enum" or "const" => [],
            "properties" or "patternProperties" or "definitions" or "$defs" or "dependencies" or "dependentSchemas"
                or "dependentRequired" =>
                keyword.Value!.AsObject().SelectMany(member => Subschemas(member.Value)),
            _ => Subschemas(keyword.Value),
        }).Append(schema);
    }

    private static JsonObject Map(IEnumerable<string> names, Func<JsonNode> value) =>
        new(names.Select(name => KeyValuePair.Create(name, (JsonNode?)value())));

    private T Pick<T>(T[] items) => items[_random.Next(items.Length)];

    private string[] Some(string[] items) => [.. items.Where(_ => _random.Next(5) < 2)];
}
