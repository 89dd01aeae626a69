using System.Text;
using ActorBroker.Core.Exchanges;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Queues;
using ActorBroker.Core.Routing;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Exchanges;

/// <summary>Finds the targets of the records in an inbox of an exchange, and makes their copies. Not thread-safe.</summary>
internal sealed class RecordRoutes(string inbox)
{
    private readonly char[] _key = new char[Exchange.MaxKeyBytes];

    public ExchangeRouter Router { get; } = new();

    /// <summary>Names the exchange for a queue's consumers, unless the record names the exchange to which it was published.</summary>
    /// <param name="keepsDelay">False for a queue, whose dead letters would otherwise wait again.</param>
    public static RecordCopy Labelled(in RecordView record, ExchangeImage exchange, bool keepsDelay)
    {
        var headers = Array.FindAll(HeadersOf(record), static header => header.Key != Deferral.Header);
        if (!keepsDelay) headers = Array.FindAll(headers, static header => header.Key != DeliveryHeaders.After);
        if (!Array.Exists(headers, static header => header.Key == QueueHeaders.Exchange))
            headers = [.. headers, new(QueueHeaders.Exchange, Encoding.UTF8.GetBytes(exchange.Label))];
        return RecordCopy.Of(
            record.Offset, record.TimestampMs, record.HasKey ? record.Key : default(OptionalBytes),
            record.HasValue ? record.Value : default(OptionalBytes), headers);
    }

    /// <param name="mark">The record's mark if it is a deferred copy, or null.</param>
    /// <returns>The queues and topics, valid until the next call.</returns>
    public List<Target> Find(MetadataImage image, ExchangeImage exchange, in RecordView record, Deferral? mark)
    {
        var key = _key.AsSpan(0, Encoding.UTF8.GetChars(ExchangeRouter.KeyOf(record), _key));
        return mark is null
            ? Router.Forward(image, exchange, inbox, key, record)
            : Router.ForwardAgain(image, exchange, new(TargetKind.Queue, mark.Queue), key, record);
    }

    /// <summary>Explains why the record at this offset waits, after <see cref="ExchangeRouter.WasTooCostly"/>.</summary>
    public static string TooCostly(Offset offset) =>
        $"offset {offset} can't be routed, because {ExchangeRouter.TooCostly}. Remove the bindings with many wildcards";

    private static RecordHeader[] HeadersOf(in RecordView record)
    {
        var headers = new RecordHeader[record.HeaderCount];
        var count = 0;
        foreach (var header in record.Headers)
            headers[count++] = new(Encoding.UTF8.GetString(header.Key), header.HasValue ? header.Value.ToArray() : null);
        return headers;
    }
}
