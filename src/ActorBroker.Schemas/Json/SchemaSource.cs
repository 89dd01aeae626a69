using System.Globalization;
using System.Text.Json;

namespace ActorBroker.Schemas.Json;

/// <summary>A JSON value in the text of a schema. Its accessors check the value's form, as the meta-schema would.</summary>
/// <remarks>Each value has one instance, which identifies it when a <c>$ref</c> leads to it.</remarks>
internal sealed class SchemaSource(JsonElement value, SchemaLocation location)
{
    // Built on first use, because a JsonElement takes linear time to find a child.
    private OrderedDictionary<string, SchemaSource>? _children;

    public JsonElement Value { get; } = value;
    public SchemaLocation Location { get; } = location;
    public JsonValueKind Kind => Value.ValueKind;

    private OrderedDictionary<string, SchemaSource> Children => _children ??= IndexChildren();

    /// <summary>The property with this name or the item with this index, if there is one.</summary>
    public SchemaSource? this[string name] => Children.GetValueOrDefault(name);

    public InvalidSchemaException Invalid(string expected) => new($"Invalid value at '{Location}'. Expected {expected}.");

    public OrderedDictionary<string, SchemaSource> AsObject() => Kind == JsonValueKind.Object ? Children : throw Invalid("an object");

    public IReadOnlyList<SchemaSource> AsArray() => Kind == JsonValueKind.Array ? Children.Values : throw Invalid("an array");

    public string AsString() => Kind == JsonValueKind.String ? Value.GetString()! : throw Invalid("a string");

    public bool AsBoolean() => Kind is JsonValueKind.True or JsonValueKind.False ? Value.GetBoolean() : throw Invalid("true or false");

    public JsonNumber AsNumber() => Kind == JsonValueKind.Number ? JsonNumber.Of(Value) : throw Invalid("a number");

    /// <summary>Returns a nonnegative integer, capped at <see cref="int.MaxValue"/>, which no payload can reach.</summary>
    public int AsCount()
    {
        if (Value.JsonType() != JsonTypes.Integer || AsNumber().Sign < 0) throw Invalid("a nonnegative integer");
        return int.TryParse(AsNumber().ToString(), CultureInfo.InvariantCulture, out var count) ? count : int.MaxValue;
    }

    private OrderedDictionary<string, SchemaSource> IndexChildren()
    {
        var children = new OrderedDictionary<string, SchemaSource>();
        if (Kind == JsonValueKind.Object)
        {
            foreach (var property in Value.EnumerateObject()) Add(property.Name, property.Value);
        }
        else if (Kind == JsonValueKind.Array)
        {
            foreach (var item in Value.EnumerateArray()) Add(children.Count.ToString(CultureInfo.InvariantCulture), item);
        }
        return children;

        void Add(string name, JsonElement child)
        {
            if (children.Count == JsonLimits.MaxSubschemas) throw Invalid($"at most {JsonLimits.MaxSubschemas} elements");
            children.Add(name, new SchemaSource(child, Location.Child(name)));
        }
    }
}
