using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Routing;

/// <summary>Finds the bindings whose headers a record has, for exchanges of the type headers.</summary>
/// <remarks>The time depends on the headers of the record and on the bindings that have one of them, not on the number of all
/// bindings.</remarks>
internal sealed class HeaderConditions
{
    private readonly Dictionary<string, Condition> _names = new(StringComparer.Ordinal);
    private readonly List<Target> _unconditional = [];
    private readonly BindingImage[] _bindings;
    private int _conditions;
    private int _longestBytes;

    public HeaderConditions(IEnumerable<BindingImage> bindings)
    {
        _bindings = [.. bindings];
        foreach (var (number, binding) in _bindings.Index())
        {
            if (binding is { Headers.IsEmpty: true, MatchesAny: false }) _unconditional.Add(binding.Target);
            foreach (var (name, value) in binding.Headers)
            {
                var named = Add(_names, name);
                (value is null ? named : Add(named.Values ??= new(StringComparer.Ordinal), value)).Bindings.Add(number);
            }
        }
    }

    public void Find(in RecordView record, BindingSearch search)
    {
        search.Visited.Clear();
        search.Matches.Clear();
        search.Found.AddRange(_unconditional);
        var text = ArrayPool<char>.Shared.Rent(_longestBytes);
        foreach (var header in record.Headers)
        {
            if (Find(_names, header.Key, text) is not { } named) continue;
            Holds(named, search);
            if (header.HasValue && named.Values is { } values && Find(values, header.Value, text) is { } equal) Holds(equal, search);
        }
        ArrayPool<char>.Shared.Return(text);
    }

    private Condition Add(Dictionary<string, Condition> conditions, string text)
    {
        _longestBytes = Math.Max(_longestBytes, Encoding.UTF8.GetByteCount(text));
        return conditions.TryGetValue(text, out var known) ? known : conditions[text] = new(_conditions++);
    }

    private Condition? Find(Dictionary<string, Condition> conditions, ReadOnlySpan<byte> bytes, Span<char> text) =>
        bytes.Length <= _longestBytes
        && conditions.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(text[..Encoding.UTF8.GetChars(bytes, text)], out var found)
            ? found
            : null;

    private void Holds(Condition condition, BindingSearch search)
    {
        if (!search.Visited.Add(condition.Number)) return; // A record can have a header more than once.
        foreach (var number in condition.Bindings)
        {
            var binding = _bindings[number];
            var matches = ++CollectionsMarshal.GetValueRefOrAddDefault(search.Matches, number, out _);
            if (matches == (binding.MatchesAny ? 1 : binding.Headers.Length)) search.Found.Add(binding.Target);
        }
    }

    /// <summary>A record has a header of some name, or that header has some value.</summary>
    private sealed class Condition(int number)
    {
        public int Number => number;

        public List<int> Bindings { get; } = [];

        /// <summary>The conditions for the values of this name.</summary>
        public Dictionary<string, Condition>? Values { get; set; }
    }
}
