using System.Buffers;
using System.Text;

namespace ActorBroker.Schemas.Json;

internal enum PatternOperation
{
    Accept,
    Character,
    Counter,
    Split,
    Start,
    End,
    WordBoundary,
    NoWordBoundary,
    Lookahead,
    NegativeLookahead,
}

/// <param name="Alternative">The second successor of a split, or the index of a counter.</param>
/// <param name="Body">The expression inside a lookahead.</param>
internal readonly record struct PatternState(
    PatternOperation Operation, int Next, int Alternative = 0, CharacterSet? Set = null, PatternAutomaton? Body = null);

/// <summary>A regular expression that follows all alternatives at once, and so never backtracks.</summary>
/// <remarks>.NET's engines can be limited only by a timeout, which would reject valid records whenever the broker is paused or overloaded.
/// Its non-backtracking engine also lacks lookahead, and has no limit on the time that it spends compiling a pattern.</remarks>
internal sealed class PatternAutomaton(PatternState[] states, int start, CountRange[] counts)
{
    // Visiting a state is several times cheaper than the other kinds of steps.
    private const int StatesPerStep = 4;

    /// <summary>Whether any part of the text matches.</summary>
    public bool IsMatch(string text, StepBudget budget) =>
        Run(text, position: 0, isAnchored: states[start].Operation == PatternOperation.Start, budget);

    public IEnumerable<int> LiteralPrefix(StepBudget budget)
    {
        if (states[start].Operation != PatternOperation.Start) yield break;
        for (var state = states[states[start].Next];
            state is { Operation: PatternOperation.Character, Set.OnlyMember: { } codePoint };
            state = states[state.Next])
        {
            budget.Spend();
            yield return codePoint;
        }
    }

    private bool Run(string text, int position, bool isAnchored, StepBudget budget)
    {
        budget.Spend(2 + states.Length / 256 + counts.Length / 16);
        var memory = ArrayPool<int>.Shared.Rent(4 * states.Length + 1);
        try
        {
            return Run(text, position, isAnchored, budget, memory);
        }
        finally
        {
            ArrayPool<int>.Shared.Return(memory);
        }
    }

    private bool Run(string text, int position, bool isAnchored, StepBudget budget, Span<int> memory)
    {
        // The position at which each state was last visited.
        var visitedAt = memory[..states.Length];
        visitedAt.Fill(-1);

        // The states that need the next character, and the states that are still to be visited at this position.
        var waiting = new StateStack(memory.Slice(states.Length, states.Length));
        var pending = new StateStack(memory[(2 * states.Length)..]);
        var counters = counts.Length == 0 ? null : new PatternCounters(counts);
        pending.Push(start);
        while (!pending.IsEmpty || counters is { IsActive: true })
        {
            var visits = 0;
            while (!pending.IsEmpty)
            {
                var index = pending.Pop();
                if (visitedAt[index] == position) continue;
                visitedAt[index] = position;
                visits++;
                ref readonly var state = ref states[index];
                if (state.Operation == PatternOperation.Accept) break;
                if (state.Operation == PatternOperation.Split) pending.Push(state.Alternative);
                if (state.Operation == PatternOperation.Character) waiting.Push(index);
                else if (state.Operation == PatternOperation.Counter) counters!.Enter(state);
                else if (Holds(state, text, position, budget)) pending.Push(state.Next);
            }
            budget.Spend(1 + visits / StatesPerStep);

            // The accepting state is always the first.
            if (visitedAt[0] == position) return true;
            if (position == text.Length) return false;
            var rune = Rune.GetRuneAt(text, position);
            position += rune.Utf16SequenceLength;
            while (!waiting.IsEmpty)
            {
                ref readonly var state = ref states[waiting.Pop()];
                if (state.Set!.Contains(rune.Value)) pending.Push(state.Next);
            }
            if (counters is not null)
            {
                foreach (var next in counters.Advance(rune.Value, budget)) pending.Push(next);
            }
            if (!isAnchored) pending.Push(start);
        }
        return false;
    }

    private static bool Holds(in PatternState state, string text, int position, StepBudget budget) => state.Operation switch
    {
        PatternOperation.Start => position == 0,
        PatternOperation.End => position == text.Length,
        PatternOperation.WordBoundary => IsWord(text, position - 1) != IsWord(text, position),
        PatternOperation.NoWordBoundary => IsWord(text, position - 1) == IsWord(text, position),
        PatternOperation.Lookahead => state.Body!.Run(text, position, isAnchored: true, budget),
        PatternOperation.NegativeLookahead => !state.Body!.Run(text, position, isAnchored: true, budget),
        _ => true,
    };

    private static bool IsWord(string text, int index) => index >= 0 && index < text.Length && CharacterSet.Word.Contains(text[index]);

    private ref struct StateStack(Span<int> items)
    {
        private readonly Span<int> _items = items;
        private int _count;

        public readonly bool IsEmpty => _count == 0;

        public void Push(int state) => _items[_count++] = state;

        public int Pop() => _items[--_count];
    }
}
