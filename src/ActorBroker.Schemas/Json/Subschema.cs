using System.Text.Json;

namespace ActorBroker.Schemas.Json;

/// <summary>A compiled subschema, in a form that is the same for all drafts. Keywords that don't affect validity are left out.</summary>
/// <remarks>It is immutable once <see cref="SchemaCompiler"/> has returned. Subschemas form a graph, in which every cycle passes through a
/// property or an item. A new keyword must also be added to <see cref="SchemaEquivalence"/>.</remarks>
internal sealed class Subschema(SchemaLocation location)
{
    /// <summary>The schema <c>true</c>, which is the meaning of an absent subschema.</summary>
    public static readonly Subschema Anything = new(new SchemaLocation(null, ""));

    public SchemaLocation Location { get; } = location;

    /// <summary>The <c>type</c> keyword. None for the schema <c>false</c>.</summary>
    public JsonTypes Types { get; set; } = JsonTypes.Any;

    /// <summary>A superset of the types of all valid values, which takes enums, references and combinators into account.</summary>
    public JsonTypes PossibleTypes { get; set; } = JsonTypes.Any;

    /// <summary>The values that <c>enum</c> and <c>const</c> allow, by <see cref="CompactJson.EqualityKey"/>.</summary>
    public Dictionary<string, JsonElement>? Values { get; set; }

    public NumberBound[] Bounds { get; set; } = [];
    public JsonNumber? MultipleOf { get; set; }

    /// <summary>The length of a string, in code points.</summary>
    public CountRange Length { get; set; } = CountRange.Any;

    public Pattern? Pattern { get; set; }
    public ArrayKeywords? Array { get; set; }
    public ObjectKeywords? Object { get; set; }

    /// <summary>The members of <c>allOf</c>, followed by the target of <c>$ref</c>.</summary>
    public Subschema[] AllOf { get; set; } = [];

    public Subschema[] AnyOf { get; set; } = [];
    public Subschema[] OneOf { get; set; } = [];
    public Subschema? Not { get; set; }
    public Conditional? Conditional { get; set; }

    /// <summary>The subschemas that apply to the same value as this one, rather than to a property or an item.</summary>
    public IEnumerable<Subschema> InPlaceSubschemas()
    {
        var dependents = Object?.Dependents.Select(dependent => dependent.Schema) ?? [];
        Subschema?[] single = [Not, Conditional?.If, Conditional?.Then, Conditional?.Else];
        return AllOf.Concat(AnyOf).Concat(OneOf).Concat(dependents).Concat(single.OfType<Subschema>());
    }
}

internal sealed record Conditional(Subschema If, Subschema Then, Subschema Else);

/// <summary>Inclusive limits on a count. A maximum of <see cref="int.MaxValue"/> means unlimited.</summary>
internal readonly record struct CountRange(int Min, int Max)
{
    public static readonly CountRange Any = new(0, int.MaxValue);

    public bool IsEmpty => Min > Max;

    public bool Contains(int count) => count >= Min && count <= Max;

    public CountRange Intersect(CountRange other) => new(Math.Max(Min, other.Min), Math.Min(Max, other.Max));

    public override string ToString()
    {
        if (Min == Max) return $"exactly {Min}";
        if (Max == int.MaxValue) return $"at least {Min}";
        return Min == 0 ? $"at most {Max}" : $"between {Min} and {Max}";
    }
}

internal sealed record ArrayKeywords
{
    public static readonly ArrayKeywords None = new();

    public CountRange Count { get; init; } = CountRange.Any;

    /// <summary>The schemas of a tuple's items: <c>prefixItems</c>, or the array form of <c>items</c>.</summary>
    public Subschema[] Prefix { get; init; } = [];

    /// <summary>The schema of the items after <see cref="Prefix"/>.</summary>
    public Subschema? Rest { get; init; }

    public bool IsUnique { get; init; }
    public Subschema? Contains { get; init; }
    public CountRange ContainsCount { get; init; } = new(1, int.MaxValue);

    /// <summary>Whether items that match <see cref="Contains"/> are exempt from <c>unevaluatedItems</c>, as they are since 2020-12.
    /// </summary>
    public bool ContainsEvaluates { get; init; }

    public Subschema? Unevaluated { get; init; }

    public Subschema? ItemAt(int index) => index < Prefix.Length ? Prefix[index] : Rest;
}

internal sealed record ObjectKeywords
{
    public static readonly ObjectKeywords None = new();

    public CountRange Count { get; init; } = CountRange.Any;
    public OrderedDictionary<string, Subschema> Properties { get; init; } = [];
    public (Pattern Pattern, Subschema Schema)[] Patterns { get; init; } = [];
    public Subschema? Additional { get; init; }
    public HashSet<string> Required { get; init; } = [];
    public Subschema? Names { get; init; }

    /// <summary>Schemas that apply to the object if it has a property. A list of dependent names becomes a schema that requires them.
    /// </summary>
    public (string Name, Subschema Schema)[] Dependents { get; init; } = [];

    public Subschema? Unevaluated { get; init; }

    /// <summary>Adds the schemas that a property's value must match.</summary>
    public void CollectSchemas(string name, List<Subschema> schemas, StepBudget budget)
    {
        var before = schemas.Count;
        budget.SpendOnText(name.Length);
        if (Properties.TryGetValue(name, out var declared)) schemas.Add(declared);
        foreach (var (pattern, schema) in Patterns)
            if (pattern.IsMatch(name, budget)) schemas.Add(schema);
        if (schemas.Count == before && Additional is not null) schemas.Add(Additional);
    }
}
