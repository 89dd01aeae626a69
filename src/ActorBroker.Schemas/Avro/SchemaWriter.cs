using System.Globalization;
using System.Text;
using System.Text.Json;

namespace ActorBroker.Schemas.Avro;

/// <summary>Writes a schema in the form of Java's <c>Schema.toString()</c>, which is the text that Confluent's registry returns.</summary>
/// <param name="types">All named types, to detect names that would resolve to the wrong one.</param>
/// <param name="isDefinedHere">Whether a type is written in full at its first use. Other types are always written as names.</param>
/// <param name="normalize">Whether to sort aliases, custom attributes and the keys of JSON objects.</param>
internal sealed class SchemaWriter(IReadOnlyDictionary<string, NamedType> types, Func<NamedType, bool> isDefinedHere, bool normalize)
{
    private readonly StringBuilder _text = new();
    private readonly HashSet<NamedType> _written = [];

    /// <param name="document">The schema's own document. The types of its references remain names.</param>
    /// <exception cref="InvalidSchemaException">The text would be too large to be parsed again.</exception>
    public static string Write(AvroType root, IReadOnlyDictionary<string, NamedType> types, int document, bool normalize)
    {
        var text = new SchemaWriter(types, type => type.Declaration.Document == document, normalize).TextOf(root);
        if (Encoding.UTF8.GetByteCount(text) > SchemaLimits.MaxSchemaBytes)
            throw new InvalidSchemaException($"The schema's canonical form is larger than {SchemaLimits.MaxSchemaBytes} bytes.");
        return text;
    }

    /// <summary>The normalized text of one type, in which all other named types are names.</summary>
    public static string Definition(NamedType type) =>
        new SchemaWriter(new Dictionary<string, NamedType>(), other => other == type, normalize: true).TextOf(type);

    private string TextOf(AvroType root)
    {
        WriteType(root, "");
        return _text.ToString();
    }

    private void WriteType(AvroType type, string space)
    {
        switch (type)
        {
            case NamedType named when isDefinedHere(named) && _written.Add(named):
                WriteDefinition(named, space);
                break;
            case NamedType named:
                _text.AppendQuoted(Reference(named.Name, space));
                break;
            case UnionType union:
                _text.AppendArray(union.Branches, branch => WriteType(branch, space));
                break;
            case CollectionType collection:
                Open("type", type.Keyword);
                WriteKey(type.Kind == AvroKind.Array ? "items" : "values");
                WriteType(collection.Items, space);
                WriteAttributes(type.Attributes);
                _text.Append('}');
                break;
            case { Attributes: [] }:
                _text.AppendQuoted(type.Keyword);
                break;
            default:
                Open("type", type.Keyword);
                WriteAttributes(type.Attributes);
                _text.Append('}');
                break;
        }
    }

    /// <summary>A leading dot selects the null namespace. Java omits it even where that changes the meaning.</summary>
    private string Reference(AvroName name, string space)
    {
        if (name.Namespace == space) return AvroType.IsKeyword(name.Simple) ? name.Full : name.Simple;
        return name.Namespace.Length == 0 && types.ContainsKey($"{space}.{name.Simple}") ? $".{name.Simple}" : name.Full;
    }

    private static string Alias(AvroName alias, string space) =>
        alias.Namespace == space ? alias.Simple : $"{alias.Namespace}.{alias.Simple}";

    private void WriteDefinition(NamedType type, string enclosingSpace)
    {
        var space = type.Name.Namespace;
        Open("type", type is RecordType { IsError: true } ? "error" : type.Keyword);
        WriteOptional("name", type.Name.Simple);
        WriteOptional("namespace", space == enclosingSpace ? null : space);
        WriteOptional("doc", type.Declaration.Doc);
        switch (type)
        {
            case RecordType record:
                WriteKey("fields");
                _text.AppendArray(record.Fields.Values, field => WriteField(field, space));
                break;
            case EnumType enumeration:
                WriteKey("symbols");
                _text.AppendArray(enumeration.Symbols.Keys, _text.AppendQuoted);
                WriteOptional("default", enumeration.Default);
                break;
            case FixedType fixedType:
                WriteKey("size");
                _text.Append(fixedType.SizeBytes);
                break;
        }
        WriteAttributes(type.Attributes);
        WriteAliases([.. type.Declaration.Aliases.Select(alias => Alias(alias, space))]);
        _text.Append('}');
    }

    private void WriteField(RecordField field, string space)
    {
        Open("name", field.Name);
        WriteKey("type");
        WriteType(field.Type, space);
        WriteOptional("doc", field.Doc);
        if (field.Default is { } value) WriteDefault(field.Type, value);
        WriteOptional("order", field.Order);
        WriteAliases(field.Aliases);
        WriteAttributes(field.Attributes);
        _text.Append('}');
    }

    /// <summary>Java converts a string default of a floating-point field to a number.</summary>
    private void WriteDefault(AvroType type, JsonElement value)
    {
        WriteKey("default");
        var isFloatingPoint = type.Kind is AvroKind.Float or AvroKind.Double;
        if (isFloatingPoint && double.TryParse(value.AsString(), NumberStyles.Float, CultureInfo.InvariantCulture, out var number))
            _text.AppendDouble(number);
        else
            _text.AppendJson(value, normalize);
    }

    private void WriteAliases(string[] aliases)
    {
        if (aliases.Length == 0) return;
        WriteKey("aliases");
        _text.AppendArray(normalize ? aliases.Order(StringComparer.Ordinal) : aliases.AsEnumerable(), _text.AppendQuoted);
    }

    private void WriteAttributes(KeyValuePair<string, JsonElement>[] attributes)
    {
        foreach (var attribute in JavaJson.Ordered(attributes, normalize))
        {
            _text.Append(',');
            _text.AppendProperty(attribute, normalize);
        }
    }

    private void Open(string key, string value)
    {
        _text.Append("{\"").Append(key).Append("\":");
        _text.AppendQuoted(value);
    }

    private void WriteOptional(string key, string? value)
    {
        if (value is null) return;
        WriteKey(key);
        _text.AppendQuoted(value);
    }

    private void WriteKey(string key) => _text.Append(",\"").Append(key).Append("\":");
}
