using ActorBroker.Schemas;
using Google.Protobuf;
using static ActorBroker.Tests.Schemas.Protobuf.Protos;

namespace ActorBroker.Tests.Schemas.Protobuf;

public sealed class ProtobufHostileInputTests
{
    private const string RecursiveOption = """
        import "google/protobuf/descriptor.proto"; message R { R r = 1; } extend google.protobuf.FileOptions { R o = 5000; }
        """;

    [Theory]
    [InlineData("", "message A {", "", "levels deep")]
    [InlineData("", "}", "", "Unexpected '}'")]
    [InlineData("option (o) = ", "{a:", "", "levels deep")]
    [InlineData("option (o) = ", "[", "", "Expected a value")]
    [InlineData("option ", "(o)", "= 1;", "levels deep")]
    [InlineData("message A { ", "a.", "B b = 1; }", "longer than 512")]
    [InlineData("message A { reserved ", "1,", "1; }", "too complex")]
    [InlineData("enum E { ", "x;", "}", "Invalid declaration")]
    [InlineData("", "/*", "/*", "Line 1")]
    public void Repetitive_source_is_rejected(string prefix, string unit, string suffix, string reason) => OnSmallStack(() =>
        Assert.Contains(reason, Assert.Throws<InvalidSchemaException>(() => Declare(prefix + Repeat(80_000, _ => unit) + suffix)).Message));

    [Fact]
    public void The_deepest_allowed_declarations_fit_the_stack() => OnSmallStack(() =>
    {
        var option = $"option (o) = {Repeat(31, _ => "{r:")}{{}}{new string('}', 31)};";
        var schema = Declare(RecursiveOption + option + Nest(32));
        Assert.Equal(schema.Canonical, Parse(schema.Serialized).Canonical);
        Assert.Throws<InvalidSchemaException>(() => Declare(Nest(SchemaLimits.MaxSchemaDepth - 1)));

        static string Nest(int depth) => Repeat(depth, _ => "message A {") + new string('}', depth);
    });

    [Fact]
    public void Deeply_nested_descriptors_are_rejected() => OnSmallStack(() =>
    {
        var descriptor = Convert.FromBase64String(Declare(RecursiveOption).Serialized);
        byte[][] hostile =
        [
            Wrap(0x22, Nest(0x1A, 2000)),
            [.. Enumerable.Repeat((byte)0x7B, 500_000)],
            [.. descriptor, .. Wrap(0x42, [0xC2, 0xB8, .. Wrap(0x02, Nest(0x0A, 2000))])],
        ];
        Assert.All(hostile, bytes => Assert.Throws<InvalidSchemaException>(() => Parse(Convert.ToBase64String(bytes))));
    });

    [Fact]
    public void Long_chains_and_cycles_of_types_are_compared_without_recursion() => OnSmallStack(() =>
    {
        var problems = Chain("string").CheckCanRead(Chain("int32"), SchemaRole.Reader);
        Assert.Equal("M3001.value", Assert.Single(problems).Field);

        static ParsedSchema Chain(string type)
        {
            var links = Repeat(3000, i => $"message M{i} {{ M{i + 1} a = 1; M{i + 1} b = 2; }}");
            var chain = $"syntax = 'proto3'; {links} message M3001 {{ M1 first = 1; {type} value = 2; }}";
            return Declare("import 'chain'; message A { M1 first = 1; }", new SchemaDependency("chain", chain));
        }
    });

    [Fact]
    public void Import_graphs_take_neither_stack_nor_exponential_time() => OnSmallStack(() =>
    {
        Declare("import 'f5000';", Files(5000, i => i == 1 ? "message A {}" : $"import 'f{i - 1}';"));
        var diamonds = Files(200, i => i <= 2 ? $"message M{i} {{}}" : $"import public 'f{i - 1}'; import public 'f{i - 2}';");
        Assert.Contains("unknown type", Assert.Throws<InvalidSchemaException>(
            () => Declare("import 'f200'; message A { M1 a = 1; Missing b = 2; }", diamonds)).Message);
        Assert.Throws<InvalidSchemaException>(() => Declare("import 'f1';", Files(2, i => $"import 'f{3 - i}';")));

        static SchemaDependency[] Files(int count, Func<int, string> text) =>
            [.. Enumerable.Range(1, count).Select(i => new SchemaDependency($"f{i}", text(i)))];
    });

    [Fact]
    public void A_schema_whose_canonical_text_would_be_too_large_is_rejected()
    {
        var text = $"package {new string('p', 100)}; {Repeat(150, i => $"message M{i} {{ {Repeat(80, n => $"M1 f{n} = {n};")} }}")}";
        Assert.Contains("canonical form", Assert.Throws<InvalidSchemaException>(() => Declare(text)).Message);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100_000)]
    public void A_long_package_cannot_multiply_the_size_of_a_schema(int padding)
    {
        var text = $"package {new string('p', 480)}; enum E {{ Z = 0; {Repeat(2000, i => $"V{i} = {i};")} }}{new string(' ', padding)}";
        Assert.Contains("in total", Assert.Throws<InvalidSchemaException>(() => Declare(text)).Message);
    }

    [Fact]
    public void Values_are_limited_to_the_maximum_depth() => OnSmallStack(() =>
    {
        var schema = Declare("message A { A a = 1; }");
        byte[] deepest = [0, .. Nest(0x0A, SchemaLimits.MaxValueDepth - 1)];
        Assert.Equal(deepest, schema.FromJson(schema.ToJson(deepest)));
        Assert.Contains("levels deep", schema.Validate([0, .. Nest(0x0A, SchemaLimits.MaxValueDepth)]));
        Assert.NotNull(schema.Validate([0, .. Enumerable.Repeat((byte)0x7B, 1_000_000)]));
        Assert.Throws<InvalidPayloadException>(() => schema.FromJson(Repeat(5000, _ => "{\"a\":") + "{}" + new string('}', 5000)));
    });

    [Fact]
    public void Default_values_cannot_inflate_the_decoded_JSON_without_limit()
    {
        var schema = Declare($"message A {{ repeated A a = 1; {Repeat(100, i => $"bool {new string('f', 400)}{i} = {i + 1};")} }}");
        var payload = Hex("00" + Repeat(10_000, _ => "0A00"));
        Assert.Null(schema.Validate(payload));
        Assert.Contains("too large", Assert.Throws<InvalidPayloadException>(() => schema.ToJson(payload)).Message);
    }

    private static byte[] Nest(byte tag, int depth) => Enumerable.Range(0, depth).Aggregate(Array.Empty<byte>(), (x, _) => Wrap(tag, x));

    private static byte[] Wrap(byte tag, byte[] content)
    {
        var stream = new MemoryStream();
        stream.WriteByte(tag);
        using (var output = new CodedOutputStream(stream)) output.WriteBytes(ByteString.CopyFrom(content));
        return stream.ToArray();
    }
}
