using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Routing;

/// <summary>Finds the bindings of one exchange that match a record. All routers of a broker share the index.</summary>
/// <remarks>The first search builds the structure for the exchange's type. If two threads build it, both results are equal.</remarks>
internal sealed class BindingIndex(ImmutableSortedSet<BindingImage> bindings)
{
    /// <summary>An index lives as long as an image has its bindings. Lookups take no lock.</summary>
    private static readonly ConditionalWeakTable<ImmutableSortedSet<BindingImage>, BindingIndex> Indexes = [];

    private Target[]? _all;
    private Dictionary<string, Target[]>? _keys;
    private KeyPatterns? _patterns;
    private HeaderConditions? _headers;

    public static BindingIndex Of(ExchangeImage exchange) => Indexes.GetValue(exchange.Bindings, static bindings => new(bindings));

    /// <summary>Adds the targets of the matching bindings to <see cref="BindingSearch.Found"/>.</summary>
    public void Find(ExchangeType type, ReadOnlySpan<char> key, in RecordView record, BindingSearch search)
    {
        switch (type)
        {
            case ExchangeType.Direct:
                _keys ??= bindings.GroupBy(b => b.Key, b => b.Target).ToDictionary(g => g.Key, g => g.ToArray(), StringComparer.Ordinal);
                if (_keys.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(key, out var same)) search.Found.AddRange(same);
                break;
            case ExchangeType.Fanout: search.Found.AddRange(_all ??= [.. bindings.Select(b => b.Target).Distinct()]); break;
            case ExchangeType.Topic: (_patterns ??= new(bindings)).Find(key, search); break;
            default: (_headers ??= new(bindings)).Find(record, search); break;
        }
    }
}

/// <summary>The memory that a router reuses for its searches, so that the shared indexes never change.</summary>
internal sealed class BindingSearch
{
    /// <summary>The work that the record may still cause. Below zero, the search ends, and its result is incomplete.</summary>
    public long StepsLeft { get; set; }

    public List<Target> Found { get; } = [];

    /// <summary>The nodes of patterns that the words so far have reached.</summary>
    public List<KeyPatterns.Node> Reached { get; } = [];

    /// <summary>The numbers of the nodes or conditions that the current step has visited.</summary>
    public HashSet<int> Visited { get; } = [];

    /// <summary>How many conditions are true, by the number of the binding.</summary>
    public Dictionary<int, int> Matches { get; } = [];
}
