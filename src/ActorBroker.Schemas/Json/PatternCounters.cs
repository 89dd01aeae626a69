using System.Runtime.InteropServices;

namespace ActorBroker.Schemas.Json;

/// <summary>Tracks the long repetitions of one character, such as <c>.{1,65535}</c>, during one match. They would otherwise need a state
/// for each count.</summary>
/// <param name="counts">The range of each counter. Its minimum is at least 1.</param>
internal sealed class PatternCounters(CountRange[] counts)
{
    // Also pays for the memory of an entry.
    private const int StepsPerCounter = 4;

    // For each counter, the values of _consumed at which its unfinished repetitions began, oldest first.
    private readonly Queue<int>?[] _entries = new Queue<int>?[counts.Length];

    // The counters that have entries.
    private readonly List<PatternState> _active = [];
    private readonly List<int> _successors = [];

    // The number of code points so far.
    private int _consumed;

    public bool IsActive => _active.Count > 0;

    /// <summary>Begins a repetition at the current position.</summary>
    public void Enter(PatternState counter)
    {
        var entries = _entries[counter.Alternative] ??= [];
        if (entries.Count == 0) _active.Add(counter);
        entries.Enqueue(_consumed);
    }

    /// <summary>Consumes a code point, and returns the states that follow the repetitions that can end after it.</summary>
    public ReadOnlySpan<int> Advance(int codePoint, StepBudget budget)
    {
        budget.Spend(StepsPerCounter * _active.Count);
        _consumed++;
        _successors.Clear();
        foreach (var counter in _active)
        {
            var entries = _entries[counter.Alternative]!;
            if (!counter.Set!.Contains(codePoint))
            {
                entries.Clear();
                continue;
            }
            var (min, max) = counts[counter.Alternative];
            var longest = _consumed - entries.Peek();
            if (longest >= min) _successors.Add(counter.Next);
            if (longest == max) entries.Dequeue();
        }
        _active.RemoveAll(counter => _entries[counter.Alternative]!.Count == 0);
        return CollectionsMarshal.AsSpan(_successors);
    }
}
