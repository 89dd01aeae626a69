namespace ActorBroker.Schemas.Json;

/// <summary>Compares the arrays that the writer can produce with the array keywords of one of the reader's subschemas.</summary>
internal sealed class ArrayRules(SchemaComparison comparison, ValueSet values, Subschema reader)
{
    public IEnumerable<Incompatibility> Compare()
    {
        if (reader.Array is not { } array) yield break;
        var messages = comparison.Messages;
        var count = values.ItemCount;
        foreach (var problem in messages.Counts(reader, count, array.Count, "Items", "the number of items")) yield return problem;
        if (array.IsUnique && count.Max > 1 && !values.Arrays.Any(written => written.IsUnique))
            yield return messages.Constraint(reader, "uniqueItems", "the items to be unique");

        // The position after the longest tuple stands for all later positions.
        var last = values.Arrays.Append(array).Max(keywords => keywords.Prefix.Length);
        for (var index = 0; index <= last && index < count.Max; index++)
            foreach (var problem in CompareItem(array, index)) yield return problem;
        if (array.Contains is { } contains && !ImpliesContains(contains, array.ContainsCount))
            yield return messages.Unproven(reader, "contains");
        if (array.Unevaluated is { } unevaluated && comparison.Compare([], unevaluated) is not [])
            yield return messages.Unevaluated(reader, "unevaluatedItems", "items");
    }

    private Incompatibility[] CompareItem(ArrayKeywords array, int index)
    {
        comparison.Budget.Spend();
        if (array.ItemAt(index) is not { } item) return [];
        var writers = values.Arrays.Select(written => written.ItemAt(index)).OfType<Subschema>().ToList();
        var problems = comparison.Compare(writers, item);
        if (problems is []) return problems;
        if (item.PossibleTypes == JsonTypes.None) return [comparison.Messages.ForbiddenItem(item, index)];
        return writers is [] ? [comparison.Messages.UnconstrainedItem(item)] : problems;
    }

    // A minimum carries over to a schema that matches more items, and a maximum to one that matches fewer.
    private bool ImpliesContains(Subschema contains, CountRange count)
    {
        var writers = values.Arrays.Where(written => written.Contains is not null).ToList();
        var hasMinimum = count.Min == 0
            || writers.Any(written => written.ContainsCount.Min >= count.Min && comparison.Compare([written.Contains!], contains) is []);
        var hasMaximum = count.Max >= values.ItemCount.Max
            || writers.Any(written => written.ContainsCount.Max <= count.Max && comparison.Compare([contains], written.Contains!) is []);
        return hasMinimum && hasMaximum;
    }
}
