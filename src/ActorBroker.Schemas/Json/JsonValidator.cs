using System.Runtime.InteropServices;
using System.Text.Json;

namespace ActorBroker.Schemas.Json;

/// <summary>Validates values within a step budget. It serves one operation, and is not thread-safe.</summary>
/// <remarks>A parameter named <c>evaluated</c> collects the positions of the properties or items that some keyword has covered. It is null
/// unless an enclosing <c>unevaluatedProperties</c> or <c>unevaluatedItems</c> needs it.</remarks>
internal sealed class JsonValidator(StepBudget budget)
{
    private int _depth;

    // The most recent equality key. The alternatives of a union tend to compare the same value with their constants.
    private (JsonElement Value, string Key)? _lastKey;

    /// <summary>Returns null if the value is valid.</summary>
    /// <exception cref="TooComplexException">The budget or the depth limit was exceeded.</exception>
    public Violation? Validate(Subschema schema, JsonElement value)
    {
        if (value.ValueKind == JsonValueKind.Number) budget.SpendOnText(JsonMarshal.GetRawUtf8Value(value).Length);
        return Apply(schema, value, value.JsonType(), evaluated: null);
    }

    private Violation? Apply(Subschema schema, JsonElement value, JsonTypes type, HashSet<int>? evaluated)
    {
        budget.Spend(2);
        if (schema.PossibleTypes == JsonTypes.None) return new($"is not allowed by the schema");
        if (!schema.PossibleTypes.Overlaps(type)) return new($"has type {type}, but the schema expects {schema.PossibleTypes}");
        if (_depth == JsonLimits.MaxValidationDepth) throw new TooComplexException();
        var unevaluated = type switch
        {
            JsonTypes.Object => schema.Object?.Unevaluated,
            JsonTypes.Array => schema.Array?.Unevaluated,
            _ => null,
        };

        // The positions are kept apart, because the caller may only see them if this whole subschema matches.
        HashSet<int>? covered = evaluated is null && unevaluated is null ? null : [];
        _depth++;
        var violation = CheckValues(schema, value)
            ?? CheckTypeKeywords(schema, value, type, covered)
            ?? CheckCombinators(schema, value, type, covered)
            ?? (unevaluated is null ? null : CheckUnevaluated(unevaluated, value, covered!));
        _depth--;
        if (violation is not null || evaluated is null) return violation;
        budget.Spend(covered!.Count);
        evaluated.UnionWith(covered);
        return null;
    }

    private Violation? CheckValues(Subschema schema, JsonElement value) =>
        schema.Values is { } values && !values.ContainsKey(KeyOf(value))
            ? new($"is not one of the allowed values: {values.Keys}")
            : null;

    private string KeyOf(JsonElement value)
    {
        // Spans are equal if they refer to the same memory.
        if (_lastKey is var (last, key) && JsonMarshal.GetRawUtf8Value(last) == JsonMarshal.GetRawUtf8Value(value))
        {
            budget.SpendOnText(key.Length);
            return key;
        }
        _lastKey = (value, CompactJson.EqualityKey(value, budget));
        return _lastKey.Value.Key;
    }

    private Violation? CheckTypeKeywords(Subschema schema, JsonElement value, JsonTypes type, HashSet<int>? evaluated) => type switch
    {
        JsonTypes.Integer or JsonTypes.Fraction => CheckNumber(schema, value),
        JsonTypes.String => CheckString(schema, value),
        JsonTypes.Array when schema.Array is { } array =>
            CheckItems(array, value, evaluated) ?? CheckContains(array, value, evaluated) ?? CheckUnique(array, value),
        JsonTypes.Object when schema.Object is { } keywords =>
            CheckProperties(keywords, value, evaluated) ?? CheckDependents(keywords, value, evaluated),
        _ => null,
    };

    private Violation? CheckNumber(Subschema schema, JsonElement value)
    {
        if (schema.Bounds is [] && schema.MultipleOf is null) return null;
        budget.SpendOnText(JsonMarshal.GetRawUtf8Value(value).Length);
        var number = JsonNumber.Of(value);
        foreach (var bound in schema.Bounds)
            if (!bound.Allows(number)) return new($"must be {bound}");
        if (schema.MultipleOf is not { } divisor) return null;
        budget.Spend(4 + number.Digits.Length + divisor.Digits.Length);
        return number.IsMultipleOf(divisor) ? null : new($"must be a multiple of {divisor}");
    }

    private Violation? CheckString(Subschema schema, JsonElement value)
    {
        if (schema.Length == CountRange.Any && schema.Pattern is null) return null;
        budget.SpendOnText(JsonMarshal.GetRawUtf8Value(value).Length);
        var text = value.GetString()!;
        var length = text.Length;
        foreach (var unit in text)
            if (char.IsLowSurrogate(unit)) length--;
        if (!schema.Length.Contains(length)) return new($"has length {length}, but the schema expects {schema.Length}");
        return schema.Pattern is { } pattern && !pattern.IsMatch(text, budget) ? new($"does not match the pattern '{pattern}'") : null;
    }

    private Violation? CheckItems(ArrayKeywords array, JsonElement value, HashSet<int>? evaluated)
    {
        var count = value.GetArrayLength();
        if (!array.Count.Contains(count)) return new($"has length {count}, but the schema expects {array.Count}");
        var index = 0;
        foreach (var item in value.EnumerateArray())
        {
            if (array.ItemAt(index) is not { } schema) break;
            if (Validate(schema, item) is { } violation) return violation.Within(index);
            evaluated?.Add(index);
            index++;
        }
        return null;
    }

