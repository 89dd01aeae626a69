using System.Text.Json;

namespace ActorBroker.Schemas.Json;

/// <summary>Tries to prove that every value that is valid for the writer's schema is valid for the reader's. Whatever it can't prove is an
/// incompatibility. This class handles types, enums, combinators and recursion, and leaves the other keywords to the rule classes.
/// </summary>
internal sealed class SchemaComparison
{
    // How many levels of required properties to search for a discriminator that tells two alternatives apart.
    private const int DiscriminatorDepth = 2;

    private readonly JsonValidator _validator;
    private readonly SchemaEquivalence _equivalence;
    private readonly Dictionary<Goal, Incompatibility[]> _goals = [];
    private readonly Dictionary<(ValueSet, Subschema), Incompatibility[]> _results = [];

    // The goals that are in progress or proven, in the order in which they began. A goal in progress is assumed to hold for nested values,
    // which is sound because values are finite. If it fails, the later goals may have relied on it, and are forgotten.
    private readonly Stack<Goal> _assumed = [];
    private int _depth;

    private SchemaComparison(SchemaRole newer)
    {
        _validator = new JsonValidator(Budget);
        _equivalence = new SchemaEquivalence(Budget);
        Messages = new ComparisonMessages(newer, Budget);
    }

    public StepBudget Budget { get; } = new(JsonLimits.ComparisonSteps);
    public ComparisonMessages Messages { get; }

    public static IReadOnlyList<Incompatibility> Run(Subschema writer, Subschema reader, SchemaRole newer)
    {
        try
        {
            return new SchemaComparison(newer).Compare([writer], reader);
        }
        catch (TooComplexException)
        {
            return [ComparisonMessages.TooComplex];
        }
        catch (UnsupportedPatternException e)
        {
            return [new("#", e.Message, "Rewrite the pattern, or register the schema with the compatibility level NONE.")];
        }
    }

    /// <summary>Compares the schemas of a whole value: the root, a property, a property name or an item.</summary>
    /// <param name="writers">The subschemas that the written value matches. Empty if it can be anything.</param>
    public Incompatibility[] Compare(IEnumerable<Subschema> writers, Subschema reader, JsonTypes types = JsonTypes.Any)
    {
        var goal = new Goal([.. writers], reader, types);
        Budget.Spend(1 + goal.Writers.Length);
        if (_goals.TryGetValue(goal, out var problems)) return problems;
        var earlier = _assumed.Count;
        _goals[goal] = [];
        _assumed.Push(goal);
        var values = ValueSet.Of(goal.Writers, Budget).OfType(types);
        problems = IsUnchanged(values, reader) ? [] : Collect(CompareEachType(values, reader));
        if (problems is []) return problems;
        while (_assumed.Count > earlier) _goals.Remove(_assumed.Pop());
        _goals[goal] = problems;
        return problems;
    }

    /// <summary>Compares values of a single type with a subschema, without splitting them into their alternatives.</summary>
    public Incompatibility[] CompareInPlace(ValueSet values, Subschema reader)
    {
        Budget.Spend(4);
        if (values.Types == JsonTypes.None || IsUnchanged(values, reader)) return [];
        if (_results.TryGetValue((values, reader), out var problems)) return problems;
        Descend();
        problems = Collect(values.Members(_validator) is { } members ? CompareMembers(members, reader) : CompareKeywords(values, reader));
        _depth--;

        // A value set is used only within the goal that created it, so this result doesn't outlive its assumptions.
        _results[(values, reader)] = problems;
        return problems;
    }

    /// <summary>Whether the set provably has no members.</summary>
    public bool IsEmpty(ValueSet values, int propertyDepth = DiscriminatorDepth)
    {
        Descend();
        var isEmpty = values.Members(_validator) is { } members
            ? !members.Any()
            : values.Types.Each().All(type => IsContradictory(values.OfType(type), propertyDepth))
                || (values.CanSplit && values.Split().All(part => IsEmpty(part, propertyDepth)));
        _depth--;
        return isEmpty;
    }

    private bool IsContradictory(ValueSet values, int propertyDepth)
    {
        var hasNoValue = values.Types switch
        {
            JsonTypes.Array => values.ItemCount.IsEmpty,
            JsonTypes.Object => values.PropertyCount.IsEmpty || (propertyDepth > 0 && HasImpossibleProperty(values, propertyDepth)),
            _ => ScalarRules.IsContradictory(values),
        };
        if (hasNoValue) return true;
        var unrestricted = values.WithoutExclusions();
        Budget.Spend(values.Excluded.Count());
        return values.Excluded.Any(excluded => excluded.PossibleTypes.Overlaps(values.Types) && IsUnchanged(values, excluded))
            || values.Excluded.Any(excluded => excluded.PossibleTypes.Overlaps(values.Types) && Covers(excluded, unrestricted));
    }

    private bool HasImpossibleProperty(ValueSet values, int propertyDepth) =>
        values.Objects.SelectMany(keywords => keywords.Required)
            .Any(name => IsEmpty(ValueSet.Of(values.PropertySchemas(name), Budget), propertyDepth - 1));

    private bool Covers(Subschema schema, ValueSet values) => CompareInPlace(values, schema) is [];

    private bool IsUnchanged(ValueSet values, Subschema reader) =>
        _equivalence.AreEquivalent(Subschema.Anything, reader) || values.Schemas.Any(writer => _equivalence.AreEquivalent(writer, reader));

