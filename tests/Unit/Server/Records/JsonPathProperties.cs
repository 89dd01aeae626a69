using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Server.Records;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Server.Records;

public sealed class JsonPathProperties
{
    private static readonly string[] Segments = [".a", ".b", "['a']", "[0]", "[1]", ".*", "[*]", "..a", "..b", "..*", "..[1]"];

    [Fact]
    [Trait("Category", "Property")]
    public void One_pass_selects_the_same_values_as_a_walk_of_the_tree() => Prop.ForAll<int>(seed =>
    {
        var random = new Random(seed);
        for (var i = 0; i < 20; i++)
        {
            var document = Container(random, depth: 4);
            var segments = random.GetItems(Segments, random.Next(4));
            HashSet<string> selected = [];
            JsonPath.Parse("$" + string.Concat(segments)).Any(Encoding.UTF8.GetBytes(document.ToJsonString()), value =>
            {
                selected.Add(Encoding.UTF8.GetString(value));
                return false;
            });
            var expected = segments.Aggregate((IEnumerable<JsonNode>)[document], (nodes, each) => nodes.SelectMany(n => Select(n, each)));
            Assert.Equal(expected.Select(node => node.ToJsonString()).ToHashSet(), selected);
        }
    }).Check(Runs.Of(200));

    [Fact]
    [Trait("Category", "Property")]
    public void No_bytes_and_no_path_cause_another_error_than_a_rejection() => Prop.ForAll<byte[], int>((bytes, seed) =>
    {
        var random = new Random(seed);
        Assert.False(JsonPath.Parse("$..*").Any([(byte)'[', .. bytes], _ => false));
        var error = Record.Exception(() => JsonPath.Parse(new(random.GetItems<char>("$.[]'\"*a0", random.Next(8)))));
        Assert.True(error is null or FormatException, $"{error}");
    }).Check(Runs.Of(2000));

    [Fact]
    public void A_document_may_begin_with_a_byte_order_mark() =>
        Assert.True(JsonPath.Parse("$.a").Any("\uFEFF{\"a\":1}"u8, value => value.SequenceEqual("1"u8)));

    [Theory]
    [InlineData("$.a[?(@.b == 1)]")]
    [InlineData("$.a[1:2]")]
    [InlineData("$.a[-1]")]
    [InlineData("$['a','b']")]
    [InlineData("$.a == 1")]
    [InlineData("$.")]
    public void What_is_not_supported_is_rejected(string path) => Assert.Throws<FormatException>(() => JsonPath.Parse(path));

    [Fact]
    public void A_path_that_is_exponential_on_a_tree_is_linear_here()
    {
        var deep = Encoding.UTF8.GetBytes(new string('[', 63) + "1" + new string(']', 63));
        Assert.False(JsonPath.Parse("$" + string.Concat(Enumerable.Repeat("..*", 30)) + ".a").Any(deep, _ => true));
    }

    private static JsonNode Container(Random random, int depth)
    {
        var children = Enumerable.Range(0, random.Next(4))
            .Select(_ => depth > 0 && random.Next(3) > 0 ? Container(random, depth - 1) : JsonValue.Create(random.Next(1000)));
        return random.Next(2) == 0
            ? new JsonArray([.. children])
            : new JsonObject(children.Select((child, i) => KeyValuePair.Create<string, JsonNode?>($"{"abc"[i]}", child)));
    }

    private static IEnumerable<JsonNode> Select(JsonNode node, string segment)
    {
        var children = node switch
        {
            JsonArray array => array.Select((child, i) => (Key: $"{i}", Value: child!)).ToList(),
            JsonObject properties => [.. properties.Select(each => (each.Key, each.Value!))],
            _ => [],
        };
        var wanted = segment.Trim('.', '[', ']', '\'');
        var own = children.Where(child => wanted == "*" || child.Key == wanted).Select(child => child.Value);
        return segment.StartsWith("..", StringComparison.Ordinal) ? own.Concat(children.SelectMany(c => Select(c.Value, segment))) : own;
    }
}
