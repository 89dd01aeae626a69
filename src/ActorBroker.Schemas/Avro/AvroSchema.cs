using System.Text.Json;

namespace ActorBroker.Schemas.Avro;

/// <summary>An Avro schema, as defined by version 1.12 of the specification.</summary>
/// <remarks>Like Confluent's registry, it accepts a default that doesn't match its field's type, because many schemas in use have one.
/// Such a default is reported when it is needed: by a compatibility check, or to encode JSON that omits the field.</remarks>
internal sealed class AvroSchema : ParsedSchema
{
    private readonly AvroType _root;
    private readonly SchemaField[] _fields;

    private AvroSchema(AvroType root, string canonical, string normalized)
    {
        _root = root;
        Canonical = canonical;
        Normalized = normalized == canonical ? canonical : normalized;
        _fields = root is RecordType record ? [.. record.Fields.Values.Select(Describe)] : [];
    }

    public override SchemaType Type => SchemaType.Avro;

    public override string Canonical { get; }

    public override string Normalized { get; }

    /// <inheritdoc cref="ParsedSchema.Parse"/>
    public static ParsedSchema Parse(string text, IReadOnlyList<SchemaDependency> dependencies)
    {
        var (root, canonical, normalized) = SchemaParser.Parse(text, dependencies);
        return new AvroSchema(root, canonical, normalized);
    }

    public override IReadOnlyList<Incompatibility> CheckCanRead(ParsedSchema writer, SchemaRole newer) =>
        SchemaResolution.Check(_root, ((AvroSchema)writer)._root, newer);

    public override string? RecordNameOf(ReadOnlySpan<byte> payload)
    {
        if (_root is not UnionType union) return (_root as NamedType)?.Name.Full;
        var reader = new AvroReader(payload);
        var index = reader.ReadInt();
        var isValid = reader.Error is null && index >= 0 && index < union.Branches.Length;
        return isValid ? (union.Branches[index] as NamedType)?.Name.Full : null;
    }

    public override IReadOnlyList<SchemaField> FieldsOf(ReadOnlySpan<byte> payload) => _fields;

    public override string? Validate(ReadOnlySpan<byte> payload) => PayloadValidator.Validate(_root, payload)?.Describe(_root);

    public override void Decode(ReadOnlySpan<byte> payload, Utf8JsonWriter json) => PayloadDecoder.Decode(_root, payload, json);

    public override byte[] Encode(JsonElement value, string? messageName = null) => messageName is null
        ? PayloadEncoder.Encode(_root, value)
        : throw new InvalidPayloadException($"Message name '{messageName}' applies only to Protobuf schemas, but this schema is Avro.");

    private static SchemaField Describe(RecordField field)
    {
        var type = field.Type;
        if (type is UnionType union && union.Branches.Where(branch => branch.Kind != AvroKind.Null).ToList() is [var only]) type = only;
        return type.Logical.Kind == LogicalKind.Decimal
            ? new SchemaField(field.Name, FieldType.Decimal, type.Logical.Precision, type.Logical.Scale)
            : new SchemaField(field.Name, FieldTypeOf(type));
    }

    private static FieldType FieldTypeOf(AvroType type) => (type.Logical.Kind, type.Kind) switch
    {
        (LogicalKind.Date, _) => FieldType.Date,
        (LogicalKind.Timestamp, _) => FieldType.Timestamp,
        (not LogicalKind.None, _) or (_, AvroKind.String or AvroKind.Enum) => FieldType.String,
        (_, AvroKind.Boolean) => FieldType.Boolean,
        (_, AvroKind.Int) => FieldType.Int32,
        (_, AvroKind.Long) => FieldType.Int64,
        (_, AvroKind.Float) => FieldType.Float,
        (_, AvroKind.Double) => FieldType.Double,
        (_, AvroKind.Bytes or AvroKind.Fixed) => FieldType.Bytes,
        _ => FieldType.Json,
    };
}
