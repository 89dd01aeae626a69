using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActorBroker.Schemas;
using ActorBroker.Schemas.Json;
using ActorBroker.Tests.Unit;
using FsCheck;
using FsCheck.Fluent;
using Json.Schema;
using static ActorBroker.Tests.Schemas.Json.TestJson;
using SchemaType = ActorBroker.Schemas.SchemaType;

namespace ActorBroker.Tests.Schemas.Json;

public sealed class JsonSchemaProperties
{
    [Fact]
    [Trait("Category", "Property")]
    public void The_library_reads_the_writers_values_whenever_the_reader_is_compatible()
    {
        var pairs = 0;
        var compatible = 0;
        ForAll(1500, random =>
        {
            var original = random.Schema();
            var first = original.ToJsonString();
            var second = random.Mutate(random.Mutate(original)).ToJsonString();
            foreach (var (writer, reader) in new[] { (first, second), (second, first) })
            {
                pairs++;
                if (writer == reader || Backward(writer, reader) is not []) continue;
                var schema = Parse(writer);
                var values = Enumerable.Range(0, 60).Select(_ => random.Value()).Where(value => schema.Validate(Utf8(value)) is null);
                var written = values.Distinct().Take(20).ToList();
                if (written.Count > 0) compatible++;
                var canRead = Library(reader);
                foreach (var value in written) Assert.True(canRead(value), $"Writer: {writer}\nReader: {reader}\nValue: {value}");
            }
        });
        Assert.InRange(compatible, pairs / 4, pairs * 3 / 4);
    }

    [Fact]
    [Trait("Category", "Property")]
    public void Validate_Encode_and_Decode_agree_with_the_library() => ForAll(600, random =>
    {
        var text = random.Schema().ToJsonString();
        var schema = Parse(text);
        var isValid = Library(text);
        foreach (var value in Enumerable.Range(0, 15).Select(_ => random.Value()))
        {
            var violation = schema.Validate(Utf8(value));
            Assert.True(isValid(value) == violation is null, $"Schema: {text}\nValue: {value}\nViolation: {violation}");
            Assert.Equal(Quoted(value), Decode(schema, Utf8(value)));
            if (violation is null) Assert.Equal(Utf8(value), schema.Encode(JsonElement.Parse(Utf8(value))));
            else Assert.Throws<InvalidPayloadException>(() => schema.Encode(JsonElement.Parse(Utf8(value))));
        }
    });

    [Fact]
    [Trait("Category", "Property")]
    public void Canonical_and_normalized_forms_are_stable_and_mean_the_same() => ForAll(300, random =>
    {
        var schema = Parse(random.Schema().ToJsonString(new JsonSerializerOptions { WriteIndented = true }));
        var normalized = Parse(schema.Normalized);
        Assert.Equal(schema.Canonical, Parse(schema.Canonical).Canonical);
        Assert.Equal(schema.Normalized, normalized.Normalized);
        Assert.Empty(schema.CheckCanRead(normalized, SchemaRole.Reader));
    });

    [Fact]
    [Trait("Category", "Property")]
    public void Patterns_match_like_those_of_dotnet() => ForAll(1500, random =>
    {
        var source = random.Regex();
        var pattern = new PatternCompiler().Compile(source, new SchemaLocation(null, ""));
        var expected = new Regex(source, RegexOptions.ECMAScript);
        foreach (var text in Enumerable.Range(0, 20).Select(_ => random.Text()))
            Assert.True(expected.IsMatch(text) == pattern.IsMatch(text, new StepBudget(100_000)), $"Pattern: {source}\nText: {text}");
    });

    [Fact]
    [Trait("Category", "Property")]
    public void A_corrupt_schema_is_either_rejected_or_usable() => ForAll(3000, random =>
    {
        var original = random.Schema();
        original["$id"] = "http://example.com/a/b.json";
        original["pattern"] = random.Regex();
        var text = Encoding.UTF8.GetString(random.Corrupt(Utf8(original.ToJsonString())));
        ParsedSchema? schema = null;
        if (Record.Exception(() => schema = ParsedSchema.Parse(SchemaType.Json, text)) is { } exception)
        {
            Assert.IsType<InvalidSchemaException>(exception);
            return;
        }
        schema!.Validate(Utf8(random.Value()));
        schema.CheckCanRead(Parse(original.ToJsonString()), SchemaRole.Writer);
        Assert.Equal(schema.Canonical, ParsedSchema.Parse(SchemaType.Json, schema.Canonical).Canonical);
    });

    [Fact]
    [Trait("Category", "Property")]
    public void A_corrupt_payload_causes_only_the_documented_errors() => ForAll(3000, random =>
    {
        var schema = Parse(random.Schema().ToJsonString());
        var payload = random.Corrupt(Utf8(random.Value()));
        var violation = schema.Validate(payload);
        var decodeFailure = Record.Exception(() => Decode(schema, payload));
        Assert.True(decodeFailure is null || (decodeFailure is InvalidPayloadException && violation is not null), $"{decodeFailure}");

        JsonElement value = default;
        if (Record.Exception(() => value = JsonElement.Parse(payload)) is JsonException) return;
        var encodeFailure = Record.Exception(() => schema.Encode(value));
        Assert.True(violation is null ? encodeFailure is null : encodeFailure is InvalidPayloadException, $"{encodeFailure}");
    });

    [Fact]
    public void Keyword_values_are_checked_like_the_meta_schema_checks_them()
    {
        var keywords = "type enum const minimum exclusiveMaximum multipleOf minLength pattern items additionalItems maxItems uniqueItems "
            + "contains properties patternProperties additionalProperties required propertyNames dependencies minProperties allOf anyOf "
            + "oneOf not if then else definitions title description format unknown";
        string[] values =
            ["null", "true", "-1", "0", "1.5", "2", "'string'", "'x'", "['string']", "[1]", "[{}]", "{}", "{'a':1}", "{'a':{}}"];
        foreach (var schema in keywords.Split(' ').SelectMany(keyword => values.Select(value => $"{{'{keyword}':{value}}}")))
        {
            var isValid = MetaSchemas.Draft7.Evaluate(JsonElement.Parse(Utf8(schema))).IsValid;
            Assert.True(isValid == Record.Exception(() => Parse(schema)) is null, schema);
        }
    }

    private static void ForAll(int cases, Action<RandomJson> test) =>
        Prop.ForAll(Gen.Choose(0, int.MaxValue - 1).ToArbitrary(), seed => test(new RandomJson(seed))).Check(Runs.Of(cases));
}
