using ActorBroker.Schemas;
using static ActorBroker.Tests.Schemas.Json.TestJson;

namespace ActorBroker.Tests.Schemas.Json;

/// <summary>Without the limits, each of these tests would overflow the stack or run for hours.</summary>
public sealed class HostileJsonTests
{
    [Fact]
    public void Nesting_is_limited() => OnSmallStack(() =>
    {
        var pattern = Repeat("(?=", 32) + "a" + Repeat(")", 32);
        var schema = Parse(Repeat("{'items':", 127) + $"{{'pattern':'{pattern}'}}" + Repeat("}", 127));
        Assert.Null(schema.Validate(Utf8(Nested(100))));
        Assert.Contains("depth", schema.Validate(Utf8(Nested(101))));
        Assert.Throws<InvalidPayloadException>(() => Decode(schema, Utf8(Nested(100_000))));
        Assert.Throws<InvalidSchemaException>(() => Parse(Repeat("{'not':", 100_000) + "{}" + Repeat("}", 100_000)));
        Assert.Throws<InvalidSchemaException>(() => Parse($"{{'pattern':'{Repeat("(", 40_000)}'}}"));
    });

    [Fact]
    public void A_long_chain_of_references_is_rejected() => OnSmallStack(() =>
        Assert.Contains("levels deep", Assert.Throws<InvalidSchemaException>(() => Parse(Chain(15_000, "NEXT", "{}"))).Message));

    [Theory]
    [InlineData("{'properties':{'a':NEXT}}")]
    [InlineData("{'additionalProperties':NEXT}")]
    [InlineData("{'contains':NEXT}")]
    public void A_long_chain_of_nested_values_is_compared_only_if_it_is_unchanged(string link) => OnSmallStack(() =>
    {
        var schema = Parse(Chain(3000, link, "{'type':'integer'}"));
        Assert.Empty(schema.CheckCanRead(Parse(schema.Canonical), SchemaRole.Reader));
        var problems = schema.CheckCanRead(Parse(Chain(3000, link, "{}")), SchemaRole.Reader);
        Assert.Contains("too complex", Assert.Single(problems).Reason);
    });

    [Fact]
    public void Chains_multiplied_by_the_depth_of_the_value_stay_within_the_stack() => OnSmallStack(() =>
    {
        var schema = Parse(Chain(30, "{'oneOf':[NEXT]}", "{'items':{'$ref':'#'}}"));
        Assert.Null(schema.Validate(Utf8(Nested(5))));
        Assert.Contains("too complex", schema.Validate(Utf8(Nested(100))));
    });

    [Fact]
    public void The_deepest_validation_inside_the_deepest_comparison_stays_within_the_stack() => OnSmallStack(() =>
    {
        const string Link = "{'additionalProperties':NEXT}";
        var recursive = Repeat("{'oneOf':[", 10) + "{'items':{'$ref':'#/definitions/145'}}" + Repeat("]}", 10);
        var problems = Backward(Chain(145, Link, $"{{'const':{Nested(100)}}}"), Chain(145, Link, recursive));
        Assert.Contains("too complex", Assert.Single(problems).Reason);
    });

    [Theory]
    [InlineData("allOf", "1")]
    [InlineData("anyOf", "-1")]
    [InlineData("oneOf", "1")]
    public void An_exponential_graph_exhausts_the_budget(string keyword, string value)
    {
        var link = $"{{'{keyword}':[NEXT,NEXT]}}";
        var schema = Parse(Chain(30, link, "{'minimum':0}"));
        Assert.Contains("too complex", schema.Validate(Utf8(value)));
        Assert.Empty(schema.CheckCanRead(Parse(schema.Canonical), SchemaRole.Reader));
        Assert.NotEmpty(schema.CheckCanRead(Parse(Chain(30, link, "{'minimum':-1}")), SchemaRole.Reader));
    }

    [Fact]
    public void The_budget_of_a_large_value_and_a_large_schema_is_capped()
    {
        var schema = Parse($"{{'items':{{'oneOf':[{Join(20_000, i => $"{{'const':{i}}}")}]}}}}");
        Assert.Contains("too complex", schema.Validate(Utf8($"[{Join(400_000, _ => "1")}]")));
    }

    [Theory]
    [InlineData("a|(((((((((b))))))))){2000}")]
    [InlineData("a|(bc){9000}")]
    public void Expanding_a_pattern_for_each_value_counts_toward_the_budget(string pattern) =>
        Assert.Contains("too complex", Parse($"{{'items':{{'pattern':'{pattern}'}}}}").Validate(Utf8($"[{Join(100_000, _ => "'a'")}]")));

    [Fact]
    public void A_long_base_URI_cannot_multiply_the_size_of_a_schema()
    {
        var text = $"{{'$id':'http://x/{Repeat("a/", 1000)}','allOf':[{Join(5000, i => $"{{'$id':'{i}'}}")}]}}";
        Assert.Contains("in total", Assert.Throws<InvalidSchemaException>(() => Parse(text)).Message);
    }

    [Fact]
    public void Repetitions_are_not_expanded_when_a_schema_is_parsed()
    {
        Parse("{'pattern':'(ab){10}'}");
        var before = GC.GetAllocatedBytesForCurrentThread();
        Parse("{'pattern':'(ab){10000}'}");
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 50_000);
    }

