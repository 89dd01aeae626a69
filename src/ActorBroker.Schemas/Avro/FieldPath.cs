namespace ActorBroker.Schemas.Avro;

/// <summary>A location in a schema, such as <c>Order.lines[].price</c>. Paths share their prefixes, so extending one is cheap.</summary>
internal sealed class FieldPath(FieldPath? parent, string separator, string name)
{
    /// <summary>The number of segments that are shown at each end of a long path.</summary>
    private const int ShownSegments = 8;

    private FieldPath? Parent { get; } = parent;

    private string Segment => separator + name;

    public static FieldPath Root { get; } = new(null, "", "");

    public static string Format(AvroType root, string[] segments)
    {
        var path = segments.Length <= 2 * ShownSegments
            ? string.Concat(segments)
            : $"{string.Concat(segments[..ShownSegments])}.(...){string.Concat(segments[^ShownSegments..])}";
        return (root is NamedType named ? named.Name.Simple : "$") + path;
    }

    public FieldPath Field(string field) => new(this, ".", field);

    public FieldPath Items(CollectionType collection) => new(this, "", collection.PathSuffix);

    public string Format(AvroType root)
    {
        var segments = new Stack<string>();
        for (var path = this; path.Parent is not null; path = path.Parent)
            segments.Push(path.Segment);
        return Format(root, [.. segments]);
    }
}
