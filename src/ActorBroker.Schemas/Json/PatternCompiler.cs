namespace ActorBroker.Schemas.Json;

/// <summary>Turns the regular expressions of one schema into automata, using Thompson's construction.</summary>
internal sealed class PatternCompiler
{
    private readonly Dictionary<string, Pattern> _compiled = [];
    private int _remainingStates = JsonLimits.MaxPatternStates;

    /// <exception cref="InvalidSchemaException">The pattern is malformed, unsupported or too large.</exception>
    public Pattern Compile(string source, SchemaLocation location)
    {
        if (_compiled.TryGetValue(source, out var pattern)) return pattern;
        try
        {
            if (source.Length > JsonLimits.MaxPatternStates) throw TooLarge();
            pattern = Build(source, PatternParser.Parse(source));
        }
        catch (FormatException e)
        {
            throw new InvalidSchemaException($"Invalid pattern '{Excerpt.Of(source)}' at '{location}': {e.Message}.", e);
        }
        _compiled.Add(source, pattern);
        return pattern;
    }

    private Pattern Build(string source, PatternTerm term)
    {
        List<PatternState> states = [new(PatternOperation.Accept, Next: 0)];
        var start = Emit(term, next: 0, states);
        return new Pattern(source, [.. states], start);
    }

    // Returns the first state of an automaton that matches the term and then continues at the state 'next'.
    private int Emit(PatternTerm term, int next, List<PatternState> states) => term switch
    {
        PatternTerm.Character(var set) => Add(new(PatternOperation.Character, next, Set: set), states),
        PatternTerm.Assertion(var operation) => Add(new(operation, next), states),
        PatternTerm.Lookahead(var body, var isNegated) =>
            Add(new(isNegated ? PatternOperation.NegativeLookahead : PatternOperation.Lookahead, next, Body: Build("", body)), states),

        // An empty sequence takes a state too, so that the limit also stops repetitions of nothing.
        PatternTerm.Sequence([]) => Split(next, next, states),
        PatternTerm.Sequence(var terms) => Enumerable.Reverse(terms).Aggregate(next, (following, item) => Emit(item, following, states)),
        PatternTerm.Alternation(var alternatives) =>
            alternatives.Select(item => Emit(item, next, states)).Aggregate((first, second) => Split(first, second, states)),
        _ => EmitRepetition((PatternTerm.Repetition)term, next, states),
    };

    private int EmitRepetition(PatternTerm.Repetition repetition, int next, List<PatternState> states)
    {
        var (body, (min, max)) = repetition;
        if (max == 0) return Split(next, next, states);
        var start = next;
        if (max == int.MaxValue)
        {
            var loop = Split(next, next, states);
            var iteration = Emit(body, loop, states);
            states[loop] = states[loop] with { Alternative = iteration };
            if (min == 0) return loop;

            // Entering the loop at its body accounts for one of the mandatory iterations.
            start = iteration;
            min--;
        }
        else
        {
            for (var optional = min; optional < max; optional++) start = Split(Emit(body, start, states), next, states);
        }
        for (var mandatory = 0; mandatory < min; mandatory++) start = Emit(body, start, states);
        return start;
    }

    private int Split(int first, int second, List<PatternState> states) => Add(new(PatternOperation.Split, first, second), states);

    private int Add(PatternState state, List<PatternState> states)
    {
        if (_remainingStates == 0) throw TooLarge();
        _remainingStates--;
        states.Add(state);
        return states.Count - 1;
    }

    private static FormatException TooLarge() =>
        new($"the schema's patterns need more than {JsonLimits.MaxPatternStates} states; use 'maxLength' instead of large counts");
}
