using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Server.Web.Rest;

/// <summary>A record as JSON, in a request or in a response.</summary>
/// <param name="Key">The key as text. Records with the same key go to the same partition.</param>
/// <param name="Value">A string is the text itself; objects, arrays, numbers and booleans are JSON text; null is a tombstone.</param>
/// <param name="KeyBase64">A key that is not UTF-8.</param>
/// <param name="ValueBase64">A value that is not UTF-8.</param>
/// <param name="Headers">The headers, if each name occurs once and all values are UTF-8 or null.</param>
/// <param name="HeadersBase64">The headers in all other cases.</param>
/// <param name="Partition">The partition. A sender omits it to let the key decide.</param>
/// <param name="Timestamp">The time in milliseconds since 1970. A sender omits it for the present time.</param>
/// <param name="Offset">The offset, which only received records have.</param>
/// <param name="DeliveryCount">The number of deliveries, including this delivery. Only records of a share group have it.</param>
internal sealed record RecordJson(
    string? Key = null, JsonElement? Value = null, string? KeyBase64 = null, string? ValueBase64 = null,
    Dictionary<string, string?>? Headers = null, HeaderBase64[]? HeadersBase64 = null, int? Partition = null, long? Timestamp = null,
    long? Offset = null, int? DeliveryCount = null)
{
    /// <summary>Common parsers, and the writer of the answer, accept 64 levels. The answer needs some of them itself.</summary>
    private const int MaxDepth = 56;

    public static RecordJson Of(ConsumedRecord record)
    {
        var key = TextOf(record.Key);
        var value = TextOf(record.Value);
        var headers = record.Headers.Length == 0 ? null : HeadersOf(record.Headers);
        return new(
            key,
            value is null ? null : JsonOf(record.Value!, value),
            key is null && record.Key is not null ? Convert.ToBase64String(record.Key) : null,
            value is null && record.Value is not null ? Convert.ToBase64String(record.Value) : null,
            headers,
            record.Headers.Length == 0 || headers is not null ? null
                : [.. record.Headers.Select(h => new HeaderBase64(h.Key, h.Value is null ? null : Convert.ToBase64String(h.Value)))],
            record.Partition.Partition,
            record.TimestampMs,
            record.Offset.Value);
    }

    /// <exception cref="FormatException">One of the Base64 texts is wrong, or the value is no Unicode text.</exception>
    public ProducerRecord ToProduce(string topic) => new(
        topic,
        Optional(KeyBase64 is not null ? Convert.FromBase64String(KeyBase64) : BytesOf(Key)),
        Optional(ValueBase64 is not null ? Convert.FromBase64String(ValueBase64) : BytesOf(Value)),
        Partition,
        [
            .. (Headers ?? []).Select(h => new RecordHeader(h.Key, BytesOf(h.Value))),
            .. (HeadersBase64 ?? []).Select(h => new RecordHeader(h.Key, h.Value is null ? null : Convert.FromBase64String(h.Value))),
        ],
        Timestamp);

    /// <summary>Keeps null, which C# would convert to empty bytes.</summary>
    private static ReadOnlyMemory<byte>? Optional(byte[]? bytes) => bytes is null ? default(ReadOnlyMemory<byte>?) : bytes;

    private static byte[]? BytesOf(string? text) => text is null ? null : Encoding.UTF8.GetBytes(text);

    private static byte[]? BytesOf(JsonElement? value) => value switch
    {
        null or { ValueKind: JsonValueKind.Null or JsonValueKind.Undefined } => null,
        { ValueKind: JsonValueKind.String } text => Encoding.UTF8.GetBytes(TextOf(text)),
        { } json => Encoding.UTF8.GetBytes(json.GetRawText()),
    };

    private static string TextOf(JsonElement text)
    {
        try
        {
            return text.GetString()!;
        }
        catch (InvalidOperationException e)
        {
            throw new FormatException(
                "value: text with an unpaired surrogate cannot be encoded as UTF-8. Send the bytes as valueBase64 instead.", e);
        }
    }

    /// <summary>Returns null if the bytes are not UTF-8.</summary>
    private static string? TextOf(byte[]? bytes) => bytes is not null && Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes) : null;

    /// <summary>Objects and arrays are returned as they were sent. A number may have been text, so it is returned as text.</summary>
    private static JsonElement JsonOf(byte[] bytes, string text) => bytes is [(byte)'{' or (byte)'[', ..] && CanBeEmbedded(bytes)
        ? JsonSerializer.Deserialize(bytes, RestJson.Default.JsonElement)
        : JsonSerializer.SerializeToElement(text, RestJson.Default.String);

    /// <summary>Some valid JSON can't be written into an answer: a string with half of a surrogate pair, or a document that would exceed
    /// the answer's depth. Such a value is returned as text, so that it does not stop all readers of its partition.</summary>
    private static bool CanBeEmbedded(byte[] json)
    {
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = MaxDepth });
        try
        {
            while (reader.Read())
                if (reader.ValueIsEscaped) reader.GetString();
            return true;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return false;
        }
    }

    /// <summary>Returns null if a name occurs twice, or a value is not UTF-8.</summary>
    private static Dictionary<string, string?>? HeadersOf(RecordHeader[] headers)
    {
        var result = new Dictionary<string, string?>();
        foreach (var header in headers)
        {
            var text = TextOf(header.Value);
            if ((text is null && header.Value is not null) || !result.TryAdd(header.Key, text)) return null;
        }
        return result;
    }
}

/// <param name="Value">The value in Base64, or null.</param>
internal sealed record HeaderBase64(string Key, string? Value = null);
