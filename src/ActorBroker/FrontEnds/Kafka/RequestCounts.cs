using System.Collections.Concurrent;
using ActorBroker.Diagnostics;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Kafka;

/// <summary>Counts requests by API, duration and error. Thread-safe. Counting a request without an error neither allocates nor
/// locks.</summary>
internal sealed class RequestCounts
{
    private readonly OfApi?[] _byKey = new OfApi?[(int)ApiVersionTable.All[^1].Key + 1];

    public RequestCounts()
    {
        foreach (var api in ApiVersionTable.All) _byKey[(int)api.Key] = new(api.Key);
    }

    /// <summary>The APIs that have had requests.</summary>
    public IEnumerable<OfApi> All => _byKey.OfType<OfApi>().Where(api => api.Durations.Count > 0);

    /// <param name="took">The time from the request's arrival until the response was sent. A Fetch may wait for records.</param>
    /// <param name="error">The first error in the response, or none.</param>
    public void Answered(ApiKey key, TimeSpan took, ErrorCode error) => _byKey[(int)key]!.Answered(took, error);

    internal sealed class OfApi(ApiKey key)
    {
        private readonly ConcurrentDictionary<ErrorCode, long> _errors = new();

        public ApiKey Key { get; } = key;

        public DurationCounts Durations { get; } = new();

        public IReadOnlyDictionary<ErrorCode, long> Errors => _errors;

        public void Answered(TimeSpan took, ErrorCode error)
        {
            Durations.Add(took);
            if (error != ErrorCode.None) _errors.AddOrUpdate(error, 1, static (_, count) => count + 1);
        }
    }
}
