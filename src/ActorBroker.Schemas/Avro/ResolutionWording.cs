using System.Text.Json;

namespace ActorBroker.Schemas.Avro;

/// <summary>Describes a failure of <see cref="SchemaResolution"/> as a change from the old schema to the new one. The same failure is an
/// addition or a removal, depending on which side is new, and only the new schema can be fixed.</summary>
internal sealed class ResolutionWording(SchemaRole newer)
{
    private const int MaxListedSymbols = 10;

    public static (string Reason, string Fix) TooComplex =>
        ("The schemas are too complex to compare.", "Simplify the new schema's types and defaults, or register it under a new subject.");

    private bool IsReaderNew => newer == SchemaRole.Reader;

    private string Consequence => IsReaderNew
        ? "the new schema can't read data written with the old schema"
        : "the old schema can't read data written with the new schema";

    public (string Reason, string Fix) TypeChanged(AvroType reader, AvroType writer)
    {
        var (before, after) = InOrder(reader, writer);
        return ($"The type changed from {before} to {after}, so {Consequence}.",
            $"Keep the type {before}, and add a new field with a default for the new type.");
    }

    public (string Reason, string Fix) BranchMissing(AvroType reader, AvroType writer, AvroType branch)
    {
        var (before, after) = InOrder(reader, writer);
        var reason = $"The type changed from {before} to {after}, so {Consequence} if the value is of type {branch}.";
        if (!IsReaderNew) return (reason, writer is UnionType ? $"Remove {branch} from the union." : $"Keep the type {before}.");
        var fix = reader is UnionType ? $"Add {branch} to the union" : $"Use a union that includes {branch}";
        return (reason, branch is NamedType ? $"{fix}. If the type was renamed, add its old name to its \"aliases\"." : $"{fix}.");
    }

    public (string Reason, string Fix) Renamed(NamedType reader, NamedType writer)
    {
        var (before, after) = InOrder(reader.Name.Full, writer.Name.Full);
        var alias = writer.Name.Namespace.Length == 0 && reader.Name.Namespace.Length > 0 ? $".{before}" : before;
        return ($"The {reader.Keyword} was renamed from '{before}' to '{after}', so {Consequence}.",
            IsReaderNew ? $"Keep the old name, or add \"aliases\": [\"{alias}\"] to the {reader.Keyword}." : $"Keep the name '{before}'.");
    }

    public (string Reason, string Fix) DecimalChanged(LogicalType reader, LogicalType writer)
    {
        var (before, after) = InOrder(reader, writer);
        if (before.Scale != after.Scale)
        {
            return ($"The decimal's scale changed from {before.Scale} to {after.Scale}, so values would be read as different numbers.",
                $"Keep the scale {before.Scale}, and add a new field with a default for the new scale.");
        }
        return ($"The decimal's precision changed from {before.Precision} to {after.Precision}, so {Consequence} if it uses all digits.",
            $"Keep the precision {before.Precision}.");
    }

    public (string Reason, string Fix) SizeChanged(FixedType reader, FixedType writer)
    {
        var (before, after) = InOrder(reader.SizeBytes, writer.SizeBytes);
        return ($"The size of {reader} changed from {before} to {after} bytes, so {Consequence}.",
            $"Keep the size {before}, and add a new field with a default for the new size.");
    }

    public (string Reason, string Fix) UnknownSymbols(EnumType reader, List<string> symbols)
    {
        var list = string.Join(", ", symbols.Take(MaxListedSymbols).Select(symbol => $"'{symbol}'"));
        if (symbols.Count > MaxListedSymbols) list += $" and {symbols.Count - MaxListedSymbols} more";
        return IsReaderNew
            ? ($"The new schema removes {list} from {reader} and has no default symbol, so it can't read all old data.",
                $"Keep {list}, or add a \"default\" symbol to the enum.")
            : ($"The new schema adds {list} to {reader}, and the old schema has no default symbol, so it can't read all new data.",
                $"Remove {list}. To add symbols later, first register a version in which the enum has a \"default\" symbol.");
    }

    public (string Reason, string Fix) DefaultMissing(RecordField field) => IsReaderNew
        ? ($"The new schema adds field '{field.Name}' without a default, so it can't read data written with the old schema.",
            "Add a \"default\" to the field. If the field was renamed, add its old name to its \"aliases\".")
        : ($"The new schema removes field '{field.Name}', which has no default in the old schema, so {Consequence}.", KeepField);

    public (string Reason, string Fix) DefaultInvalid(RecordField field, JsonElement value)
    {
        var invalid = $"default {value.Excerpt()} is not a valid {field.Type}";
        if (!IsReaderNew) return ($"The new schema removes field '{field.Name}', whose {invalid}, so {Consequence}.", KeepField);
        return ($"The new schema adds field '{field.Name}', whose {invalid}, so it can't read data written with the old schema.",
            value.ValueKind == JsonValueKind.Null
                ? "Make the field's type a union that starts with \"null\", or change the default."
                : "Change the default to a value of the field's type.");
    }

    private static string KeepField => "Keep the field. To remove it later, first register a version in which it has a valid default.";

    private (T Before, T After) InOrder<T>(T reader, T writer) => IsReaderNew ? (writer, reader) : (reader, writer);
}
