namespace ActorBroker.Schemas.Json;

/// <summary>A regular expression of a schema. One that can't be evaluated is still valid, and is compared by its text.</summary>
internal sealed class Pattern
{
    // Exactly one of these three is set: the automaton, the term of an automaton that is too large to keep, or the reason for having none.
    private readonly PatternAutomaton? _automaton;
    private readonly PatternTerm? _term;
    private readonly string? _unsupportedReason;

    /// <exception cref="FormatException">The pattern is malformed. The message is a clause that says why.</exception>
    public Pattern(string source)
    {
        Source = source;
        try
        {
            var term = source.Length <= JsonLimits.MaxPatternStates ? PatternParser.Parse(source) : throw TooLarge();
            var states = AutomatonBuilder.CountStates(term);
            States = states <= JsonLimits.MaxPatternStates ? (int)states : throw TooLarge();

            // A few characters can expand to thousands of states, and a schema's memory must stay proportional to its text.
            if (States <= 8 + (4 * source.Length)) _automaton = AutomatonBuilder.Build(term);
            else _term = term;
        }
        catch (NotSupportedException e)
        {
            _unsupportedReason = e.Message;
        }
    }

    public string Source { get; }

    /// <summary>An upper bound on the size of the automaton, or 0 if there is none.</summary>
    public int States { get; }

    /// <summary>Whether any part of the text matches.</summary>
    /// <exception cref="UnsupportedPatternException">The pattern can't be evaluated.</exception>
    public bool IsMatch(string text, StepBudget budget)
    {
        if (_automaton is not null) return _automaton.IsMatch(text, budget);
        if (_term is null) throw new UnsupportedPatternException($"The pattern '{this}' can't be evaluated: {_unsupportedReason}.");
        budget.Spend(4 * States);
        return AutomatonBuilder.Build(_term).IsMatch(text, budget);
    }

    /// <summary>Whether the patterns are known to begin with different literal text, like <c>^a_</c> and <c>^b_</c>, so that no string
    /// matches both.</summary>
    public bool Excludes(Pattern other, StepBudget budget) =>
        LiteralPrefix(budget).Zip(other.LiteralPrefix(budget)).Any(pair => pair.First != pair.Second);

    public bool IsSame(Pattern other, StepBudget budget)
    {
        budget.SpendOnText(Source.Length);
        return Source == other.Source;
    }

    public override string ToString() => Excerpt.Of(Source);

    private IEnumerable<int> LiteralPrefix(StepBudget budget) => _automaton?.LiteralPrefix(budget) ?? [];

    private static NotSupportedException TooLarge() => new($"it needs more than {JsonLimits.MaxPatternStates} states");
}

/// <summary>A value reached a pattern that can't be evaluated. It is not an ordinary mismatch, which <c>not</c> would turn into a match.
/// </summary>
internal sealed class UnsupportedPatternException(string message) : Exception(message);
