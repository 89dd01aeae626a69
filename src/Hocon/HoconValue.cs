using System.Globalization;
using Hocon.Syntax;

namespace Hocon;

/// <summary>The type of a value, which for numbers and booleans is derived from the text.</summary>
internal enum HoconType
{
    /// <summary>No value.</summary>
    Empty = 0,

    /// <summary>A list.</summary>
    Array = 1,

    /// <summary>An object.</summary>
    Object = 2,

    /// <summary>A text that is a number.</summary>
    Number = 3,

    /// <summary>One of true, false, on, off, yes and no, without quotes.</summary>
    Boolean = 4,

    /// <summary>Any other text, and null.</summary>
    String = 5,
}

/// <summary>A value of a parsed document.</summary>
internal sealed class HoconValue
{
    internal HoconValue(Node node) => Node = node;

    internal Node Node { get; }

    /// <summary>The type of the value.</summary>
    public HoconType Type => Node switch
    {
        Map => HoconType.Object,
        Sequence => HoconType.Array,
        Scalar { Quoted: true } or Scalar { IsNull: true } => HoconType.String,
        Scalar { Text: "true" or "false" or "on" or "off" or "yes" or "no" } => HoconType.Boolean,
        Scalar { Text: var text } when decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out _) =>
            HoconType.Number,
        _ => HoconType.String,
    };

    /// <summary>The text without quotes; null for <c>null</c>.</summary>
    /// <exception cref="HoconException">The value is an object or a list.</exception>
    public string? GetString() => Node is Scalar scalar ? scalar.IsNull ? null : scalar.Text : throw IsNo("text");

    /// <summary>The items of a list, or of an object whose keys are numbers.</summary>
    /// <exception cref="HoconException">The value is neither.</exception>
    public IList<HoconValue> GetArray() => Node switch
    {
        Sequence list => [.. list.Items.Select(item => new HoconValue(item))],
        Map map when Numbered.Items(map) is { } items => [.. items.Select(item => new HoconValue(item))],
        Map { Count: 0 } => [],
        _ => throw IsNo("a list"),
    };

    /// <summary>The fields of an object.</summary>
    /// <exception cref="HoconException">The value is not an object.</exception>
    public HoconObject GetObject() => Node is Map map ? new HoconObject(map) : throw IsNo("an object");

    /// <summary>Text that parses to an equal value.</summary>
    public override string ToString() => Node.ToString();

    private HoconException IsNo(string expected) => new($"{Node.Origin}: expected {expected}, but found {Node.Kind}");
}

/// <summary>A parsed document with all substitutions resolved.</summary>
internal sealed class HoconRoot
{
    internal HoconRoot(HoconValue value) => Value = value;

    /// <summary>The whole document: an object or a list.</summary>
    public HoconValue Value { get; }

    /// <summary>The fields at the root.</summary>
    /// <exception cref="HoconException">The document is a list.</exception>
    public IEnumerable<KeyValuePair<string, HoconField>> AsEnumerable() => Value.GetObject();

    /// <summary>Text that parses to an equal document.</summary>
    public override string ToString() => Value.ToString();
}

/// <summary>The fields of an object, in the order of their first appearance.</summary>
internal sealed class HoconObject : Dictionary<string, HoconField>
{
    internal HoconObject(Map map) : base(map.Count, StringComparer.Ordinal)
    {
        foreach (var (key, value) in map.Fields) Add(key, new HoconField(key, new HoconValue(value)));
    }
}

/// <summary>A key of an object and its value.</summary>
internal sealed class HoconField
{
    internal HoconField(string key, HoconValue value)
    {
        Key = key;
        Value = value;
    }

    /// <summary>The key, without quotes.</summary>
    public string Key { get; }

    /// <summary>The value, merged from all assignments.</summary>
    public HoconValue Value { get; }
}
