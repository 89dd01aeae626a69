using System.Text;

namespace ActorBroker.Schemas.Json;

/// <summary>Recognizes subschemas with the same keywords, following references. It lets a comparison accept unchanged parts of any size
/// and depth, including those that it has no rule for.</summary>
internal sealed class SchemaEquivalence(StepBudget budget)
{
    private readonly Dictionary<(Subschema, Subschema), bool> _results = [];
    private readonly Dictionary<Subschema, Outline> _outlines = [];

    // Each distinct text of an outline has a number, so that a long enum is compared only once.
    private readonly Dictionary<string, int> _keywordIds = [];

    public bool AreEquivalent(Subschema first, Subschema second)
    {
        budget.Spend();
        if (_results.TryGetValue((first, second), out var known)) return known;
        if (OutlineOf(first).KeywordsId != OutlineOf(second).KeywordsId) return false;

        // Every pair that must be equivalent, with the index of the pair that led to it.
        List<((Subschema First, Subschema Second) Pair, int Parent)> queue = [((first, second), -1)];
        HashSet<(Subschema, Subschema)> queued = [(first, second)];
        for (var index = 0; index < queue.Count; index++)
        {
            var pair = queue[index].Pair;
            var isKnown = _results.TryGetValue(pair, out known);
            if (isKnown && known) continue;
            var left = OutlineOf(pair.First);
            var right = OutlineOf(pair.Second);
            if (isKnown || left.KeywordsId != right.KeywordsId)
            {
                for (var ancestor = index; ancestor >= 0; ancestor = queue[ancestor].Parent) _results[queue[ancestor].Pair] = false;
                return false;
            }
            budget.Spend(2 * left.Children.Count);
            foreach (var children in left.Children.Zip(right.Children))
                if (queued.Add(children)) queue.Add((children, index));
        }
        foreach (var pair in queued) _results[pair] = true;
        return true;
    }

    private Outline OutlineOf(Subschema schema)
    {
        if (_outlines.TryGetValue(schema, out var outline)) return outline;
        var builder = new OutlineBuilder();
        builder.Add(schema);
        var keywords = builder.Keywords.ToString();
        budget.SpendOnText(keywords.Length);
        _keywordIds.TryAdd(keywords, _keywordIds.Count);
        outline = new Outline(_keywordIds[keywords], builder.Children);
        _outlines.Add(schema, outline);
        return outline;
    }

    /// <summary>Outlines with the same <paramref name="KeywordsId"/> have corresponding children at the same indexes.</summary>
    private sealed record Outline(int KeywordsId, List<Subschema> Children);

    private sealed class OutlineBuilder
    {
        public StringBuilder Keywords { get; } = new();
        public List<Subschema> Children { get; } = [];

        public void Add(Subschema schema)
        {
            AddValues("type", schema.Types, schema.Length, schema.MultipleOf);
            AddValues("bounds", schema.Bounds);
            if (schema.Pattern is { } pattern) AddValues("pattern", pattern.Source);
            if (schema.Values is { } values) AddValues("enum", values.Keys.Order(StringComparer.Ordinal));
            AddChildren("allOf", schema.AllOf);
            AddChildren("anyOf", schema.AnyOf);
            AddChildren("oneOf", schema.OneOf);
            AddChildren("not", schema.Not);
            if (schema.Conditional is var (condition, then, otherwise)) AddChildren("if", condition, then, otherwise);
            if (schema.Array is { } array) Add(array);
            if (schema.Object is { } keywords) Add(keywords);
        }

        private void Add(ArrayKeywords array)
        {
            AddValues("array", array.Count, array.IsUnique, array.ContainsCount, array.ContainsEvaluates);
            AddChildren("prefixItems", array.Prefix);
            AddChildren("items", array.Rest);
            AddChildren("contains", array.Contains);
            AddChildren("unevaluatedItems", array.Unevaluated);
        }

        private void Add(ObjectKeywords keywords)
        {
            AddValues("object", keywords.Count);
            AddValues("required", keywords.Required.Order(StringComparer.Ordinal));
            AddNamedChildren("properties", keywords.Properties.Select(property => (property.Key, property.Value)));
            AddNamedChildren("patternProperties", keywords.Patterns.Select(property => (property.Pattern.Source, property.Schema)));
            AddNamedChildren("dependencies", keywords.Dependents);
            AddChildren("additionalProperties", keywords.Additional);
            AddChildren("propertyNames", keywords.Names);
            AddChildren("unevaluatedProperties", keywords.Unevaluated);
        }

        private void AddNamedChildren(string keyword, IEnumerable<(string Name, Subschema Schema)> children)
        {
            foreach (var (name, child) in children.OrderBy(child => child.Name, StringComparer.Ordinal))
            {
                AddValues(keyword, name);
                Children.Add(child);
            }
        }

        private void AddChildren(string keyword, params IEnumerable<Subschema?> children)
        {
            foreach (var child in children.OfType<Subschema>())
            {
                AddValues(keyword);
                Children.Add(child);
            }
        }

        // Each value has a length prefix, so no name or pattern can be mistaken for other keywords.
        private void AddValues(string keyword, params IEnumerable<object?> values)
        {
            Keywords.Append(keyword);
            foreach (var text in values.Select(value => $"{value}")) Keywords.Append(' ').Append(text.Length).Append(':').Append(text);
            Keywords.Append(';');
        }
    }
}
