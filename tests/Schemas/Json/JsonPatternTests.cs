using System.Text.Json;
using System.Text.RegularExpressions;
using ActorBroker.Schemas;
using ActorBroker.Schemas.Json;
using static ActorBroker.Tests.Schemas.Json.TestJson;

namespace ActorBroker.Tests.Schemas.Json;

public sealed class JsonPatternTests
{
    [Theory]
    [InlineData("(?i)^a[b-d][^x]$", "ACy", "acX")]
    [InlineData(@"\A[a-z]+\z", "ab", "ab\n")]
    [InlineData(@"\A[a-z]+\Z", "ab\n", "ab\n\n")]
    [InlineData(@"^\p{Alpha}[\p{Punct}\P{ASCII}]+$", "a!é", "é!")]
    [InlineData(@"^(?P<year>\d{4})$", "2024", "24")]
    [InlineData("^.{0,32767}$", "", "\n")]
    [InlineData(@"^([a-z]{1,63}\.){1,127}[a-z]{2,63}$", "www.example.com", "example")]
    public void Java_syntax_and_large_counts_are_evaluated(string pattern, string valid, string invalid)
    {
        var schema = Parse($"{{'pattern':{JsonSerializer.Serialize(pattern)}}}");
        Assert.Null(schema.Validate(JsonSerializer.SerializeToUtf8Bytes(valid)));
        Assert.Contains("does not match", schema.Validate(JsonSerializer.SerializeToUtf8Bytes(invalid)));
    }

    [Fact]
    public void A_large_count_is_exact()
    {
        var schema = Parse(@"{'pattern':'^[\\s\\S]{1,65535}$'}");
        Assert.Null(schema.Validate(Utf8($"'{Repeat("😀", 65_535)}'")));
        Assert.Contains("does not match", schema.Validate(Utf8($"'{Repeat("a", 65_536)}'")));
    }

    [Theory]
    [InlineData("ba{17,19}b")]
    [InlineData("b.{17}b$")]
    [InlineData("^a{18,}b")]
    [InlineData("^(a{0,17}b)*a?$")]
    [InlineData("^(a{17,18}|b){2,3}$")]
    [InlineData("b(?!a{17})[ab]{20,22}b")]
    public void Counters_match_like_the_repetitions_of_dotnet(string source)
    {
        var random = new Random(1);
        var pattern = new Pattern(source);
        for (var run = 0; run < 3000; run++)
        {
            var text = string.Concat(Enumerable.Range(0, random.Next(60)).Select(_ => random.Next(12) == 0 ? 'b' : 'a'));
            Assert.True(Regex.IsMatch(text, source) == pattern.IsMatch(text, new StepBudget(100_000)), text);
        }
    }

    [Theory]
    [InlineData(@"(a)\1", "backreferences")]
    [InlineData("(?<=a)b", "lookbehind")]
    [InlineData("a++", "possessive")]
    [InlineData("a(?s).", "inline options")]
    [InlineData(@"\p{IsLatin}", "Unicode property")]
    [InlineData(@"(?i)\p{Lu}", "with '(?i)'")]
    [InlineData("(((){999}){999}){999}", "states")]
    public void An_unsupported_pattern_fails_only_when_it_is_evaluated(string pattern, string reason)
    {
        var rule = $"{{'pattern':{JsonSerializer.Serialize(pattern)}}}";
        var schema = Parse($"{{'not':{rule}}}");
        var problem = schema.Validate(Utf8("'a'"));
        Assert.Contains($"'{pattern}' can't be evaluated", problem);
        Assert.Contains(reason, problem);
        Assert.Equal(problem, Assert.Throws<InvalidPayloadException>(() => schema.Encode(JsonElement.Parse(Utf8("'a'")))).Message);
        Assert.Null(Parse(rule).Validate("1"u8));
        Assert.Empty(Backward($"{{'maxLength':1,{rule[1..]}", rule));
        Assert.Contains("can't be evaluated", Assert.Single(Backward("{'const':'a'}", rule)).Reason);
    }
}
