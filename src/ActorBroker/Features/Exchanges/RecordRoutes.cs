using System.Text;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Routing;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Exchanges;

/// <summary>Finds the targets of the records in an inbox of an exchange. Not thread-safe.</summary>
internal sealed class RecordRoutes(string inbox)
{
    private readonly char[] _key = new char[Exchange.MaxKeyBytes];

    public ExchangeRouter Router { get; } = new();

    /// <returns>The queues and topics, valid until the next call.</returns>
    public List<Target> Find(MetadataImage image, ExchangeImage exchange, in RecordView record) =>
        Router.Forward(image, exchange, inbox, _key.AsSpan(0, Encoding.UTF8.GetChars(ExchangeRouter.KeyOf(record), _key)), record);

    public static RecordHeader[] HeadersOf(in RecordView record)
    {
        var headers = new RecordHeader[record.HeaderCount];
        var count = 0;
        foreach (var header in record.Headers)
            headers[count++] = new(Encoding.UTF8.GetString(header.Key), header.HasValue ? header.Value.ToArray() : null);
        return headers;
    }
}
