using System.Globalization;
using Hocon;
using Hocon.Syntax;

namespace ActorBroker.Tests.Unit.Hocon;

/// <summary>Parses documents and reads values at a path.</summary>
internal static class Read
{
    public static HoconRoot Parsed(string text) => HoconParser.Parse(text);

    public static string? Text(string hocon, string path) => Parsed(hocon).GetString(path);

    /// <summary>Checks that both documents have the same values.</summary>
    public static void Same(string expected, string actual) => Same(Parsed(expected), Parsed(actual));

    public static void Same(HoconRoot expected, HoconRoot actual) =>
        Assert.True(NodeEquality.Equal(expected.Value.Node, actual.Value.Node), actual.ToString());

    public static HoconParserException Refused(string hocon) => Assert.Throws<HoconParserException>(() => Parsed(hocon));

    public static bool HasPath(this HoconRoot root, string path) => root.Find(path) is not null;

    public static string? GetString(this HoconRoot root, string path) => root.Value(path).GetString();

    public static int GetInt(this HoconRoot root, string path) => Int(root.Value(path));

    public static HoconObject GetObject(this HoconRoot root, string path) => root.Value(path).GetObject();

    public static IEnumerable<string?> GetStringList(this HoconRoot root, string path) =>
        root.Value(path).GetArray().Select(item => item.GetString());

    public static IEnumerable<int> GetIntList(this HoconRoot root, string path) => root.Value(path).GetIntList();

    public static IEnumerable<int> GetIntList(this HoconValue value) => value.GetArray().Select(Int);

    private static HoconValue Value(this HoconRoot root, string path) =>
        new(root.Find(path) ?? throw new KeyNotFoundException($"{path} is not set"));

    private static Node? Find(this HoconRoot root, string path) => (root.Value.Node as Map)?.Find([.. KeyPath.Parse(path)]);

    private static int Int(HoconValue value) => int.Parse(value.GetString()!, CultureInfo.InvariantCulture);
}

/// <summary>Compares the values of trees, and ignores the order of keys.</summary>
internal static class NodeEquality
{
    public static bool Equal(Node a, Node b) => ReferenceEquals(a, b) || (a, b) switch
    {
        (Scalar x, Scalar y) => x.Text == y.Text && x.IsNull == y.IsNull,
        (Sequence x, Sequence y) =>
            x.Items.Count == y.Items.Count && x.Items.Zip(y.Items).All(pair => Equal(pair.First, pair.Second)),
        (Map x, Map y) => x.Count == y.Count && x.Fields.All(field => y[field.Key] is { } other && Equal(field.Value, other)),
        _ => false,
    };
}
