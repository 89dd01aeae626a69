using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Schemas;
using ActorBroker.Tests.Unit;
using FsCheck;
using FsCheck.Fluent;
using static ActorBroker.Tests.Schemas.Avro.AvroExamples;
using LibrarySchema = Avro.Schema;

namespace ActorBroker.Tests.Schemas.Avro;

[Trait("Category", "Property")]
public sealed class AvroProperties
{
    private static readonly string LogicalTypes = Quoted(Record(
        "{'name':'a','type':{'type':'bytes','logicalType':'decimal','precision':9,'scale':2},'default':'a'}," +
        "{'name':'b','type':{'type':'long','logicalType':'timestamp-micros'},'default':1234567890123}," +
        "{'name':'c','type':{'type':'int','logicalType':'date'},'default':20000}," +
        "{'name':'d','type':{'type':'int','logicalType':'time-millis'},'default':12345}," +
        "{'name':'e','type':{'type':'fixed','name':'U','size':16,'logicalType':'uuid'},'default':'0123456789abcdef'}"));

    [Fact]
    public void The_library_reads_all_data_of_a_schema_that_is_reported_as_compatible()
    {
        var pairs = 0;
        var compatible = 0;
        ForAll(1000, random =>
        {
            var schemas = new RandomAvroSchemas(random);
            var writerText = schemas.Create();
            var readerText = schemas.Mutate(writerText);
            var writer = Parse(writerText);
            if (TryParse(readerText) is not { } reader || reader.Canonical == writer.Canonical) return;
            pairs++;
            if (reader.CheckCanRead(writer, SchemaRole.Reader).Count > 0) return;
            compatible++;
            var written = LibrarySchema.Parse(writerText);
            var read = LibrarySchema.Parse(readerText);
            for (var count = 0; count < 5; count++)
            {
                var payload = AvroLibrary.Write(written, AvroLibrary.RandomValue(written, random));
                var failure = Xunit.Record.Exception(() => AvroLibrary.Read(written, read, payload));
                Assert.True(failure is null, $"Writer: {writerText}\nReader: {readerText}\n{failure}");
            }
        });
        Assert.InRange(pairs, 500, int.MaxValue);
        Assert.InRange((double)compatible / pairs, 0.3, 0.8);
    }

    [Fact]
    public void Canonical_text_is_stable_and_survives_the_library() => ForAll(200, random =>
    {
        var text = new RandomAvroSchemas(random).Create();
        var schema = Parse(text);
        Assert.Equal(schema.Canonical, Parse(schema.Canonical).Canonical);
        Assert.Equal(schema.Canonical, Parse(LibrarySchema.Parse(text).ToString()).Canonical);
        Assert.Empty(schema.CheckCanRead(Parse(schema.Normalized), SchemaRole.Writer));
    });

    [Fact]
    public void Validation_decoding_and_encoding_agree_with_the_library() => ForAll(300, random =>
    {
        var (schema, library, payload) = RandomPayload(random);
        Assert.Null(schema.Validate(payload));
        if (payload.Length > 0) Assert.NotNull(schema.Validate(payload.AsSpan(..^1)));
        var json = schema.DecodeText(payload);
        AssertReadsAs(json, library, payload);
        AssertReadsAs(json, library, schema.EncodeText(json));
    });

    [Fact]
    public void Validating_a_valid_payload_does_not_allocate() => ForAll(100, random =>
    {
        var (schema, _, payload) = RandomPayload(random);
        Assert.Null(schema.Validate(payload));
        var before = GC.GetAllocatedBytesForCurrentThread();
        schema.Validate(payload);
        schema.RecordNameOf(payload);
        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
    });

    [Fact]
    public void A_corrupted_schema_is_rejected_or_has_a_stable_canonical_text() => ForAll(300, random =>
    {
        var text = random.Next(4) == 0 ? LogicalTypes : new RandomAvroSchemas(random).Create();
        var original = Parse(text);
        for (var count = 0; count < 10; count++)
        {
            if (TryParse(Corrupt(text, random)) is not { } schema) continue;
            Assert.Equal(schema.Canonical, TryParse(schema.Canonical)?.Canonical);
            schema.CheckCanRead(original, SchemaRole.Reader);
            original.CheckCanRead(schema, SchemaRole.Writer);
        }
    });

