using System.Text;
using ActorBroker.Core.Exchanges;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Exchanges;

/// <summary>Finds the targets of the records of an exchange by the newest configs. Not thread-safe.</summary>
internal sealed class RecordRoutes(string exchange)
{
    private static readonly byte[] RoutingKeyHeader = Encoding.UTF8.GetBytes(Exchange.RoutingKeyHeader);

    private readonly char[] _key = new char[Exchange.MaxKeyBytes];
    private object? _configs;
    private ExchangeRouter _router = new(new(default, [], null));
    private bool _needsHeaders;

    public void Use(MetadataImage image)
    {
        var configs = image.ConfigsOf(ConfigResource.Topic(exchange));
        if (ReferenceEquals(configs, _configs)) return;
        Invariant.Holds(Exchange.Read(configs, out var read) is null && read is not null);
        (_configs, _router, _needsHeaders) = (configs, new(read!), read!.Type is ExchangeType.Headers);
    }

    /// <returns>The topics and actors, valid until the next call.</returns>
    public HashSet<string> Find(in RecordView record)
    {
        var key = record.Key;
        foreach (var header in record.Headers)
            if (header.Key.SequenceEqual(RoutingKeyHeader)) key = header.Value;
        var length = key.Length > Exchange.MaxKeyBytes ? 0 : Encoding.UTF8.GetChars(key, _key);
        return _router.Route(_key.AsSpan(0, length), _needsHeaders ? HeadersOf(record) : []);
    }

    public static RecordHeader[] HeadersOf(in RecordView record)
    {
        var headers = new RecordHeader[record.HeaderCount];
        var count = 0;
        foreach (var header in record.Headers)
            headers[count++] = new(Encoding.UTF8.GetString(header.Key), header.HasValue ? header.Value.ToArray() : null);
        return headers;
    }
}
