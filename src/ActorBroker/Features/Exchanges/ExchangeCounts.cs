using System.Collections.Concurrent;

namespace ActorBroker.Exchanges;

/// <summary>Counts the routed, unrouted and refused records of each exchange, for metrics. Thread-safe.</summary>
internal sealed class ExchangeCounts
{
    private readonly ConcurrentDictionary<string, OfExchange> _exchanges = new(StringComparer.Ordinal);

    public IEnumerable<KeyValuePair<string, OfExchange>> All => _exchanges;

    public OfExchange Of(string exchange) => _exchanges.GetOrAdd(exchange, static _ => new());

    public sealed class OfExchange
    {
        private long _routed;
        private long _unrouted;
        private long _refused;

        /// <summary>The number of delivered records. A record counts once for each target that has accepted it.</summary>
        public long Routed => Volatile.Read(ref _routed);

        /// <summary>The number of records that match no binding.</summary>
        public long Unrouted => Volatile.Read(ref _unrouted);

        /// <summary>The number of records that a bound topic or actor has refused.</summary>
        public long Refused => Volatile.Read(ref _refused);

        public void Add(long routed, long unrouted, long refused)
        {
            Interlocked.Add(ref _routed, routed);
            Interlocked.Add(ref _unrouted, unrouted);
            Interlocked.Add(ref _refused, refused);
        }
    }
}
