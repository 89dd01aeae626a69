namespace ActorBroker.Schemas.Json;

/// <summary>Compares the keywords for numbers and strings.</summary>
internal static class ScalarRules
{
    public static IEnumerable<Incompatibility> CompareNumbers(ValueSet values, Subschema reader, SchemaComparison comparison)
    {
        foreach (var bound in reader.Bounds)
        {
            if (!values.Bounds.Any(written => written.Implies(bound)))
                yield return comparison.Messages.Constraint(reader, bound.Keyword, $"the number to be {bound}");
        }
        if (reader.MultipleOf is not { } divisor) yield break;
        var factors = values.Scan().Select(schema => schema.MultipleOf).OfType<JsonNumber>().ToList();
        if (values.Types == JsonTypes.Integer) factors.Add(JsonNumber.One);
        comparison.Budget.Spend(factors.Count * divisor.Digits.Length);
        if (!factors.Any(factor => factor.IsMultipleOf(divisor)))
            yield return comparison.Messages.Constraint(reader, "multipleOf", $"the number to be a multiple of {divisor}");
    }

    public static IEnumerable<Incompatibility> CompareStrings(ValueSet values, Subschema reader, SchemaComparison comparison)
    {
        foreach (var problem in comparison.Messages.Counts(reader, values.Length, reader.Length, "Length", "the length"))
            yield return problem;
        if (reader.Pattern is not { } pattern) yield break;
        if (!values.Scan().Any(schema => schema.Pattern?.IsSame(pattern, comparison.Budget) ?? false))
            yield return comparison.Messages.Unproven(reader, "pattern");
    }

    public static bool IsContradictory(ValueSet values)
    {
        if (values.Types == JsonTypes.String) return values.Length.IsEmpty;
        if (!values.Types.Overlaps(JsonTypes.Number)) return false;
        if (values.Types == JsonTypes.Fraction && values.Scan().Any(schema => schema.MultipleOf is { IsInteger: true })) return true;
        return values.Bounds.Any(bound => values.Bounds.Any(bound.Contradicts));
    }
}
