using System.Collections.Immutable;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace ActorBroker.Schemas.Json;

/// <summary>The values of certain types that match all of some subschemas and none of some others. A comparison uses it for the values
/// that the writer can produce at one location. Ignoring any of its conditions only enlarges the set, which is always safe.</summary>
internal sealed class ValueSet
{
    private static readonly JsonElement[] Literals = [JsonElement.Parse("null"), JsonElement.Parse("true"), JsonElement.Parse("false")];

    private readonly StepBudget _budget;

    // The combinators of Schemas that Split has not yet resolved.
    private readonly ImmutableQueue<Choice> _choices;

    private ValueSet(JsonTypes types, Subschema[] schemas, ImmutableStack<Subschema> excluded, ImmutableQueue<Choice> choices,
        StepBudget budget)
    {
        Types = types;
        Schemas = schemas;
        Excluded = excluded;
        _choices = choices;
        _budget = budget;
    }

    public JsonTypes Types { get; }

    /// <summary>Subschemas that every value matches, including all that they reach through <c>allOf</c> and <c>$ref</c>.</summary>
    public Subschema[] Schemas { get; }

    /// <summary>Subschemas that no value matches.</summary>
    public ImmutableStack<Subschema> Excluded { get; }

    public bool CanSplit => !_choices.IsEmpty;
    public IEnumerable<ArrayKeywords> Arrays => Scan().Select(schema => schema.Array).OfType<ArrayKeywords>();
    public IEnumerable<ObjectKeywords> Objects => Scan().Select(schema => schema.Object).OfType<ObjectKeywords>();
    public IEnumerable<NumberBound> Bounds => Scan().SelectMany(schema => schema.Bounds);
    public CountRange Length => Intersect(Scan().Select(schema => schema.Length));
    public CountRange ItemCount => Intersect(Arrays.Select(array => array.Count).Concat(Arrays.Select(TupleLength)));

    public CountRange PropertyCount =>
        Intersect(Objects.Select(keywords => keywords.Count.Intersect(new(keywords.Required.Count, int.MaxValue))));

    public static ValueSet Of(IEnumerable<Subschema> schemas, StepBudget budget) =>
        new ValueSet(JsonTypes.Any, [], [], [], budget).And(schemas);

    public ValueSet OfType(JsonTypes types) => new(Types & types, Schemas, Excluded, _choices, _budget);

    public ValueSet WithoutExclusions() => new(Types, Schemas, [], _choices, _budget);

    public ValueSet Except(params IEnumerable<Subschema> schemas)
    {
        var excluded = Excluded;
        foreach (var schema in schemas)
        {
            _budget.Spend();
            excluded = excluded.Push(schema);
        }
        return new(Types, Schemas, excluded, _choices, _budget);
    }

    public ValueSet And(params IEnumerable<Subschema> schemas)
    {
        _budget.Spend(4 + Schemas.Length);
        var types = Types;
        var all = Schemas.ToList();
        var seen = Schemas.ToHashSet();
        var excluded = Excluded;
        var choices = _choices;
        var pending = new Queue<Subschema>(schemas);
        while (pending.TryDequeue(out var schema))
        {
            _budget.Spend();
            if (!seen.Add(schema)) continue;
            all.Add(schema);
            types &= schema.PossibleTypes;
            foreach (var part in schema.AllOf) pending.Enqueue(part);
            if (schema.Not is { } not) excluded = excluded.Push(not);
            if (schema.AnyOf is not []) choices = choices.Enqueue(values => schema.AnyOf.Select(alternative => values.And(alternative)));
            if (schema.OneOf is not []) choices = choices.Enqueue(values => values.SplitExclusively(schema.OneOf));
            if (schema.Conditional is var (condition, then, otherwise))
                choices = choices.Enqueue(values => [values.And(condition, then), values.Except(condition).And(otherwise)]);
        }
        return new(types, [.. all], excluded, choices, _budget);
    }

    /// <summary>Returns one subset for each alternative of the next combinator. Together they cover this set.</summary>
    public IEnumerable<ValueSet> Split()
    {
        var remaining = _choices.Dequeue(out var choice);
        return choice(new(Types, Schemas, Excluded, remaining, _budget));
    }

    /// <summary>Returns the exact members if an enum or the type makes the set finite, and otherwise null.</summary>
    public IEnumerable<JsonElement>? Members(JsonValidator validator)
    {
        var candidates = Types.Overlaps(~(JsonTypes.Null | JsonTypes.Boolean))
            ? Scan().Select(schema => schema.Values).MinBy(values => values?.Count)?.Values.AsEnumerable()
            : Literals;
        return candidates?.Where(value => Contains(value, validator));
    }

    public bool Requires(string name) => Objects.Any(keywords =>
    {
        _budget.SpendOnText(name.Length);
        return keywords.Required.Contains(name);
    });

    /// <summary>The subschemas that the value of a property must match.</summary>
    public List<Subschema> PropertySchemas(string name)
    {
        var schemas = new List<Subschema>();
        foreach (var keywords in Objects) keywords.CollectSchemas(name, schemas, _budget);
        return schemas;
    }

    /// <summary>Returns <see cref="Schemas"/> and charges the budget for a pass over them.</summary>
    public Subschema[] Scan()
    {
        _budget.Spend(1 + Schemas.Length);
        return Schemas;
    }

    private bool Contains(JsonElement value, JsonValidator validator)
    {
        _budget.SpendOnText(JsonMarshal.GetRawUtf8Value(value).Length);
        return Types.Overlaps(value.JsonType())
            && Schemas.All(schema => validator.Validate(schema, value) is null)
            && Excluded.All(schema => validator.Validate(schema, value) is not null);
    }

    private IEnumerable<ValueSet> SplitExclusively(Subschema[] alternatives) =>
        alternatives.Select((chosen, index) => And(chosen).Except(alternatives.Where((_, other) => other != index)));

    private static CountRange TupleLength(ArrayKeywords array) =>
        array.Rest?.PossibleTypes == JsonTypes.None ? new(0, array.Prefix.Length) : CountRange.Any;

    private static CountRange Intersect(IEnumerable<CountRange> ranges) =>
        ranges.Aggregate(CountRange.Any, (all, range) => all.Intersect(range));

    private delegate IEnumerable<ValueSet> Choice(ValueSet values);
}
