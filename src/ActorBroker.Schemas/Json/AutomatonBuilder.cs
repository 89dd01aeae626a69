namespace ActorBroker.Schemas.Json;

/// <summary>Turns a regular expression into an automaton, using Thompson's construction.</summary>
internal sealed class AutomatonBuilder
{
    private readonly List<PatternState> _states = [new(PatternOperation.Accept, Next: 0)];
    private readonly List<CountRange> _counts = [];

    public static PatternAutomaton Build(PatternTerm term)
    {
        var builder = new AutomatonBuilder();
        var start = builder.Emit(term, next: 0);
        return new PatternAutomaton([.. builder._states], start, [.. builder._counts]);
    }

    /// <summary>Returns an upper bound on the states of a term, without expanding its repetitions. The result saturates.</summary>
    /// <remarks>Terms that need no state count too, so that the result also bounds the work of <see cref="Build"/>.</remarks>
    public static long CountStates(PatternTerm term) => Math.Min(int.MaxValue, term switch
    {
        PatternTerm.Lookahead(var body, _) => 8 + CountStates(body),
        PatternTerm.Sequence(var terms) => 1 + terms.Sum(CountStates),
        PatternTerm.Alternation(var alternatives) => alternatives.Sum(CountStates) + alternatives.Count,
        PatternTerm.Repetition(var body, (var min, int.MaxValue)) => 1 + (Math.Max(min, 1) * CountStates(body)),
        PatternTerm.Repetition(var body, var (min, max)) => 1 + (max * CountStates(body)) + max - min,
        _ => 1,
    });

    // Returns the first state of an automaton that matches the term and then continues at the state 'next'.
    private int Emit(PatternTerm term, int next) => term switch
    {
        PatternTerm.Character(var set) => Add(new(PatternOperation.Character, next, Set: set)),
        PatternTerm.Assertion(var operation) => Add(new(operation, next)),
        PatternTerm.Lookahead(var body, var isNegated) =>
            Add(new(isNegated ? PatternOperation.NegativeLookahead : PatternOperation.Lookahead, next, Body: Build(body))),

        // An empty sequence takes a state too, so that the limit also stops repetitions of nothing.
        PatternTerm.Sequence([]) => Split(next, next),
        PatternTerm.Sequence(var terms) => Enumerable.Reverse(terms).Aggregate(next, (following, item) => Emit(item, following)),
        PatternTerm.Alternation(var alternatives) =>
            alternatives.Select(item => Emit(item, next)).Aggregate((first, second) => Split(first, second)),
        PatternTerm.Counter(var set, var count) => AddCounter(set, count, next),
        _ => EmitRepetition((PatternTerm.Repetition)term, next),
    };

    private int EmitRepetition(PatternTerm.Repetition repetition, int next)
    {
        var (body, (min, max)) = repetition;
        if (max == 0) return Split(next, next);
        var start = next;
        if (max == int.MaxValue)
        {
            var loop = Split(next, next);
            var iteration = Emit(body, loop);
            _states[loop] = _states[loop] with { Alternative = iteration };
            if (min == 0) return loop;

            // Entering the loop at its body accounts for one of the mandatory iterations.
            start = iteration;
            min--;
        }
        else
        {
            for (var optional = min; optional < max; optional++) start = Split(Emit(body, start), next);
        }
        for (var mandatory = 0; mandatory < min; mandatory++) start = Emit(body, start);
        return start;
    }

    private int Split(int first, int second) => Add(new(PatternOperation.Split, first, second));

    private int AddCounter(CharacterSet set, CountRange count, int next)
    {
        _counts.Add(count);
        return Add(new(PatternOperation.Counter, next, _counts.Count - 1, set));
    }

    private int Add(PatternState state)
    {
        _states.Add(state);
        return _states.Count - 1;
    }
}
