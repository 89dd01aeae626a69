using System.Text;
using System.Text.Json;
using Google.Protobuf;
using ProtoType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace ActorBroker.Schemas.Protobuf;

/// <summary>A .proto file, given as source or as the Base64 <c>FileDescriptorProto</c> that most of Confluent's serializers send.</summary>
internal sealed class ProtobufSchema : ParsedSchema
{
    /// <summary>The name in the serialized descriptor. The client's own file name is not part of a schema's identity.</summary>
    private const string FileName = "default";

    private const string InvalidIndexes = "The payload doesn't begin with message indexes that identify a message in the schema.";

    private readonly ProtoFile _file;
    private readonly Lazy<string> _normalized;

    private ProtobufSchema(ProtoFile file, string canonical)
    {
        _file = file;
        _normalized = new(() => ProtoPrinter.Normalized(file));
        Canonical = canonical;
    }

    public override SchemaType Type => SchemaType.Protobuf;

    public override string Canonical { get; }

    public override string Normalized => _normalized.Value;

    /// <summary>The Base64 <c>FileDescriptorProto</c>, for <c>format=serialized</c>.</summary>
    public string Serialized => Convert.ToBase64String(_file.Descriptor.ToByteArray());

    public static ProtobufSchema Parse(string text, IReadOnlyList<SchemaDependency> dependencies)
    {
        // Each pass gets what the references left of the budget, so a text is accepted regardless of the form that it came from.
        var budget = new ParseBudget();
        var findImport = ProtoLoader.LoadDependencies(dependencies, budget);
        var file = ProtoLoader.Load(FileName, text, findImport, budget.Copy());
        var canonical = ProtoPrinter.Canonical(file);
        if (canonical == text) return new ProtobufSchema(file, canonical);

        // The registry stores only the canonical text. Loading it now proves that it can be loaded later, and with the same behavior.
        if (Encoding.UTF8.GetByteCount(canonical) > SchemaLimits.MaxSchemaBytes) throw SourceWriter.TooLarge();
        return new ProtobufSchema(ProtoLoader.Load(FileName, canonical, findImport, budget), canonical);
    }

    public override IReadOnlyList<Incompatibility> CheckCanRead(ParsedSchema writer, SchemaRole newer) =>
        ProtobufCompatibility.Check(_file, ((ProtobufSchema)writer)._file, newer);

    public override string? RecordNameOf(ReadOnlySpan<byte> payload) => MessageIndexes.Read(_file, payload, out _)?.FullName;

    public override IReadOnlyList<SchemaField> FieldsOf(ReadOnlySpan<byte> payload) =>
        MessageIndexes.Read(_file, payload, out _) is { Kind: not (MessageKind.Wrapper or MessageKind.Timestamp) } message
            ? [.. message.Fields.Select(field => Describe(field.Name, field))]
            : [];

    public override string? Validate(ReadOnlySpan<byte> payload) =>
        MessageIndexes.Read(_file, payload, out var body) is { } message ? PayloadValidator.Validate(message, body) : InvalidIndexes;

    public override void Decode(ReadOnlySpan<byte> payload, Utf8JsonWriter json)
    {
        var message = MessageIndexes.Read(_file, payload, out var body) ?? throw new InvalidPayloadException(InvalidIndexes);
        if (PayloadValidator.Validate(message, body) is { } problem) throw new InvalidPayloadException(problem);
        PayloadDecoder.Decode(message, body, json);
    }

    /// <param name="messageName">A full name, or a name relative to the package.</param>
    public override byte[] Encode(JsonElement value, string? messageName = null) => PayloadEncoder.Encode(FindMessage(messageName), value);

    private ProtoMessage FindMessage(string? name)
    {
        if (name is null) return _file.Messages.FirstOrDefault() ?? throw new InvalidPayloadException("The schema declares no messages.");
        return _file.Symbols.GetValueOrDefault(name.TrimStart('.')) as ProtoMessage
            ?? _file.Symbols.GetValueOrDefault($"{_file.Descriptor.Package}.{name}") as ProtoMessage
            ?? throw new InvalidPayloadException($"The schema declares no message {Excerpt.Of(name)}.");
    }

    private static SchemaField Describe(string name, ProtoField field) => field.Type switch
    {
        _ when field.IsRepeated => new(name, FieldType.Json),
        _ when field.Message is { Kind: MessageKind.Wrapper } wrapper => Describe(name, wrapper.Fields[0]),
        _ when field.Message is { Kind: MessageKind.Timestamp } => new(name, FieldType.Timestamp),
        ProtoType.Message or ProtoType.Group => new(name, FieldType.Json),
        ProtoType.Bool => new(name, FieldType.Boolean),
        ProtoType.Int32 or ProtoType.Sint32 or ProtoType.Sfixed32 => new(name, FieldType.Int32),
        ProtoType.Uint64 or ProtoType.Fixed64 => new(name, FieldType.Decimal, Precision: 20),
        ProtoType.Float => new(name, FieldType.Float),
        ProtoType.Double => new(name, FieldType.Double),
        ProtoType.String or ProtoType.Enum => new(name, FieldType.String),
        ProtoType.Bytes => new(name, FieldType.Bytes),
        _ => new(name, FieldType.Int64),
    };
}
