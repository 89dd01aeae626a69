using System.Collections;

namespace ActorBroker.Core.Patterns;

/// <summary>A regular expression of a client, in the syntax that Kafka reads (RE2/J). This class is not thread-safe.</summary>
/// <remarks>
/// .NET's Regex gives some of these expressions another meaning, and it has no limit for its memory. This type builds Thompson's automaton
/// and follows all its states at once, so it never backtracks. The states are limited, and so are the steps for all texts together:
/// an instance serves one request, and <see cref="Copy"/> gives one for the next.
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

    /// <summary>A search starts a match at each position, so even a short expression such as <c>.{0,50}x</c> has many active states. Each
    /// character of a searched text allows this many more steps.</summary>
    private const int SearchSteps = 150;

    /// <summary>Shorter texts, such as names, are not worth allocating <see cref="_startsNoMatch"/>.</summary>
    private const int LongText = 256;
    private const int AsciiCount = 128;

    private readonly int _stepsPerPosition;
    private readonly State _accepted;
    private readonly State _start;
    private readonly Stack<State> _pending = [];
    private readonly List<State> _active = [];

    /// <summary>The last position at which each state was reached, by its index.</summary>
    private readonly int[] _reachedAt;
    private int _nodes;
    private int _states;
    private int _steps;

    /// <summary>Counts the positions in all texts. The first is 1.</summary>
    private int _position;

    /// <summary>The pairs of ASCII characters between which no match can start, cached as searches encounter them. Skipping those
    /// makes a search for a rare text many times faster. Assertions depend on the preceding character, so one is not enough.</summary>
    private BitArray? _startsNoMatch;

    /// <summary>A state reads a character, checks an assertion, or only leads on to one or two other states. It does not change
    /// after the constructor of the pattern, so copies can share it.</summary>
    private sealed class State(int index)
    {
        public int Index { get; } = index;

        public CharClass? Class { get; init; }

        public Func<int, int, bool>? Assertion { get; init; }

        public State? Next { get; set; }

        public State? Other { get; init; }
    }

    /// <param name="flags">The letters of the flags that are on from the start, such as <c>i</c> to ignore case.</param>
    /// <exception cref="PatternException">The expression is invalid or too large.</exception>
    public Pattern(string expression, string flags = "")
    {
        _accepted = new(_states++);
        _start = Build(new PatternParser(expression, flags).Parse(), _accepted);
        _stepsPerPosition = StepsPerSign * (expression.Length + 1);
        _reachedAt = new int[_states];
    }

    private Pattern(Pattern compiled)
    {
        _accepted = compiled._accepted;
        _start = compiled._start;
        _stepsPerPosition = compiled._stepsPerPosition;
        _reachedAt = new int[compiled.States];
    }

    /// <summary>The size of the automaton.</summary>
    public int States => _reachedAt.Length;

    private bool IsAccepted => _reachedAt[_accepted.Index] == _position;

    /// <summary>Returns the same pattern with an unused budget of steps, without compiling it again. This method is thread-safe.</summary>
    public Pattern Copy() => new(this);

    /// <summary>Renews the budget of steps without allocating.</summary>
    public void Reset()
    {
        _pending.Clear();
        Array.Clear(_reachedAt);
        _position = 0;
        _steps = 0;
    }

    /// <summary>True if the expression matches the whole text.</summary>
    /// <exception cref="PatternException">The texts so far have needed too many steps.</exception>
    public bool IsMatch(string text)
    {
        _pending.Push(_start);
        var before = -1;
        foreach (var rune in text.EnumerateRunes())
        {
            Follow(before, rune.Value, _stepsPerPosition);
            Read(rune.Value);
            if (_pending.Count == 0) return false;
            before = rune.Value;
        }
        Follow(before, after: -1, _stepsPerPosition);
        return IsAccepted;
    }

    /// <summary>True if the expression matches any part of the text.</summary>
    /// <exception cref="PatternException">The texts so far have needed too many steps.</exception>
    public bool IsFoundIn(ReadOnlySpan<char> text)
    {
        var startsNoMatch = text.Length >= LongText ? _startsNoMatch ??= new(AsciiCount * AsciiCount) : null;
        var before = -1;
        foreach (var rune in text.EnumerateRunes())
        {
            var after = rune.Value;
            var mayBeSkipped = startsNoMatch is not null && _pending.Count == 0 && before is >= 0 and < AsciiCount && after < AsciiCount;
            var pair = (before * AsciiCount) + after;
            if (mayBeSkipped && startsNoMatch![pair]) _position++;
            else
            {
                _pending.Push(_start);
                Follow(before, after, _stepsPerPosition + SearchSteps);
                if (IsAccepted) return true;
                Read(after);
                if (mayBeSkipped && _pending.Count == 0) startsNoMatch![pair] = true;
            }
            before = after;
        }
        _pending.Push(_start);
        Follow(before, after: -1, _stepsPerPosition + SearchSteps);
        return IsAccepted;
    }

    private void Read(int character)
    {
        foreach (var state in _active)
            if (state.Class!.Contains(character)) _pending.Push(state.Next!);
    }

    /// <summary>Follows the pending states without reading a character, and collects the states that read the next one.</summary>
    private void Follow(int before, int after, int stepsPerPosition)
    {
        _position++;
        _active.Clear();
        while (_pending.TryPop(out var state))
        {
            if (_reachedAt[state.Index] == _position) continue;
            _reachedAt[state.Index] = _position;
            _steps += 1 + (state.Class?.Parts.Count ?? 0);
            if (state.Class is not null) _active.Add(state);
            else if (state.Next is { } next && state.Assertion?.Invoke(before, after) is not false) _pending.Push(next);
            if (state.Other is { } other) _pending.Push(other);
        }
        if (_steps > Math.Min(MaxSteps, FreeSteps + ((long)_position * stepsPerPosition)))
            throw new PatternException("The regular expression takes too long to evaluate. Simplify it.");
    }

    /// <summary>Returns the first state of a node, whose last states lead to <paramref name="next"/>.</summary>
    private State Build(PatternNode node, State next)
    {
        if (++_nodes > MaxNodes) throw new PatternException("The regular expression is too large. Simplify it.");
        return node switch
        {
            PatternNode.Character character => new(_states++) { Class = character.Class, Next = next },
            PatternNode.Assertion assertion => new(_states++) { Assertion = assertion.Holds, Next = next },
            PatternNode.Sequence sequence => Enumerable.Reverse(sequence.Items).Aggregate(next, (rest, item) => Build(item, rest)),
            PatternNode.Choice choice =>
                choice.Options.Select(option => Build(option, next))
                    .Aggregate((one, other) => new(_states++) { Next = one, Other = other }),
            _ => Repeat((PatternNode.Repetition)node, next),
        };
    }

    private State Repeat(PatternNode.Repetition repetition, State next)
    {
        var (item, min, max) = repetition;
        var first = next;
        if (max is null)
        {
            first = new(_states++) { Other = next };
            first.Next = Build(item, first);
        }
        for (var i = min; i < max; i++) first = new(_states++) { Next = Build(item, first), Other = next };
        for (var i = 0; i < min; i++) first = Build(item, first);
        return first;
    }
}

/// <summary>A regular expression is refused. The message is a short sentence without the expression.</summary>
internal sealed class PatternException(string message) : Exception(message);
