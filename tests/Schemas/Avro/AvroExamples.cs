using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using ActorBroker.Schemas;

namespace ActorBroker.Tests.Schemas.Avro;

/// <summary>Shorthand for Avro examples, in whose JSON an apostrophe stands for a quotation mark.</summary>
internal static class AvroExamples
{
    public static string Quoted(string json) => json.Replace('\'', '"');

    public static ParsedSchema Parse(string schema, params string[] dependencies) => ParsedSchema.Parse(
        SchemaType.Avro, Quoted(schema), [.. dependencies.Select((text, index) => new SchemaDependency($"ref{index}", Quoted(text)))]);

    public static string Record(string fields, string name = "R") => $"{{'type':'record','name':'{name}','fields':[{fields}]}}";

    /// <summary>A record R with one field f.</summary>
    public static string RecordOf(string type) => Record($"{{'name':'f','type':{type}}}");

    public static string Join(int count, Func<int, string> item) => string.Join(',', Enumerable.Range(0, count).Select(item));

    public static byte[] EncodeText(this ParsedSchema schema, string json) =>
        schema.Encode(JsonElement.Parse(json, new JsonDocumentOptions { MaxDepth = 10_000 }));

    public static string DecodeText(this ParsedSchema schema, byte[] payload)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer, new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
            schema.Decode(payload, json);
        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }
}
