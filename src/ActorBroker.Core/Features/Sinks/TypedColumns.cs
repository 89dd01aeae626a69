namespace ActorBroker.Core.Sinks;

/// <summary>The type of a Parquet column. The numeric types from <see cref="Int32"/> to <see cref="Double"/> are in promotion order.
/// </summary>
internal enum ColumnType
{
    Boolean,
    Int32,
    Int64,
    Float,
    Double,
    Decimal,
    String,
    Bytes,
    Date,
    Timestamp,

    /// <summary>JSON text, which can hold any value.</summary>
    Json,
}

/// <summary>A top-level field of a schema.</summary>
/// <param name="Precision">The total number of digits of a <see cref="ColumnType.Decimal"/>, otherwise 0.</param>
/// <param name="Scale">The number of those digits that follow the decimal point.</param>
internal sealed record ValueField(string Name, ColumnType Type, int Precision = 0, int Scale = 0);

/// <summary>Chooses the columns for the fields of all schemas in a batch.</summary>
internal static class TypedColumns
{
    public const string SchemaId = "schema_id";
    public const string Error = "decode_error";

    /// <summary>Each column costs time for every record, even for one that lacks the field.</summary>
    public const int MaxColumns = 500;

    /// <summary>The limit of Spark and DuckDB.</summary>
    private const int MaxPrecision = 38;

    private const int MaxNameLength = 128;
    private const string Prefix = "value_";

    /// <summary>Readers derive the column <c>date</c> from the folder's name.</summary>
    private static readonly string[] Reserved =
        ["", "topic", "partition", "offset", "timestamp", "key", "value", "headers", "date", SchemaId, Error];

    /// <returns>A column for each of the first <see cref="MaxColumns"/> field names, with a type that suits all its variants.</returns>
    public static List<(string Name, ValueField Field)> Of(IEnumerable<ValueField> fields)
    {
        var merged = fields.GroupBy(field => field.Name).Take(MaxColumns).Select(variants => Limit(variants.Aggregate(Merge))).ToList();
        // Readers ignore case. A field whose name is usable keeps it, even if a renamed field precedes it.
        var taken = new HashSet<string>(Reserved, StringComparer.OrdinalIgnoreCase);
        var unchanged = merged.Where(field => Sanitize(field.Name) == field.Name && taken.Add(field.Name)).ToHashSet();
        return merged.ConvertAll(field => (unchanged.Contains(field) ? field.Name : Rename(field.Name, taken), field));
    }

    private static ValueField Merge(ValueField first, ValueField second)
    {
        if (first.Type is ColumnType.Decimal && second.Type is ColumnType.Decimal)
        {
            var scale = Math.Max(first.Scale, second.Scale);
            var integerDigits = Math.Max(first.Precision - first.Scale, second.Precision - second.Scale);
            return new(first.Name, ColumnType.Decimal, integerDigits + scale, scale);
        }
        return first.Type == second.Type ? first : new(first.Name, (first.Type, second.Type) switch
        {
            (ColumnType.Int32 or ColumnType.Int64, ColumnType.Int32 or ColumnType.Int64) => ColumnType.Int64,
            ( >= ColumnType.Int32 and <= ColumnType.Double, >= ColumnType.Int32 and <= ColumnType.Double) => ColumnType.Double,
            _ => ColumnType.Json,
        });
    }

    private static ValueField Limit(ValueField field) => field.Precision > MaxPrecision ? new(field.Name, ColumnType.Json) : field;

    private static string Rename(string field, HashSet<string> taken)
    {
        var name = Sanitize(field);
        if (taken.Contains(name)) name = Prefix + name;
        var unique = name;
        for (var number = 2; !taken.Add(unique); number++) unique = $"{name}_{number}";
        return unique;
    }

    /// <summary>Readers treat dots as path separators, and some reject spaces and punctuation.</summary>
    private static string Sanitize(string name) => string.Concat(name.Take(MaxNameLength).Select(c => char.IsLetterOrDigit(c) ? c : '_'));
}