    private IEnumerable<Incompatibility> CompareEachType(ValueSet values, Subschema reader)
    {
        var rejected = (values.Types & ~reader.PossibleTypes).Each().Where(type => !IsEmpty(values.OfType(type)));
        var rejectedTypes = rejected.Aggregate(JsonTypes.None, (all, type) => all | type);
        if (rejectedTypes != JsonTypes.None) yield return Messages.Type(reader, rejectedTypes);
        foreach (var type in (values.Types & reader.PossibleTypes).Each())
            foreach (var problem in CompareEachAlternative(values.OfType(type), reader)) yield return problem;
    }

    // Splitting multiplies the work, so it happens only when the writer's other keywords are not enough.
    private Incompatibility[] CompareEachAlternative(ValueSet values, Subschema reader)
    {
        var problems = CompareInPlace(values, reader);
        if (problems is []) return problems;
        if (!values.CanSplit) return IsEmpty(values) ? [] : problems;
        Descend();
        problems = values.Split().Select(part => CompareEachAlternative(part, reader)).FirstOrDefault(found => found is not []) ?? [];
        _depth--;
        return problems;
    }

    private IEnumerable<Incompatibility> CompareMembers(IEnumerable<JsonElement> members, Subschema reader) =>
        members.Where(member => _validator.Validate(reader, member) is not null).Select(member => Messages.Value(reader, member));

    private IEnumerable<Incompatibility> CompareKeywords(ValueSet values, Subschema reader)
    {
        if (!reader.PossibleTypes.Overlaps(values.Types)) return [Messages.Type(reader, values.Types)];
        if (reader.Values is not null) return [Messages.Enum(reader)];
        var problems = values.Types switch
        {
            JsonTypes.Array => new ArrayRules(this, values, reader).Compare(),
            JsonTypes.Object => new ObjectRules(this, values, reader).Compare(),
            JsonTypes.String => ScalarRules.CompareStrings(values, reader, this),
            _ => ScalarRules.CompareNumbers(values, reader, this),
        };
        return problems.Concat(CompareCombinators(values, reader));
    }

    private IEnumerable<Incompatibility> CompareCombinators(ValueSet values, Subschema reader)
    {
        foreach (var problem in reader.AllOf.SelectMany(part => CompareInPlace(values, part))) yield return problem;
        foreach (var problem in CompareAlternatives(values, reader, reader.AnyOf, "anyOf")) yield return problem;
        foreach (var problem in CompareAlternatives(values, reader, reader.OneOf, "oneOf")) yield return problem;
        if (reader.Not is { } not && !IsEmpty(values.And(not))) yield return Messages.Unproven(reader, "not");
        if (reader.Conditional is not var (condition, then, otherwise)) yield break;
        foreach (var problem in CompareBranch(values.And(condition), then)) yield return problem;
        foreach (var problem in CompareBranch(values.Except(condition), otherwise)) yield return problem;
    }

    private Incompatibility[] CompareBranch(ValueSet values, Subschema branch) =>
        CompareInPlace(values, branch) is not [] and var problems && !IsEmpty(values) ? problems : [];

    private Incompatibility[] CompareAlternatives(ValueSet values, Subschema reader, Subschema[] alternatives, string keyword)
    {
        if (alternatives is []) return [];
        Budget.Spend(alternatives.Length);
        var candidates = Array.FindAll(alternatives, alternative => alternative.PossibleTypes.Overlaps(values.Types));
        if (candidates is [var onlyOfType]) return CompareInPlace(values, onlyOfType);
        var unchanged = Array.Find(candidates, candidate => IsUnchanged(values, candidate));
        if (keyword == "anyOf" && (unchanged is not null || candidates.Any(candidate => Covers(candidate, values)))) return [];
        var overlapping = candidates.Where(candidate => candidate == unchanged || !IsEmpty(values.And(candidate))).Take(2).ToList();
        if (overlapping is [var only]) return CompareInPlace(values, only);
        if (overlapping is [var first, var second] && (unchanged is not null || overlapping.Any(candidate => Covers(candidate, values))))
            return [Messages.Overlap(reader, first, second)];
        return [Messages.NoAlternative(reader, keyword, values.Types)];
    }

    private void Descend()
    {
        Budget.Spend(4);
        _depth++;
        if (_depth > JsonLimits.MaxComparisonDepth) throw new TooComplexException();
    }

    private Incompatibility[] Collect(IEnumerable<Incompatibility> problems)
    {
        var distinct = new List<Incompatibility>();
        foreach (var problem in problems)
        {
            Budget.Spend(1 + distinct.Count / 4);
            if (!distinct.Contains(problem)) distinct.Add(problem);
            if (distinct.Count == SchemaLimits.MaxIncompatibilities) break;
        }
        return [.. distinct];
    }

    /// <summary>The claim that all values of these types that match the writers also match the reader.</summary>
    private sealed record Goal(Subschema[] Writers, Subschema Reader, JsonTypes Types)
    {
        public bool Equals(Goal? other) => other?.Reader == Reader && other.Types == Types && other.Writers.SequenceEqual(Writers);

        public override int GetHashCode() => Writers.Aggregate(Reader.GetHashCode(), HashCode.Combine);
    }
}