    private Violation? CheckContains(ArrayKeywords array, JsonElement value, HashSet<int>? evaluated)
    {
        if (array.Contains is null) return null;
        var matches = 0;
        foreach (var (index, item) in value.EnumerateArray().Index())
        {
            if (Validate(array.Contains, item) is not null) continue;
            matches++;
            if (array.ContainsEvaluates) evaluated?.Add(index);
        }
        if (array.ContainsCount.Contains(matches)) return null;
        return new($"matches 'contains' with {matches} of its items, but the schema expects {array.ContainsCount}");
    }

    private Violation? CheckUnique(ArrayKeywords array, JsonElement value)
    {
        if (!array.IsUnique || value.GetArrayLength() < 2) return null;
        var seen = new HashSet<string>();
        foreach (var item in value.EnumerateArray())
            if (!seen.Add(CompactJson.EqualityKey(item, budget))) return new Violation($"duplicates an earlier item").Within(seen.Count);
        return null;
    }

    private Violation? CheckProperties(ObjectKeywords keywords, JsonElement value, HashSet<int>? evaluated)
    {
        var count = value.GetPropertyCount();
        if (!keywords.Count.Contains(count)) return new($"has a property count of {count}, but the schema expects {keywords.Count}");
        var schemas = new List<Subschema>();
        var required = 0;
        var index = 0;
        foreach (var property in value.EnumerateObject())
        {
            var name = NameOf(property);
            if (keywords.Names is { } names && !IsValidName(names, name)) return new($"has a property with the invalid name '{name}'");
            if (keywords.Required.Contains(name)) required++;
            schemas.Clear();
            keywords.CollectSchemas(name, schemas, budget);
            foreach (var schema in schemas)
                if (Validate(schema, property.Value) is { } violation) return violation.Within(name);
            if (schemas.Count > 0) evaluated?.Add(index);
            index++;
        }

        // Counting is enough, because the parser has rejected duplicate names.
        if (required == keywords.Required.Count) return null;
        var present = NamesOf(value);
        return new($"is missing the required property '{keywords.Required.First(name => !Has(present, name))}'");
    }

    private Violation? CheckDependents(ObjectKeywords keywords, JsonElement value, HashSet<int>? evaluated)
    {
        if (keywords.Dependents is []) return null;
        var present = NamesOf(value);
        foreach (var (name, schema) in keywords.Dependents)
            if (Has(present, name) && Apply(schema, value, JsonTypes.Object, evaluated) is { } violation) return violation;
        return null;
    }

    private Violation? CheckCombinators(Subschema schema, JsonElement value, JsonTypes type, HashSet<int>? evaluated)
    {
        foreach (var part in schema.AllOf)
            if (Apply(part, value, type, evaluated) is { } violation) return violation;
        if (schema.Not is { } not && Apply(not, value, type, evaluated: null) is null) return new($"matches the schema in 'not'");
        if (schema.Conditional is var (condition, then, otherwise))
        {
            var branch = Apply(condition, value, type, evaluated) is null ? then : otherwise;
            if (Apply(branch, value, type, evaluated) is { } violation) return violation;
        }
        return CheckAlternatives(schema.AnyOf, isExclusive: false, value, type, evaluated)
            ?? CheckAlternatives(schema.OneOf, isExclusive: true, value, type, evaluated);
    }

    private Violation? CheckAlternatives(Subschema[] schemas, bool isExclusive, JsonElement value, JsonTypes type, HashSet<int>? evaluated)
    {
        if (schemas is []) return null;
        var isMatched = false;
        var candidates = 0;
        Violation? violation = null;
        foreach (var schema in schemas)
        {
            budget.Spend();
            if (!schema.PossibleTypes.Overlaps(type)) continue;
            candidates++;
            violation = Apply(schema, value, type, evaluated);
            if (violation is not null) continue;
            if (isExclusive && isMatched) return new($"matches more than one alternative of 'oneOf'");
            if (!isExclusive && evaluated is null) return null;
            isMatched = true;
        }
        if (isMatched) return null;

        // For a nullable object, the field inside the object is more useful than the fact that no alternative matches.
        return candidates == 1 ? violation : new($"matches no alternative of '{(isExclusive ? "oneOf" : "anyOf")}'");
    }

    private Violation? CheckUnevaluated(Subschema schema, JsonElement value, HashSet<int> evaluated)
    {
        var children = value.ValueKind == JsonValueKind.Object
            ? value.EnumerateObject().Select(property => ((object)NameOf(property), property.Value))
            : value.EnumerateArray().Select((item, index) => ((object)index, item));
        foreach (var (index, (segment, child)) in children.Index())
        {
            budget.Spend();
            if (evaluated.Add(index) && Validate(schema, child) is { } violation) return violation.Within(segment);
        }
        return null;
    }

    private bool IsValidName(Subschema schema, string name)
    {
        budget.Spend(8 + name.Length);
        return Validate(schema, JsonElement.Parse($"\"{JsonEncodedText.Encode(name)}\"")) is null;
    }

    private HashSet<string> NamesOf(JsonElement value) => [.. value.EnumerateObject().Select(NameOf)];

    private string NameOf(JsonProperty property)
    {
        budget.SpendOnText(JsonMarshal.GetRawUtf8PropertyName(property).Length);
        return property.Name;
    }

    private bool Has(HashSet<string> names, string name)
    {
        budget.SpendOnText(name.Length);
        return names.Contains(name);
    }
}
