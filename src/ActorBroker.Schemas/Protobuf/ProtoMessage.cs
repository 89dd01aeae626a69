using Google.Protobuf.Reflection;

namespace ActorBroker.Schemas.Protobuf;

internal enum MessageKind
{
    Plain,
    MapEntry,

    /// <summary><c>google.protobuf.Timestamp</c>, which is an ISO 8601 string in JSON.</summary>
    Timestamp,

    /// <summary>A type such as <c>google.protobuf.Int32Value</c>, which is a plain value in JSON.</summary>
    Wrapper,
}

/// <summary>A message type, with the tables that reading and writing payloads need.</summary>
internal sealed class ProtoMessage(DescriptorProto descriptor, string fullName, MessageKind kind, int[] indexes)
{
    /// <summary>Bounds the stack space that validation uses for each level of a payload.</summary>
    public const int MaxRequiredFields = 1024;

    /// <summary>The numbers of <see cref="Fields"/>.</summary>
    private int[] _numbers = [];

    /// <summary>The fields with low numbers, indexed by number.</summary>
    private ProtoField?[] _table = [];

    public DescriptorProto Descriptor => descriptor;

    public string FullName => fullName;

    public MessageKind Kind => kind;

    /// <summary>The position among the file's messages, followed by the position within each enclosing message.</summary>
    public int[] Indexes => indexes;

    /// <summary>The nested messages, including map entries and groups, in the order of their message indexes.</summary>
    public List<ProtoMessage> Nested { get; } = [];

    /// <summary>Sorted by number.</summary>
    public ProtoField[] Fields { get; private set; } = [];

    /// <summary>The required fields, by <see cref="ProtoField.RequiredIndex"/>.</summary>
    public ProtoField[] Required { get; private set; } = [];

    /// <summary>The fields that have a value even if a payload omits them.</summary>
    public ProtoField[] WithoutPresence { get; private set; } = [];

    /// <summary>The fields by declared name and by JSON name. A declared name takes precedence.</summary>
    public Dictionary<string, ProtoField> ByName { get; } = [];

    public ProtoField? Find(int number)
    {
        if (number < _table.Length) return _table[number];
        var index = _numbers.AsSpan().BinarySearch(number);
        return index < 0 ? null : Fields[index];
    }

    /// <exception cref="InvalidSchemaException">The fields conflict with each other.</exception>
    public void SetFields(IEnumerable<ProtoField> fields)
    {
        Fields = [.. fields.OrderBy(field => field.Number)];
        Required = Array.FindAll(Fields, field => field.IsRequired);
        WithoutPresence = Array.FindAll(Fields, field => !field.HasPresence);
        _numbers = Array.ConvertAll(Fields, field => field.Number);
        _table = new ProtoField?[Math.Min(_numbers.LastOrDefault() + 1, 4 * Fields.Length + 16)];
        for (var i = 0; i < Fields.Length; i++)
        {
            var field = Fields[i];
            if (i > 0 && _numbers[i - 1] == field.Number)
                throw new InvalidSchemaException($"Message '{fullName}' uses field number {field.Number} more than once.");
            if (!ByName.TryAdd(field.Name, field)) throw new InvalidSchemaException($"'{field.FullName}' is declared more than once.");
            if (field.Number < _table.Length) _table[field.Number] = field;
        }
        foreach (var field in Fields) ByName.TryAdd(field.Descriptor.JsonName, field);
        foreach (var field in Fields) ByName.TryAdd(ProtoLiterals.CamelCase(field.Name), field);

        if (Required.Length > MaxRequiredFields)
            throw new InvalidSchemaException($"Message '{fullName}' has more than {MaxRequiredFields} required fields.");
        for (var i = 0; i < Required.Length; i++) Required[i].RequiredIndex = i;
    }
}
