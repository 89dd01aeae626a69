using ActorBroker.Schemas;
using static ActorBroker.Tests.Schemas.Avro.AvroExamples;

namespace ActorBroker.Tests.Schemas.Avro;

public sealed class AvroHostileInputTests
{
    [Fact]
    public void Schema_text_may_be_nested_up_to_the_limit() => OnSmallStack(() =>
    {
        static string Arrays(int depth) =>
            $"{string.Concat(Enumerable.Repeat("{'type':'array','items':", depth))}'int'{new string('}', depth)}";
        Assert.Equal(Quoted(Arrays(SchemaLimits.MaxSchemaDepth)), Parse(Arrays(SchemaLimits.MaxSchemaDepth)).Canonical);
        Assert.Throws<InvalidSchemaException>(() => Parse(Arrays(SchemaLimits.MaxSchemaDepth + 1)));
        Assert.Throws<InvalidSchemaException>(() => Parse(new string('[', 1_000_000)));
    });

    [Fact]
    public void A_long_chain_of_named_types_does_not_overflow_the_stack() => OnSmallStack(() =>
    {
        var schema = Chain(10_000, "'int'", "f");
        Assert.Empty(schema.CheckCanRead(schema, SchemaRole.Reader));
        Assert.InRange(Assert.Single(schema.CheckCanRead(Chain(10_000, "'long'", "f"), SchemaRole.Reader)).Field.Length, 1, 100);
        Assert.Contains("nested more than", schema.Validate([0]));
        Assert.Throws<InvalidPayloadException>(() => schema.EncodeText("{}"));
    });

    [Fact]
    public void An_exponentially_large_value_of_zero_bytes_is_validated_but_not_expanded() => OnSmallStack(() =>
    {
        var schema = Chain(90, "'null'", "a", "b");
        Assert.Null(schema.Validate([]));
        Assert.Empty(schema.CheckCanRead(schema, SchemaRole.Reader));
        Assert.Contains("too large", Assert.Throws<InvalidPayloadException>(() => schema.DecodeText([])).Message);
        Assert.Contains("too large", Assert.Throws<InvalidPayloadException>(() => schema.EncodeText("{}")).Message);
        Assert.Contains("too complex", Assert.Single(schema.CheckCanRead(Parse(Record("", "T89")), SchemaRole.Reader)).Reason);
    });

    [Fact]
    public void Values_may_be_nested_up_to_the_limit() => OnSmallStack(() =>
    {
        static byte[] List(int length) => [.. Enumerable.Repeat((byte)2, length - 1), 0];
        var schema = Parse(RecordOf("['null','R']"));
        var json = schema.DecodeText(List(SchemaLimits.MaxValueDepth));
        Assert.Equal(List(SchemaLimits.MaxValueDepth), schema.EncodeText(json));
        Assert.Contains("nested more than", schema.Validate(List(SchemaLimits.MaxValueDepth + 1)));
        Assert.Contains("nested more than", schema.Validate(List(1_000_000)));
        Assert.Contains("nested more than", Assert.Throws<InvalidPayloadException>(() => schema.EncodeText($"{{\"f\":{json}}}")).Message);
    });

    [Fact]
    public void A_record_that_always_contains_itself_has_no_valid_value() =>
        OnSmallStack(() => Assert.Contains("nested more than", Parse(RecordOf("'R'")).Validate([])));

    [Theory]
    [InlineData("'null'")]
    [InlineData("{'type':'fixed','name':'F','size':0}")]
    [InlineData("{'type':'record','name':'R','fields':[]}")]
    public void The_number_of_zero_width_items_is_limited(string items)
    {
        var schema = Parse($"{{'type':'array','items':{items}}}");
        Assert.Null(schema.Validate(Convert.FromHexString("80897A00")));
        Assert.Contains("take no bytes", schema.Validate(Convert.FromHexString("80897A0200")));
        Assert.Contains("take no bytes", schema.Validate(Convert.FromHexString("FFFFFFFFFFFFFFFFFF010000")));
        Assert.Throws<InvalidPayloadException>(() => schema.DecodeText(Convert.FromHexString("80897A00")));
    }

    [Fact]
    public void The_search_for_union_branches_is_limited() => OnSmallStack(() =>
    {
        var inner = Record("{'name':'f','type':['null','R','S']}", "S");
        var schema = Parse(RecordOf($"['null','R',{inner}]"));
        var json = $"{string.Concat(Enumerable.Repeat("{\"f\":", 90))}1{new string('}', 90)}";
        Assert.Contains("too ambiguous", Assert.Throws<InvalidPayloadException>(() => schema.EncodeText(json)).Message);
    });

    [Fact]
    public void Comparing_every_type_with_every_other_is_limited()
    {
        static ParsedSchema Grid(Func<int, int, int> target)
        {
            var fields = Join(100, index => $"{{'name':'f{index}','type':'int'}}");
            var types = Join(120, index => Record(fields, $"n{index}.T"));
            return Parse(Record(Join(120 * 120, index => $"{{'name':'f{index}','type':'n{target(index / 120, index % 120)}.T'}}")),
                $"[{types}]");
        }
        var problems = Grid((row, _) => row).CheckCanRead(Grid((_, column) => column), SchemaRole.Reader);
        Assert.Contains("too complex", Assert.Single(problems).Reason);
    }

    [Fact]
    public void Many_values_can_be_encoded_with_a_wide_union()
    {
        var branches = Join(150, index => $"{{'type':'record','name':'R{index}','fields':[{{'name':'f{index}','type':'int'}}]}}");
        var schema = Parse($"{{'type':'array','items':[{branches}]}}");
        Assert.Null(schema.Validate(schema.EncodeText(Quoted($"[{Join(3000, _ => "{'f149':1}")}]"))));
    }

    [Theory]
    [InlineData(16_500, 0)]
    [InlineData(500, 100_000)]
    public void An_inherited_namespace_cannot_multiply_the_size_of_a_schema(int count, int padding)
    {
        var aliases = Join(count, index => $"'a{index}'") + new string(' ', padding);
        var schema = $"{{'type':'fixed','name':'{new string('n', 900)}.F','size':1,'aliases':[{aliases}]}}";
        Assert.Contains("in total", Assert.Throws<InvalidSchemaException>(() => Parse(schema)).Message);
    }

    [Fact]
    public void The_length_of_a_decimal_is_limited() =>
        Assert.Contains("longer than", Parse("{'type':'bytes','logicalType':'decimal','precision':9}").Validate(new byte[1_000_000]));

    [Fact]
    public void An_unescaped_unpaired_surrogate_is_rejected() =>
        Assert.Throws<InvalidSchemaException>(() => Parse("{'type':'int','x':'\ud800'}"));

    /// <summary>Records T0, T1 and so on, whose fields have the previous record as their type and an empty object as their default.
    /// </summary>
    private static ParsedSchema Chain(int length, string leaf, params string[] fields)
    {
        string Field(string name, int index) => index == 0
            ? $"{{'name':'{name}','type':{leaf},'default':null}}"
            : $"{{'name':'{name}','type':'T{index - 1}','default':{{}}}}";
        var types = Join(length, index => Record(string.Join(',', fields.Select(name => Field(name, index))), $"T{index}"));
        return Parse($"'T{length - 1}'", $"[{types}]");
    }

    private static void OnSmallStack(Action test)
    {
        Exception? failure = null;
        var thread = new Thread(() => failure = Xunit.Record.Exception(test), maxStackSize: 1 << 20);
        thread.Start();
        thread.Join();
        Assert.Null(failure);
    }
}
