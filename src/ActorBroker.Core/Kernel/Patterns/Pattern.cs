namespace ActorBroker.Core.Patterns;

/// <summary>A regular expression of a client, in the syntax that Kafka reads (RE2/J). It must match a whole text. This class is not
/// thread-safe.</summary>
/// <remarks>
/// .NET's Regex gives some of these expressions another meaning, and it has no limit for its memory. This type builds Thompson's automaton
/// and follows all its states at once, so it never backtracks. The states are limited, and so are the steps for all texts together:
/// an instance serves one request.
/// </remarks>
internal sealed class Pattern
{
    /// <summary>An expression with the names of a thousand topics fits.</summary>
    private const int MaxNodes = 50_000;

    /// <summary>These steps take about a second. A common expression needs a few steps for each character of a text.</summary>
    private const int MaxSteps = 50_000_000;

    /// <summary>Beyond these steps, each character of a text allows steps in proportion to the length of the expression. Only counted
    /// repetitions can need more; with them, a few bytes would cost as much as a long expression.</summary>
    private const int FreeSteps = 500_000, StepsPerSign = 8;

    private readonly int _stepsPerPosition;
    private readonly State _accepted = new();
    private readonly State _start;
    private readonly Stack<State> _pending = [];
    private readonly List<State> _active = [];
    private int _nodes;
    private int _steps;

    /// <summary>Counts the positions in all texts. A state that has this number has been reached at the current position.</summary>
    private int _position;

    /// <summary>A state reads a character, checks an assertion, or only leads on to one or two other states.</summary>
    private sealed class State
    {
        public CharClass? Class { get; init; }

        public Func<int, int, bool>? Assertion { get; init; }

        public State? Next { get; set; }

        public State? Other { get; init; }

        public int ReachedAt { get; set; }
    }

    /// <exception cref="PatternException">The expression is invalid or too large.</exception>
    public Pattern(string expression)
    {
        _start = Build(new PatternParser(expression).Parse(), _accepted);
        _stepsPerPosition = StepsPerSign * (expression.Length + 1);
    }

    /// <exception cref="PatternException">The texts so far have needed too many steps.</exception>
    public bool IsMatch(string text)
    {
        _pending.Push(_start);
        var before = -1;
        foreach (var rune in text.EnumerateRunes())
        {
            Follow(before, rune.Value);
            foreach (var state in _active)
                if (state.Class!.Contains(rune.Value)) _pending.Push(state.Next!);
            if (_pending.Count == 0) return false;
            before = rune.Value;
        }
        Follow(before, after: -1);
        return _accepted.ReachedAt == _position;
    }

    /// <summary>Follows the pending states without reading a character, and collects the states that read the next one.</summary>
    private void Follow(int before, int after)
    {
        _position++;
        _active.Clear();
        while (_pending.TryPop(out var state))
        {
            if (state.ReachedAt == _position) continue;
            state.ReachedAt = _position;
            _steps += 1 + (state.Class?.Parts.Count ?? 0);
            if (state.Class is not null) _active.Add(state);
            else if (state.Next is { } next && state.Assertion?.Invoke(before, after) is not false) _pending.Push(next);
            if (state.Other is { } other) _pending.Push(other);
        }
        if (_steps > Math.Min(MaxSteps, FreeSteps + ((long)_position * _stepsPerPosition)))
            throw new PatternException("The regular expression needs too much time. Simplify it.");
    }

    /// <summary>Returns the first state of a node, whose last states lead to <paramref name="next"/>.</summary>
    private State Build(PatternNode node, State next)
    {
        if (++_nodes > MaxNodes) throw new PatternException("The regular expression is too large. Simplify it.");
        return node switch
        {
            PatternNode.Character character => new() { Class = character.Class, Next = next },
            PatternNode.Assertion assertion => new() { Assertion = assertion.Holds, Next = next },
            PatternNode.Sequence sequence => Enumerable.Reverse(sequence.Items).Aggregate(next, (rest, item) => Build(item, rest)),
            PatternNode.Choice choice =>
                choice.Options.Select(option => Build(option, next)).Aggregate((one, other) => new() { Next = one, Other = other }),
            _ => Repeat((PatternNode.Repetition)node, next),
        };
    }

    private State Repeat(PatternNode.Repetition repetition, State next)
    {
        var (item, min, max) = repetition;
        var first = next;
        if (max is null)
        {
            first = new() { Other = next };
            first.Next = Build(item, first);
        }
        for (var i = min; i < max; i++) first = new() { Next = Build(item, first), Other = next };
        for (var i = 0; i < min; i++) first = Build(item, first);
        return first;
    }
}

/// <summary>A regular expression is refused. The message is a short sentence without the expression.</summary>
internal sealed class PatternException(string message) : Exception(message);
