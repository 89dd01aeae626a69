using System.Text;
using ActorBroker.Protocol.Records;
using ActorBroker.Server.Records;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Server.Records;

/// <summary>What a search finds in a record, and how its bytes are shown.</summary>
public sealed class RecordFilterTests
{
    private const string Order = """{"order":{"id":4711,"note":"Gr\u00FC\u00DFe"},"lines":[{"sku":"A-1"},{"sku":"B-47110"}]}""";

    [Theory]
    [InlineData(true, "4711", "Contains", "Anywhere", null)]
    [InlineData(true, "4711", "Equals", "Key", null)] // The key is a big-endian integer.
    [InlineData(false, "471", "Contains", "Key", null)]
    [InlineData(false, "4711", "Equals", "Value", null)]
    [InlineData(true, "4711", "Equals", "Anywhere", "$.order.id")]
    [InlineData(true, "4711", "Contains", "Value", "lines[*].sku")]
    [InlineData(false, "4711", "Equals", "Value", "$..sku")]
    [InlineData(true, "Grüße", "Equals", "Value", "$..note")]
    [InlineData(true, "", "Contains", "Value", "$.lines[1]")]
    [InlineData(false, "", "Contains", "Value", "$.lines[2]")]
    [InlineData(true, "trace", "Equals", "Headers", null)]
    [InlineData(true, "abc", "Contains", "Headers", null)]
    [InlineData(false, "abc", "Contains", "Value", null)]
    [InlineData(false, "ABC", "Contains", "Anywhere", null)]
    [InlineData(true, @"^B-\d+$", "Regex", "Value", "$..sku")]
    [InlineData(false, @"^\d+$", "Regex", "Value", "$..sku")]
    [InlineData(true, "A-[0-9]|nothing", "Regex", "Anywhere", null)]
    public void A_search_looks_only_where_it_is_told(bool matches, string text, string mode, string part, string? path) =>
        Assert.Equal(matches, Matches(new(text, Enum.Parse<MatchMode>(mode), Enum.Parse<RecordPart>(part), path), Order));

    [Theory]
    [InlineData("GRÜN", "Contains")]
    [InlineData("SEHR GRÜN", "Equals")]
    [InlineData("^SEHR", "Regex")]
    public void Case_can_be_ignored(string text, string mode) =>
        Assert.True(Matches(new(text, Enum.Parse<MatchMode>(mode), ignoresCase: true), "sehr grün"));

    [Fact]
    public void A_pattern_that_makes_other_engines_backtrack_ends() =>
        Assert.False(Matches(new("(a+)+b", MatchMode.Regex, RecordPart.Value), new string('a', 100_000)));

    [Theory]
    [InlineData("(")]
    [InlineData("a)|(b")]
    [InlineData(@"(a)\1")]
    [InlineData("((a{1,999}){1,999}){1,999}")]
    [InlineData("(a{0,30}){0,30}b")]
    public void A_pattern_that_is_invalid_or_too_expensive_is_rejected(string pattern) =>
        Assert.Throws<FormatException>(() => Matches(new(pattern, MatchMode.Regex, RecordPart.Value), new string('a', 100_000)));

    [Theory]
    [InlineData("7b2261223a317d", "json", """{"a":1}""")]
    [InlineData("7b2261223a", "text", """{"a":""")]
    [InlineData("34373131", "text", "4711")]
    [InlineData("", "text", "")]
    [InlineData("00001267", "int32", "4711")]
    [InlineData("ffffffffffffffff", "int64", "-1")]
    [InlineData("0000019b7a3c0000", "int64", "1767282311168")]
    [InlineData("4033e66666666666", "float64", "19.9")]
    [InlineData("00ff00", "hex", "00ff00")]
    public void The_format_is_detected(string hex, string format, string text) =>
        Assert.Equal(new(format, text), RecordDecoders.BuiltIn.Detect("t", Convert.FromHexString(hex), maxBytes: 100));

    [Fact]
    [Trait("Category", "Property")]
    public void Any_bytes_can_be_shown_within_the_limit() => Prop.ForAll<byte[], UnicodeString, byte>((bytes, text, limit) =>
    {
        Assert.Equal("hex", RecordDecoders.BuiltIn.Decode("t", bytes, limit).Last().Format);
        var utf8 = Encoding.UTF8.GetBytes("words: ä€😀" + text.Get);
        var shown = RecordDecoders.BuiltIn.Detect("t", utf8, limit)!;
        Assert.InRange(shown.Text.Length, 0, 2 * limit);
        if (shown.Format == "text") Assert.StartsWith(shown.Text, Encoding.UTF8.GetString(utf8), StringComparison.Ordinal);
    }).Check(Runs.Of(300));

    [Fact]
    public void A_decoder_for_schemas_comes_before_the_built_in_formats() =>
        Assert.Equal(["avro", "hex"], new RecordDecoders(new SchemaDecoder()).Decode("t", [0, 1], 10).Select(form => form.Format));

    private static bool Matches(RecordFilter filter, string value)
    {
        using var builder = new RecordBatchBuilder();
        builder.Append(0, new byte[] { 0, 0, 0x12, 0x67 }, Encoding.UTF8.GetBytes(value), [new("trace", "abc-1"u8.ToArray())]);
        using var records = new RecordCursor(builder.Build(), maxDecompressedBytes: 1 << 20);
        Assert.True(records.MoveNext());
        return filter.Matches(records.Current);
    }

    private sealed class SchemaDecoder : IRecordDecoder
    {
        public IEnumerable<DecodedField> Decode(string topic, byte[] bytes, int maxBytes) => [new("avro", "{}")];
    }
}
