using ActorBroker.Protocol.Exchanges;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Exchanges;

/// <summary>Finds the topics for the records of an exchange. It is not thread-safe.</summary>
internal sealed class ExchangeRouter
{
    private readonly Exchange _exchange;
    private readonly Dictionary<string, List<int>> _keys = new(StringComparer.Ordinal); // Direct exchanges use these keys.
    private readonly KeyPatterns _patterns = new(); // Topic and fanout exchanges use these patterns.
    private readonly HeaderConditions _headers = new();
    private readonly List<int> _bindings = [];
    private readonly HashSet<string> _targets = new(StringComparer.Ordinal);

    public ExchangeRouter(Exchange exchange)
    {
        _exchange = exchange;
        for (var i = 0; i < exchange.Bindings.Length; i++)
        {
            var binding = exchange.Bindings[i];
            switch (exchange.Type)
            {
                case ExchangeType.Direct when _keys.TryGetValue(binding.Key, out var same):
                    same.Add(i);
                    break;
                case ExchangeType.Direct:
                    _keys[binding.Key] = [i];
                    break;
                case ExchangeType.Headers:
                    _headers.Add(binding, i);
                    break;
                default:
                    _patterns.Add(exchange.Type == ExchangeType.Fanout ? "#" : binding.Key, i);
                    break;
            }
        }
    }

    /// <summary>The topics of all bindings that match, each once, or else the alternate topic.</summary>
    /// <param name="key">The routing key.</param>
    /// <returns>A set that is valid until the next call.</returns>
    public HashSet<string> Route(ReadOnlySpan<char> key, ReadOnlySpan<RecordHeader> headers)
    {
        _bindings.Clear();
        _targets.Clear();
        switch (_exchange.Type)
        {
            case ExchangeType.Direct:
                if (_keys.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(key, out var same)) _bindings.AddRange(same);
                break;
            case ExchangeType.Headers:
                _headers.Find(headers, _bindings);
                break;
            default:
                _patterns.Find(key, _bindings);
                break;
        }
        foreach (var binding in _bindings) _targets.Add(_exchange.Bindings[binding].Target);
        if (_targets.Count == 0 && _exchange.Alternate is { } alternate) _targets.Add(alternate);
        return _targets;
    }
}
