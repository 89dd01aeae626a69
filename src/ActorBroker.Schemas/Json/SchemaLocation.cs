using System.Text;

namespace ActorBroker.Schemas.Json;

/// <summary>A JSON Pointer into a schema, for messages. It links to its parent, so a long name is stored only once.</summary>
/// <param name="segment">For a document's root: the name of the dependency, or empty for the schema itself.</param>
internal sealed class SchemaLocation(SchemaLocation? parent, string segment)
{
    public SchemaLocation Child(string name) => new(this, name);

    public override string ToString() => AppendTo(new StringBuilder()).ToString();

    private StringBuilder AppendTo(StringBuilder text) => parent is null
        ? text.Append(Excerpt.Of(segment)).Append('#')
        : parent.AppendTo(text).Append('/').Append(Excerpt.PointerSegment(segment));
}

/// <summary>Shortens untrusted text for use in a message.</summary>
internal static class Excerpt
{
    public static string Of(string text, int maxLength = 100)
    {
        if (text.Length <= maxLength) return text;
        var length = char.IsHighSurrogate(text[maxLength - 1]) ? maxLength - 1 : maxLength;
        return text[..length] + "...";
    }

    public static string PointerSegment(string name) => Of(name).Replace("~", "~0").Replace("/", "~1");
}
