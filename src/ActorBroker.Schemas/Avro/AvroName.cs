namespace ActorBroker.Schemas.Avro;

/// <summary>The name of a record, an enum or a fixed type.</summary>
/// <param name="Namespace">Empty for the null namespace.</param>
internal sealed record AvroName(string Namespace, string Simple)
{
    public string Full { get; } = Namespace.Length == 0 ? Simple : $"{Namespace}.{Simple}";

    /// <summary>A name that contains a dot is a full name. Any other name belongs to the enclosing namespace.</summary>
    public static AvroName Resolve(string name, string enclosingNamespace)
    {
        var dot = name.LastIndexOf('.');
        return dot < 0 ? new AvroName(enclosingNamespace, name) : new AvroName(name[..dot], name[(dot + 1)..]);
    }

    /// <summary>Like Java, this accepts letters outside ASCII, although the specification doesn't.</summary>
    public static bool IsIdentifier(string name) =>
        name.Length > 0 && !char.IsDigit(name[0]) && name.All(character => char.IsLetterOrDigit(character) || character == '_');
}