    [Fact]
    public void A_corrupted_payload_is_rejected_or_decodes_to_JSON() => ForAll(200, random =>
    {
        var (schema, original) = RandomOrLogicalPayload(random);
        for (var count = 0; count < 10; count++)
        {
            var payload = Corrupt(original, random);
            if (schema.Validate(payload) is not null) Assert.Throws<InvalidPayloadException>(() => schema.DecodeText(payload));
            else AssertSucceedsOrIsRejected(() => JsonElement.Parse(schema.DecodeText(payload)));
        }
    });

    [Fact]
    public void Corrupted_JSON_is_rejected_or_encodes_to_a_valid_payload() => ForAll(200, random =>
    {
        var (schema, payload) = RandomOrLogicalPayload(random);
        var original = schema.DecodeText(payload);
        for (var count = 0; count < 10; count++)
        {
            var json = Corrupt(original, random);
            if (Xunit.Record.Exception(() => JsonElement.Parse(json)) is JsonException) continue;
            AssertSucceedsOrIsRejected(() => Assert.Null(schema.Validate(schema.EncodeText(json))));
        }
    });

    private static void ForAll(int cases, Action<Random> test) =>
        Prop.ForAll(Gen.Choose(0, int.MaxValue - 1).ToArbitrary(), seed => test(new Random(seed))).Check(Runs.Of(cases));

    private static void AssertSucceedsOrIsRejected(Action conversion)
    {
        if (Xunit.Record.Exception(conversion) is { } error) Assert.True(error is InvalidPayloadException, error.ToString());
    }

    private static void AssertReadsAs(string json, LibrarySchema schema, byte[] payload) =>
        Assert.Equal(JsonNode.Parse(json)!.ToJsonString(), AvroLibrary.ToJson(AvroLibrary.Read(schema, schema, payload))!.ToJsonString());

    private static (ParsedSchema Schema, LibrarySchema Library, byte[] Payload) RandomPayload(Random random)
    {
        var text = new RandomAvroSchemas(random).Create();
        var library = LibrarySchema.Parse(text);
        return (Parse(text), library, AvroLibrary.Write(library, AvroLibrary.RandomValue(library, random)));
    }

    private static (ParsedSchema Schema, byte[] Payload) RandomOrLogicalPayload(Random random)
    {
        if (random.Next(3) == 0) return (Parse(LogicalTypes), Parse(LogicalTypes).EncodeText("{}"));
        var (schema, _, payload) = RandomPayload(random);
        return (schema, payload);
    }

    private static ParsedSchema? TryParse(string text)
    {
        try
        {
            return ParsedSchema.Parse(SchemaType.Avro, text);
        }
        catch (InvalidSchemaException)
        {
            return null;
        }
    }

    /// <summary>Most edits replace a whole token, so that the text remains JSON and reaches the code behind the JSON parser.</summary>
    private static string Corrupt(string json, Random random)
    {
        if (random.Next(3) == 0) return Encoding.UTF8.GetString(Corrupt(Encoding.UTF8.GetBytes(json), random));
        var tokens = System.Text.RegularExpressions.Regex.Matches(json, "\"[^\"]*\"|-?[0-9.]+|null|true|false");
        if (tokens.Count == 0) return json;
        var token = tokens[random.Next(tokens.Count)];
        string[] replacements =
            ["null", "[]", "{}", "-1", "1e999", "0.5", "\"\"", "\".\"", "\"\\ud800\"", tokens[random.Next(tokens.Count)].Value];
        return json.Remove(token.Index, token.Length).Insert(token.Index, replacements[random.Next(replacements.Length)]);
    }

    private static byte[] Corrupt(byte[] bytes, Random random)
    {
        var start = random.Next(bytes.Length + 1);
        var end = Math.Min(bytes.Length, start + random.Next(3));
        var inserted = new byte[random.Next(3)];
        random.NextBytes(inserted);
        return [.. bytes[..start], .. inserted, .. bytes[end..]];
    }
}
