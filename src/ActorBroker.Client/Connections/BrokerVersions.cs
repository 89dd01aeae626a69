using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Connections;

/// <summary>The versions of each API that a broker supports, from its ApiVersions response.</summary>
internal sealed class BrokerVersions
{
    private readonly Dictionary<ApiKey, (short Min, short Max)> _ranges = [];

    public BrokerVersions(ApiVersionsResponse response)
    {
        foreach (var api in response.ApiKeys) _ranges[api.ApiKey] = (api.MinVersion, api.MaxVersion);
    }

    /// <summary>The highest version that the broker, this program and the caller support.</summary>
    /// <exception cref="KafkaException">There is no such version (<see cref="ErrorCode.UnsupportedVersion"/>).</exception>
    public short Pick(ApiKey key, short maxVersion = short.MaxValue)
    {
        if (!ApiVersionTable.TryGet(key, out var ours))
            throw new KafkaException(ErrorCode.UnsupportedVersion, $"This client does not support {key}");
        if (!_ranges.TryGetValue(key, out var theirs))
            throw new KafkaException(ErrorCode.UnsupportedVersion, $"The broker does not support {key}");
        var version = Math.Min(Math.Min(ours.Max, theirs.Max), maxVersion);
        return version >= Math.Max(ours.Min, theirs.Min)
            ? version
            : throw new KafkaException(ErrorCode.UnsupportedVersion,
                $"{key}: the broker supports versions {theirs.Min}-{theirs.Max}, but this client supports "
                + $"{ours.Min}-{Math.Min(ours.Max, maxVersion)}");
    }

    public bool Supports(ApiKey key) => _ranges.ContainsKey(key);
}
