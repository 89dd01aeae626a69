using FsCheck;
using FsCheck.Fluent;
using Hocon.Syntax;

namespace ActorBroker.Tests.Unit.Hocon;

[Trait("Category", "Property")]
public class RoundTripTests
{
    private static readonly Gen<string> AnyText = Gen.OneOf(
        ArbMap.Default.GeneratorFor<string>().Select(text => text ?? ""),
        Gen.Elements("null", "true", "12", "", " ", "a b", "${a}", "#", "\"\"\"", "include", "a.b", "0x", "-", "\\", "{",
            "\u2028"));

    [Fact]
    public void Rendered_text_parses_to_the_same_tree() =>
        Prop.ForAll(Trees(3).ToArbitrary(), tree => NodeEquality.Equal(tree, Parse(tree.ToString())))
            .Check(Runs.Of(1000));

    [Fact]
    public void An_empty_or_equal_fallback_changes_nothing() =>
        Prop.ForAll(Trees(3).ToArbitrary(), tree =>
            NodeEquality.Equal(tree.WithFallback(Map.Empty), tree)
            && NodeEquality.Equal(Map.Empty.WithFallback(tree), tree)
            && NodeEquality.Equal(tree.WithFallback(tree), tree)).Check(Runs.Of(100));

    [Fact]
    public void Two_joined_texts_equal_the_second_with_the_first_as_fallback() =>
        Prop.ForAll(Trees(3).ToArbitrary(), Trees(3).ToArbitrary(), (first, second) =>
            NodeEquality.Equal(second.WithFallback(first), Parse(Bare(first) + "\n" + Bare(second)))).Check(Runs.Of(100));

    [Fact]
    public void Any_key_round_trips_as_a_path() =>
        Prop.ForAll(AnyText.NonEmptyListOf().ToArbitrary(), names =>
            KeyPath.Parse(KeyPath.Render(names)).SequenceEqual(names)).Check(Runs.Of(100));

    private static Map Parse(string text) => (Map)DocumentParser.Parse(text, _ => null, _ => null);

    private static string Bare(Map tree) => tree.Count == 0 ? "" : tree.ToString()[1..^1];

    private static Gen<Map> Trees(int depth) =>
        from keys in Gen.Elements("a", "b", "c", "d e", "f.g").ListOf()
        from values in Values(depth).ListOf(keys.Count)
        select new Map(new OrderedDictionary<string, Node>(keys.Zip(values).DistinctBy(p => p.First)
            .Select(p => KeyValuePair.Create(p.First, p.Second))), default);

    private static Gen<Node> Values(int depth)
    {
        var scalars = from text in AnyText
                      from quoted in Gen.Elements(true, false)
                      select (Node)new Scalar(text, quoted || text != "null", default);
        if (depth == 0) return scalars;
        var lists = from items in Values(depth - 1).ListOf() select (Node)new Sequence([.. items], default);
        return Gen.Frequency((3, scalars), (1, lists.Resize(4)), (2, Trees(depth - 1).Resize(4).Select(tree => (Node)tree)));
    }
}
