using System.Text;
using System.Text.Json;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Server.Commands;

/// <summary>Parses a line of JSON into a record. It reads the JSON of <see cref="RecordPrinter"/>.</summary>
/// <param name="partitions">The number of partitions in the topic, or null to ignore the partition of each line.</param>
internal sealed class JsonRecordParser(int? partitions)
{
    private static readonly JsonDocumentOptions Strict = new() { AllowDuplicateProperties = false, MaxDepth = RecordPrinter.MaxJsonDepth };

    /// <summary>The topic, offset, timestamp type and schemas describe where a record was read, so they have no effect.</summary>
    private static readonly string[] RecordFields =
    [
        "key", "keyBase64", "value", "valueBase64", "headers", "partition", "timestamp", "topic", "offset", "timestampType",
        "keyDecoded", "keySchemaId", "keySchemaGuid", "valueDecoded", "valueSchemaId", "valueSchemaGuid",
    ];

    private static readonly string[] HeaderFields = ["key", "value", "valueBase64"];

    private long _line;

    /// <summary>True if keys will be serialized with a schema, so that <c>keyDecoded</c> takes precedence over the bytes.</summary>
    public bool EncodesKey { get; init; }

    /// <summary>Like <see cref="EncodesKey"/>, for <c>valueDecoded</c>.</summary>
    public bool EncodesValue { get; init; }

    /// <returns>A record without a topic, or null for a blank line.</returns>
    /// <exception cref="FormatException">The line is not such a record. The message has its number.</exception>
    public ProducerRecord? Parse(ReadOnlyMemory<byte> line)
    {
        _line++;
        if (line.Span.Trim(" \t\r"u8).IsEmpty) return null;
        try
        {
            using var document = JsonDocument.Parse(line, Strict);
            return RecordOf(document.RootElement);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            // JsonElement throws InvalidOperationException for a string that is not valid Unicode.
            throw new FormatException($"Line {_line} is not valid JSON: {e.Message.TrimEnd('.')}", e);
        }
    }

    /// <returns>Null if the field is missing or null.</returns>
    private static JsonElement? FieldOf(JsonElement json, string name) =>
        json.TryGetProperty(name, out var field) && field.ValueKind is not JsonValueKind.Null ? field : null;

    private ProducerRecord RecordOf(JsonElement json)
    {
        CheckFields(json, "a record", RecordFields);
        var partition = (int?)NumberOf(json, "partition", min: 0, max: int.MaxValue);
        if (partition >= partitions)
            throw Problem($"the topic has no partition {partition}. Add partitions, or use --repartition to place records by key");
        return new(
            Topic: "", PartOf(json, "key", EncodesKey), PartOf(json, "value", EncodesValue),
            partitions is null ? null : partition, HeadersOf(json), NumberOf(json, "timestamp", min: -1, max: long.MaxValue));
    }

    private ReadOnlyMemory<byte>? PartOf(JsonElement json, string name, bool isEncoded)
    {
        if (!json.TryGetProperty(name + "Decoded", out var decoded)) return ConsumedRecord.Optional(BytesOf(json, name));
        if (isEncoded) return Encoding.UTF8.GetBytes(decoded.GetRawText());
        return BytesOf(json, name) ?? throw Problem($"'{name}Decoded' requires --{name}-subject or --{name}-schema-id");
    }

    private RecordHeader[]? HeadersOf(JsonElement json) => FieldOf(json, "headers") switch
    {
        null => null,
        { ValueKind: JsonValueKind.Array } headers => [.. headers.EnumerateArray().Select(HeaderOf)],
        _ => throw Problem("""'headers' must be an array such as [{"key":"a","value":"b"}]"""),
    };

    private RecordHeader HeaderOf(JsonElement json)
    {
        CheckFields(json, "a header", HeaderFields);
        return new(TextOf(json, "key") ?? throw Problem("each header must have a 'key'"), BytesOf(json, "value"));
    }

    private void CheckFields(JsonElement json, string subject, string[] known)
    {
        if (json.ValueKind is not JsonValueKind.Object) throw Problem($"{subject} must be a JSON object");
        foreach (var field in json.EnumerateObject())
            if (!known.Contains(field.Name))
                throw Problem($"{subject} has an unknown field '{field.Name}'. Expected {string.Join(", ", known)}");
    }

    private byte[]? BytesOf(JsonElement json, string name)
    {
        var text = TextOf(json, name);
        if (FieldOf(json, name + "Base64") is not { } encoded) return text is null ? null : Encoding.UTF8.GetBytes(text);
        if (text is not null) throw Problem($"specify either '{name}' or '{name}Base64', but not both");
        return encoded.ValueKind is JsonValueKind.String && encoded.TryGetBytesFromBase64(out var bytes)
            ? bytes
            : throw Problem($"'{name}Base64' must be a base64 string");
    }

    private string? TextOf(JsonElement json, string name) => FieldOf(json, name) switch
    {
        null => null,
        { ValueKind: JsonValueKind.String } text => text.GetString(),
        _ => throw Problem($"'{name}' must be a string or null. To send JSON, encode it as a string"),
    };

    private long? NumberOf(JsonElement json, string name, long min, long max) => FieldOf(json, name) switch
    {
        null => null,
        { ValueKind: JsonValueKind.Number } field when field.TryGetInt64(out var number) && number >= min && number <= max => number,
        _ => throw Problem($"'{name}' must be an integer from {min} to {max}"),
    };

    private FormatException Problem(string text) => new($"Line {_line}: {text}");
}
