using System.Text.Json;

namespace ActorBroker.Schemas.Avro;

/// <summary>The types of the Avro specification. The primitive types come first.</summary>
internal enum AvroKind
{
    Null,
    Boolean,
    Int,
    Long,
    Float,
    Double,
    Bytes,
    String,
    Record,
    Enum,
    Fixed,
    Array,
    Map,
    Union,
}

/// <summary>A node of a parsed schema. Named types can make the graph cyclic, and its paths can be far longer than the schema's text is
/// deep, so code that follows them must limit its own depth. Nodes don't change after parsing.</summary>
internal class AvroType(AvroKind kind)
{
    private static readonly string[] Keywords =
        ["null", "boolean", "int", "long", "float", "double", "bytes", "string", "record", "enum", "fixed", "array", "map", "union"];

    public AvroKind Kind { get; } = kind;

    /// <summary>The attributes that the specification doesn't reserve, including those of the logical type, in the author's order.
    /// </summary>
    public KeyValuePair<string, JsonElement>[] Attributes { get; init; } = [];

    public LogicalType Logical { get; init; }

    public string Keyword => Keywords[(int)Kind];

    /// <summary>The name that identifies this type among the branches of a union.</summary>
    public virtual string BranchName => Keyword;

    /// <summary>Whether the type has exactly one value, which is encoded as zero bytes.</summary>
    public virtual bool IsZeroWidth => Kind == AvroKind.Null;

    public static AvroKind? PrimitiveKind(string name) =>
        Array.IndexOf(Keywords, name) is >= 0 and <= (int)AvroKind.String and var index ? (AvroKind)index : null;

    public static bool IsKeyword(string name) => Keywords.Contains(name);

    /// <summary>A short description for error messages.</summary>
    public override string ToString() => Logical.Kind == LogicalKind.None ? Keyword : $"{Keyword} ({Logical})";
}

/// <summary>An array or a map.</summary>
internal sealed class CollectionType(AvroKind kind, AvroType items) : AvroType(kind)
{
    public AvroType Items { get; } = items;

    /// <summary>The suffix that stands for any item in a field path.</summary>
    public string PathSuffix => Kind == AvroKind.Array ? "[]" : "{}";
}

internal sealed class UnionType(AvroType[] branches, Dictionary<string, int> indexes) : AvroType(AvroKind.Union)
{
    private const int MaxDescribedBranches = 8;

    public AvroType[] Branches { get; } = branches;

    /// <summary>The position of each branch, by its <see cref="AvroType.BranchName"/>.</summary>
    public IReadOnlyDictionary<string, int> Indexes { get; } = indexes;

    public override string ToString()
    {
        var names = string.Join(", ", Branches.Take(MaxDescribedBranches).Select(branch => branch.BranchName));
        return Branches.Length > MaxDescribedBranches ? $"union [{names}, ...]" : $"union [{names}]";
    }
}

/// <summary>A record, an enum or a fixed type.</summary>
internal abstract class NamedType(AvroKind kind, TypeDeclaration declaration) : AvroType(kind)
{
    public TypeDeclaration Declaration { get; } = declaration;

    public AvroName Name => Declaration.Name;

    public override string BranchName => Name.Full;

    public override string ToString() => $"{Keyword} '{Name.Full}'";
}

/// <summary>What all named types declare.</summary>
/// <param name="Document">The position of the defining text among the dependencies, which are followed by the schema itself.</param>
internal sealed record TypeDeclaration(AvroName Name, string? Doc, AvroName[] Aliases, int Document);

internal sealed class EnumType(TypeDeclaration declaration, OrderedDictionary<string, int> symbols, string? defaultSymbol)
    : NamedType(AvroKind.Enum, declaration)
{
    /// <summary>The symbols in their declared order, each with its position.</summary>
    public OrderedDictionary<string, int> Symbols { get; } = symbols;

    /// <summary>The symbol that a reader substitutes for one that it doesn't know.</summary>
    public string? Default { get; } = defaultSymbol;
}

internal sealed class FixedType(TypeDeclaration declaration, int sizeBytes) : NamedType(AvroKind.Fixed, declaration)
{
    public int SizeBytes { get; } = sizeBytes;

    public override bool IsZeroWidth => SizeBytes == 0;
}

internal sealed class RecordType(TypeDeclaration declaration, bool isError) : NamedType(AvroKind.Record, declaration)
{
    /// <summary>Whether the type was declared as "error", which is a record in all other respects.</summary>
    public bool IsError { get; } = isError;

    /// <summary>Filled in after the record is declared, because a field can refer to its own record.</summary>
    public OrderedDictionary<string, RecordField> Fields { get; } = [];

    public RecordLayout Layout { get; set; } = RecordLayout.Infinite;

    public override bool IsZeroWidth => Layout.IsZeroWidth;
}

/// <param name="Default">The default as the author wrote it. It may not be a valid value of the type.</param>
/// <param name="Order">"descending", "ignore", or null for ascending.</param>
internal sealed record RecordField(
    string Name,
    AvroType Type,
    string? Doc,
    JsonElement? Default,
    string? Order,
    string[] Aliases,
    KeyValuePair<string, JsonElement>[] Attributes);
