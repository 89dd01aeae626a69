using System.Runtime.InteropServices;
using System.Text.Json;

namespace ActorBroker.Schemas.Json;

/// <summary>A set of types. Every value has exactly one of the single-bit types.</summary>
[Flags]
internal enum JsonTypes
{
    None = 0,
    Null = 1,
    Boolean = 2,

    /// <summary>A number without a fractional part, even if it is written as 1.0.</summary>
    Integer = 4,

    /// <summary>A number that is not an integer.</summary>
    Fraction = 8,
    String = 16,
    Array = 32,
    Object = 64,
    Number = Integer | Fraction,
    Any = Null | Boolean | Number | String | Array | Object,
}

internal static class JsonTypesExtensions
{
    private static readonly (string Name, JsonTypes Types)[] Names =
    [
        ("object", JsonTypes.Object), ("array", JsonTypes.Array), ("string", JsonTypes.String), ("number", JsonTypes.Number),
        ("integer", JsonTypes.Integer), ("boolean", JsonTypes.Boolean), ("null", JsonTypes.Null),
    ];

    /// <summary>Returns <see cref="JsonTypes.None"/> for an unknown name.</summary>
    public static JsonTypes Named(string? name) => Array.Find(Names, entry => entry.Name == name).Types;

    public static JsonTypes JsonType(this JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => JsonTypes.Object,
        JsonValueKind.Array => JsonTypes.Array,
        JsonValueKind.String => JsonTypes.String,
        JsonValueKind.Number => IsInteger(value) ? JsonTypes.Integer : JsonTypes.Fraction,
        JsonValueKind.Null => JsonTypes.Null,
        _ => JsonTypes.Boolean,
    };

    public static bool Overlaps(this JsonTypes types, JsonTypes other) => (types & other) != JsonTypes.None;

    public static IEnumerable<JsonTypes> Each(this JsonTypes types) =>
        Enumerable.Range(0, int.PopCount((int)JsonTypes.Any)).Select(bit => (JsonTypes)(1 << bit)).Where(type => types.Overlaps(type));

    /// <summary>Returns the names that a schema would use, such as "string or null".</summary>
    public static string Describe(this JsonTypes types)
    {
        var names = new List<string>();
        foreach (var (name, named) in Names)
        {
            if (!types.Overlaps(named == JsonTypes.Number ? JsonTypes.Fraction : named)) continue;
            names.Add(name);
            types &= ~named;
        }
        return string.Join(" or ", names);
    }

    private static bool IsInteger(JsonElement number) =>
        !JsonMarshal.GetRawUtf8Value(number).ContainsAny(".eE"u8) || JsonNumber.Of(number).IsInteger;
}
