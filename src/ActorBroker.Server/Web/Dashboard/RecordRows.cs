using System.Text.Json;
using ActorBroker.Client.Consuming;
using ActorBroker.Server.Commands;
using ActorBroker.Server.Records;
using ActorBroker.Server.Schemas;

namespace ActorBroker.Server.Web.Dashboard;

/// <summary>Turns records into what a page shows. The result has a limited size, however large the record is.</summary>
/// <remarks>The caller must have loaded the record's schemas.</remarks>
internal sealed class RecordRows(RecordDecoders decoders, SchemaDecoder schemas)
{
    private const int PreviewBytes = 400;
    private const int PreviewHeaders = 5;
    private const int PreviewHeaderBytes = 80;

    /// <summary>Larger keys and values are truncated, and can only be downloaded.</summary>
    private const int DetailBytes = 512 << 10;
    private const int DetailHeaders = 200;
    private const int DetailHeaderBytes = 4 << 10;

    public PageRows.Record RowOf(ConsumedRecord record) => new(
        record.Partition.Partition, record.Offset.Value, record.TimestampMs,
        FormsOf(record, isKey: true, PreviewBytes).FirstOrDefault(), FormsOf(record, isKey: false, PreviewBytes).FirstOrDefault(),
        record.Value?.Length, HeadersOf(record, PreviewHeaders, PreviewHeaderBytes));

    /// <param name="schemaProblem">The reason why the record's schemas could not be loaded, or null.</param>
    public PageRows.RecordDetails DetailsOf(ConsumedRecord record, PageRows.Reader[] readers, string? schemaProblem)
    {
        var size = (record.Key?.Length ?? 0L) + (record.Value?.Length ?? 0)
            + record.Headers.Sum(header => 1L + header.Key.Length + (header.Value?.Length ?? 0));
        return new(
            record.Partition.Topic, record.Partition.Partition, record.Offset.Value, record.TimestampMs, FieldOf(isKey: true),
            FieldOf(isKey: false), HeadersOf(record, DetailHeaders, DetailHeaderBytes), record.Headers.Length,
            size <= DetailBytes ? JsonSerializer.Serialize(RecordPrinter.ToJson(record)) : null, readers,
            [.. new[] { schemaProblem, WhyUndecoded(record, isKey: true), WhyUndecoded(record, isKey: false) }.OfType<string>()]);

        PageRows.Field? FieldOf(bool isKey) =>
            (isKey ? record.Key : record.Value) is { } bytes ? new(bytes.Length, [.. FormsOf(record, isKey, DetailBytes)]) : null;
    }

    private string? WhyUndecoded(ConsumedRecord record, bool isKey) =>
        schemas.Decode(record, isKey) is null && schemas.Explain(record, isKey) is { } field
            ? $"The {(isKey ? "key" : "value")} was not decoded with schema {field.Schema}. {field.Reason}"
            : null;

    /// <summary>Returns the forms of a key or value, the most likely first. A null one has none.</summary>
    private IEnumerable<DecodedField> FormsOf(ConsumedRecord record, bool isKey, int maxBytes)
    {
        if ((isKey ? record.Key : record.Value) is not { } bytes) return [];
        var forms = decoders.Decode(record.Partition.Topic, bytes, maxBytes);
        return DecodedField.Of(schemas.Decode(record, isKey), maxBytes) is { } decoded ? forms.Prepend(decoded) : forms;
    }

    private PageRows.Header[] HeadersOf(ConsumedRecord record, int count, int maxBytes) =>
    [
        .. record.Headers.Take(count).Select(header => new PageRows.Header(
            string.Concat(header.Key.EnumerateRunes().Take(maxBytes)), decoders.Detect(record.Partition.Topic, header.Value, maxBytes))),
    ];
}
