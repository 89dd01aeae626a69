using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Sinks;

/// <summary>Writes records as JSON. Each record has a representation: bytes that are not text become Base64.</summary>
internal static class SinkJson
{
    /// <summary>Common parsers accept 64 levels, and the record and its array need two of them.</summary>
    private static readonly JsonDocumentOptions Embeddable = new() { MaxDepth = 56, AllowDuplicateProperties = false };

    /// <summary>Control characters other than tabs and line breaks mark binary data, and JSON would need six bytes for each.</summary>
    private static readonly SearchValues<byte> Binary =
        SearchValues.Create([.. Enumerable.Range(0, ' ').Append(0x7F).Except(['\t', '\n', '\r']).Select(code => (byte)code)]);

    private static readonly JsonWriterOptions Style = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Returns an array with an object for each record.</summary>
    public static ReadOnlyMemory<byte> ArrayOf(TopicPartition source, IEnumerable<RecordCopy> records)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var scratch = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(bytes, Style);
        json.WriteStartArray();
        foreach (var record in records) Write(json, source, record.View, scratch);
        json.WriteEndArray();
        json.Flush();
        return bytes.WrittenMemory;
    }

    /// <summary>Returns a line with an object for each record.</summary>
    public static ReadOnlyMemory<byte> LinesOf(TopicPartition source, IEnumerable<RecordCopy> records)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var scratch = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(bytes, Style);
        foreach (var record in records)
        {
            Write(json, source, record.View, scratch);
            json.Flush();
            json.Reset();
            bytes.Write("\n"u8);
        }
        return bytes.WrittenMemory;
    }

    private static void Write(Utf8JsonWriter json, TopicPartition source, in RecordView record, ArrayBufferWriter<byte> scratch)
    {
        json.WriteStartObject();
        json.WriteString("topic", source.Topic);
        json.WriteNumber("partition", source.Partition);
        json.WriteNumber("offset", record.Offset.Value);
        json.WriteNumber("timestamp", record.TimestampMs);
        WriteBytes(json, "key", "keyBase64", record.HasKey, record.Key);
        if (TryCompact(record.Value, scratch))
        {
            json.WritePropertyName("value");
            json.WriteRawValue(scratch.WrittenSpan, skipInputValidation: true);
        }
        else WriteBytes(json, "value", "valueBase64", record.HasValue, record.Value);
        json.WriteStartArray("headers");
        foreach (var header in record.Headers)
        {
            json.WriteStartObject();
            WriteBytes(json, "key", "keyBase64", isPresent: true, header.Key);
            WriteBytes(json, "value", "valueBase64", header.HasValue, header.Value);
            json.WriteEndObject();
        }
        json.WriteEndArray();
        json.WriteEndObject();
    }

    private static void WriteBytes(Utf8JsonWriter json, string name, string base64Name, bool isPresent, ReadOnlySpan<byte> bytes)
    {
        if (!isPresent) json.WriteNull(name);
        else if (IsText(bytes)) json.WriteString(name, bytes);
        else json.WriteBase64String(base64Name, bytes);
    }

    private static bool IsText(ReadOnlySpan<byte> bytes) => !bytes.ContainsAny(Binary) && Utf8.IsValid(bytes);

    /// <summary>Copies a JSON object or array without its line breaks.</summary>
    /// <returns>False if the value is something else, or could make a reader refuse the whole file. The value is then a string.</returns>
    private static bool TryCompact(ReadOnlySpan<byte> value, ArrayBufferWriter<byte> compact)
    {
        if (value is not [(byte)'{' or (byte)'[', ..] || !IsText(value)) return false;
        compact.ResetWrittenCount();
        try
        {
            using var document = JsonDocument.Parse(value.ToArray(), Embeddable);
            using var json = new Utf8JsonWriter(compact, Style);
            document.WriteTo(json);
            return true;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException) // The second reports half of a surrogate pair.
        {
            return false;
        }
    }
}
