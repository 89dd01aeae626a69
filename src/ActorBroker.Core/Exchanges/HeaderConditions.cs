using System.Text;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Exchanges;

/// <summary>Finds the bindings whose headers a record has, for exchanges of the type headers.</summary>
/// <remarks>The time depends on the headers of the record and on the bindings that have one of them, not on the number of all bindings.
/// This class is not thread-safe.</remarks>
internal sealed class HeaderConditions
{
    private readonly Dictionary<string, OfName> _names = new(StringComparer.Ordinal);
    private readonly List<int> _unconditional = [];
    private char[] _value = [];
    private long _search;

    public void Add(Binding binding, int number)
    {
        if (binding.Headers.IsEmpty)
        {
            _unconditional.Add(number);
            return;
        }
        var bound = new Bound(number, binding.MatchesAny ? 1 : binding.Headers.Length);
        foreach (var (name, value) in binding.Headers)
        {
            if (!_names.TryGetValue(name, out var known)) _names[name] = known = new();
            if (value is null)
            {
                known.AnyValue.Bindings.Add(bound);
                continue;
            }
            if (!known.Values.TryGetValue(value, out var condition)) known.Values[value] = condition = new();
            condition.Bindings.Add(bound);
            if (Encoding.UTF8.GetByteCount(value) > _value.Length) _value = new char[Encoding.UTF8.GetByteCount(value)];
        }
    }

    public void Find(ReadOnlySpan<RecordHeader> headers, List<int> found)
    {
        _search++;
        found.AddRange(_unconditional);
        foreach (var header in headers)
        {
            if (!_names.TryGetValue(header.Key, out var known)) continue;
            Holds(known.AnyValue, found);
            if (header.Value is not { } value || value.Length > _value.Length) continue; // No binding has such a long value.
            var text = _value.AsSpan(0, Encoding.UTF8.GetChars(value, _value));
            if (known.Values.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(text, out var condition)) Holds(condition, found);
        }
    }

    private void Holds(Condition condition, List<int> found)
    {
        if (condition.Search == _search) return; // A record can have a header more than once.
        condition.Search = _search;
        foreach (var binding in condition.Bindings)
        {
            if (binding.Search != _search) (binding.Search, binding.Missing) = (_search, binding.Needed);
            if (--binding.Missing == 0) found.Add(binding.Number);
        }
    }

    private sealed class OfName
    {
        public Condition AnyValue { get; } = new();

        public Dictionary<string, Condition> Values { get; } = new(StringComparer.Ordinal);
    }

    private sealed class Condition
    {
        public List<Bound> Bindings { get; } = [];

        /// <summary>The last search in which the condition was true.</summary>
        public long Search { get; set; }
    }

    /// <param name="needed">The number of conditions that must be true.</param>
    private sealed class Bound(int number, int needed)
    {
        public int Number { get; } = number;

        public int Needed { get; } = needed;

        public int Missing { get; set; }

        public long Search { get; set; }
    }
}
