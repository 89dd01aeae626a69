using System.Text.RegularExpressions;
using ActorBroker.Core.Patterns;

namespace ActorBroker.Tests.Unit.Core.Patterns;

public sealed class PatternTests
{
    [Theory]
    [InlineData(@"\.[a-z][0-9]", ".a1", ".ab")]
    [InlineData("a", "a", "ab")]
    [InlineData("", "", "a")]
    [InlineData(@"(?i)A\d", "a1", "b1")]
    [InlineData("(?i:a)b", "Ab", "AB")]
    [InlineData("((?i)a)b", "Ab", "AB")]
    [InlineData("(?i)a(?-i)b", "Ab", "AB")]
    [InlineData("(?i)[^a]", "b", "A")]
    [InlineData("(?U)a+", "aa", "")]
    [InlineData("[[:alpha:]][[:digit:]]", "a1", "a]1]")]
    [InlineData("[[:alnum:]_]+", "a_1", "a-1")]
    [InlineData("[^[:digit:]]", "b", "1")]
    [InlineData("[[:^digit:]]", "b", "1")]
    [InlineData("[a-z-[b]]", "-]", "a")] // .NET would subtract b.
    [InlineData("[]a-]+", "]a-", "b")]
    [InlineData(@"[\w-.]+", "a-.", "+")]
    [InlineData(@"\Q.a\E.*", ".ab", "xab")]
    [InlineData(@"\Qab\E+", "abb", "abab")]
    [InlineData(@"\Q(a", "(a", "a")]
    [InlineData("(?P<kind>a)(?<other>b)", "ab", "a")]
    [InlineData(@"\pL\pN\p{Lu}\PL\p{^Nd}", "a1B-x", "a1b-x")]
    [InlineData(@"\x41\x{1F600}\101\_\-", "A😀A_-", "A")]
    [InlineData("a{,2}b{x}", "a{,2}b{x}", "ab")]
    [InlineData("a{2,3}?b{2,}", "aaabbb", "aaaabb")]
    [InlineData(@"^\Aa\b-\B-\z$|b", "a--", "a-b")]
    [InlineData("(^a.*)|(^b$)", "b", "cb")]
    [InlineData("(a*)*(|b)+", "aab", "ba")]
    [InlineData(".", "😀", "\n")]
    [InlineData("(?sm)a$.^b", "a\nb", "a-b")]
    [InlineData(@"\d", "1", "١")]
    public void An_expression_has_the_meaning_that_it_has_in_RE2(string expression, string matching, string other)
    {
        var pattern = new Pattern(expression);
        Assert.Equal((true, false), (pattern.IsMatch(matching), pattern.IsMatch(other)));
    }

    [Theory]
    [InlineData(@"( ) *a a** a*+ a{2}{3} a{1001} a{3,2} [a [b-a] [[:no:]] \ \1 \8 \Z \e \xZ1 \x{110000} \p{No_such} \p{L")]
    [InlineData("(?=a) (?!a) (?<=a) (?<!a) (?>a) (?#a) (?x)a (?-)a (?P<>a) (?P=a) (?'n'a)")]
    public void What_RE2_refuses_is_refused(string expressions) =>
        Assert.All(expressions.Split(' '), expression => Assert.Throws<PatternException>(() => new Pattern(expression)));

    [Theory]
    [InlineData(".*", true)]
    [InlineData(@"(.*\.)*[\w-]{1,249}", true)]
    [InlineData(".*-.*-.*|.*1.*|.*2.*|.*", true)]
    [InlineData("((.*){100}){100}", false)]
    public void Common_expressions_match_many_names_and_a_short_one_can_not_cost_much(string expression, bool isServed)
    {
        var pattern = new Pattern(expression);
        var names = Enumerable.Range(0, isServed ? 10_000 : 1).Select(i => $"shop.eu-west.orders-{i}");
        Assert.Equal(isServed, Record.Exception(() => Assert.All(names, name => Assert.True(pattern.IsMatch(name)))) is null);
    }

    [Fact]
    public void Random_expressions_match_as_in_dotnet_where_the_syntax_is_the_same()
    {
        var random = new Random(1);
        for (var i = 0; i < 2000; i++)
        {
            var expression = Expression(random, depth: 3);
            var ours = new Pattern(expression);
            var theirs = new Regex($@"\A(?:{expression})\z");
            for (var length = 0; length < 6; length++)
            {
                var text = new string(random.GetItems<char>("ab-", length));
                Assert.True(ours.IsMatch(text) == theirs.IsMatch(text), $"{expression} for '{text}'");
            }
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Random_expressions_are_found_as_in_dotnet_in_short_and_long_texts()
    {
        var random = new Random(3);
        string[] assertions = ["", "", "^", "$", @"\b", @"\B"];
        for (var i = 0; i < 2000; i++)
        {
            var expression = $"(?m){random.GetItems(assertions, 1)[0]}{Expression(random, depth: 3)}{random.GetItems(assertions, 1)[0]}";
            var ours = new Pattern(expression);
            var theirs = new Regex(expression, RegexOptions.NonBacktracking);
            // Most of a long text repeats, so that a match depends on its few other characters.
            foreach (var padding in new[] { "", new string('\n', 300), new string('b', 300), new string('-', 300), new string('€', 300) })
            {
                var text = $"{new string(random.GetItems<char>("ab-\n", 3))}{padding}{new string(random.GetItems<char>("ab-\n", 3))}";
                Assert.True(ours.IsFoundIn(text) == theirs.IsMatch(text), $"{expression} in '{text}'");
            }
        }
    }

    [Fact]
    public void A_search_with_a_short_counted_repetition_can_read_a_long_text() =>
        Assert.True(new Pattern(".{0,50}error", flags: "i").IsFoundIn(new string('a', 100_000) + "ERROR"));

    [Fact]
    public void Random_characters_are_read_or_refused()
    {
        var random = new Random(2);
        for (var i = 0; i < 20_000; i++)
        {
            var expression = new string(random.GetItems<char>(@"ab()[]{}\\^$.|*+?-:,<>019PpxQEi", random.Next(10)));
            Assert.True(Record.Exception(() => new Pattern(expression).IsMatch("ab-1")) is null or PatternException, expression);
        }
    }

    private static string Expression(Random random, int depth) => random.Next(depth == 0 ? 1 : 4) switch
    {
        0 => random.GetItems(["a", "b", "-", ".", "[^a]", @"\w", "[a-b]"], 1)[0],
        1 => Expression(random, depth - 1) + Expression(random, depth - 1),
        2 => $"({Expression(random, depth - 1)}|{Expression(random, depth - 1)})",
        _ => $"({Expression(random, depth - 1)}){random.GetItems(["*", "+", "?", "{2}", "{0,2}", "{1,}"], 1)[0]}",
    };
}