    [Fact]
    public void Shared_definitions_are_compared_once()
    {
        const string Link = "{'properties':{'a':NEXT,'b':NEXT}}";
        Assert.Empty(Backward(Chain(60, Link, "{'type':'integer'}"), Chain(60, Link, "{'type':'number'}")));
        var problems = Backward(Chain(60, Link, "{'type':'number'}"), Chain(60, Link, "{'type':'integer'}"));
        Assert.Equal(["#/definitions/59/properties/a", "#/definitions/59/properties/b"], problems.Select(problem => problem.Field));
    }

    [Fact]
    public void An_exhausted_budget_does_not_satisfy_not() =>
        Assert.NotNull(Parse($"{{'not':{{'pattern':'{Repeat("(?=.*", 8)}b{Repeat(")", 8)}'}}}}").Validate(Utf8($"'{Repeat("a", 500)}'")));

    [Fact]
    public void Patterns_do_not_backtrack() =>
        Assert.Contains("does not match", Parse("{'pattern':'^(a+)+$'}").Validate(Utf8($"'{Repeat("a", 100_000)}!'")));

    [Fact]
    public void Large_unique_arrays_and_enums_take_linear_time()
    {
        var values = Join(50_000, i => $"[{i}]");
        Assert.Null(Parse($"{{'uniqueItems':true,'items':{{'enum':[{values}]}}}}").Validate(Utf8($"[{values}]")));
    }

    [Fact]
    public void Wide_schemas_can_evolve()
    {
        static string Union(int count) =>
            $"{{'oneOf':[{Join(count, i => $"{{'type':'object','required':['k'],'properties':{{'k':{{'const':{i}}}}}}}")}]}}";
        static string Record(int count) =>
            $"{{'additionalProperties':false,'properties':{{{Join(count, i => $"'p{i}':{{'type':['string','null']}}")}}}}}";
        Assert.Empty(Backward(Union(100), Union(101)));
        Assert.Empty(Backward(Record(10_000), Record(10_001)));
    }

    [Fact]
    public void The_number_of_subschemas_is_limited()
    {
        var half = $"{{'allOf':[{Join(60_000, _ => "{}")}]}}";
        Assert.Contains("subschemas", Assert.Throws<InvalidSchemaException>(() => Parse(half, ("other", half))).Message);
    }

    [Fact]
    public void An_unpaired_surrogate_in_the_text_is_rejected() =>
        Assert.Throws<InvalidSchemaException>(() => Parse("{'title':'\ud800'}"));

    private static string Nested(int depth) => Repeat("[", depth) + Repeat("]", depth);

    // In a link, NEXT stands for a reference to the following definition.
    private static string Chain(int length, string link, string last)
    {
        var links = Join(length, i => $"'{i}':" + link.Replace("NEXT", $"{{'$ref':'#/definitions/{i + 1}'}}"));
        return $"{{'$ref':'#/definitions/0','definitions':{{{links},'{length}':{last}}}}}";
    }
}
