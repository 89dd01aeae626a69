using System.Runtime.InteropServices;
using System.Text.Json;

namespace ActorBroker.Schemas.Avro;

/// <summary>Converts JSON to Avro's binary encoding. Plain JSON doesn't name a union's branch, so the branches are tried in turn.</summary>
/// <param name="maxSteps">The values and characters that this encoder may visit, in all calls together.</param>
/// <param name="stepsPerBranch">The additional steps for each branch of the widest union, because a value may have to try them all.</param>
internal sealed class PayloadEncoder(long maxSteps, long stepsPerBranch = 0)
{
    /// <summary>Describing a problem takes longer than visiting a value.</summary>
    private const int StepsPerFailedBranch = 8;

    private readonly AvroWriter _writer = new();

    /// <summary>For each union that was visited, the positions of its branches in order of <see cref="Preference"/>.</summary>
    private readonly Dictionary<UnionType, int[]> _preferredBranches = [];

    private long _steps;

    /// <summary>The additional steps for the widest union that was visited.</summary>
    private long _unionSteps;

    /// <summary>Whether the encoder has run out of steps or space. Every value fails from then on.</summary>
    public bool IsExhausted => _steps > maxSteps + _unionSteps || _writer.Written.Length > AvroLimits.MaxOutputBytes;

    /// <exception cref="InvalidPayloadException">The value doesn't match the type.</exception>
    public static byte[] Encode(AvroType root, JsonElement value)
    {
        if (value.ValueKind == JsonValueKind.Undefined) throw new InvalidPayloadException("The JSON value is missing.");
        var encoder = new PayloadEncoder(AvroLimits.MaxEncodingSteps(value.SizeBytes()), stepsPerBranch: 4L * value.SizeBytes());
        try
        {
            var problem = encoder.Write(root, value, JsonForm.Plain, depth: 0);
            if (problem is not null) throw new InvalidPayloadException(problem.Describe(root));
        }
        catch (InvalidOperationException error)
        {
            // JsonElement checks the encoding of a string only when the string is read.
            throw new InvalidPayloadException("The JSON contains invalid UTF-8 or an unpaired UTF-16 surrogate.", error);
        }

        // Confluent's serializers write top-level bytes without a length.
        var written = encoder._writer.Written;
        var payload = root.Kind == AvroKind.Bytes ? new AvroReader(written).ReadBytes() : written;

        // Only the validator knows some limits, such as the number of zero-width items.
        if (PayloadValidator.Validate(root, payload) is { } overLimit) throw new InvalidPayloadException(overLimit.Describe(root));
        return payload.ToArray();
    }

    public bool IsValidDefault(AvroType type, JsonElement value)
    {
        _writer.Truncate(0);
        return Write(type, value, JsonForm.Default, depth: 0) is null;
    }

    /// <param name="depth">The number of records, arrays and maps around the value.</param>
    private ValueProblem? Write(AvroType type, JsonElement value, JsonForm form, int depth)
    {
        var isContainer = value.ValueKind is JsonValueKind.Object or JsonValueKind.Array;
        _steps += isContainer || type is UnionType ? 1 : value.SizeBytes() + (type.Logical.Precision / 2);
        if (IsExhausted) return TooLarge();
        if (isContainer && depth >= SchemaLimits.MaxValueDepth) return ValueProblem.TooDeep();
        if (type is UnionType union) return WriteUnion(union, value, form, depth);
        return (type.Kind, value.ValueKind) switch
        {
            (AvroKind.Record, JsonValueKind.Object) => WriteRecord((RecordType)type, value, form, depth + 1),
            (AvroKind.Map, JsonValueKind.Object) => WriteMap(((CollectionType)type).Items, value, form, depth + 1),
            (AvroKind.Array, JsonValueKind.Array) => WriteArray(((CollectionType)type).Items, value, form, depth + 1),
            _ => ScalarEncoder.TryWrite(_writer, type, value, form) ? null : Mismatch(type, value),
        };
    }

    private ValueProblem? WriteRecord(RecordType record, JsonElement value, JsonForm form, int depth)
    {
        var properties = PropertiesOf(value);

        // Checking the names first rules out most of the wrong union branches before their fields are visited.
        if (form == JsonForm.Plain && properties.Keys.FirstOrDefault(name => !record.Fields.ContainsKey(name)) is { } unknown)
            return new ValueProblem(() => $"{record} has no such field").InField(JsonElements.Excerpt(unknown));
        foreach (var (name, field) in record.Fields)
        {
            var problem = properties.TryGetValue(name, out var given) ? Write(field.Type, given, form, depth) : WriteDefault(field, depth);
            if (problem is not null) return problem.InField(name);
        }
        return null;
    }

    private ValueProblem? WriteDefault(RecordField field, int depth)
    {
        if (field.Default is not { } value) return new ValueProblem("the field is missing and has no default");
        var problem = Write(field.Type, value, JsonForm.Default, depth);
        return problem is null || IsExhausted ? problem : InvalidDefault(field.Type, value);
    }

    private ValueProblem? WriteMap(AvroType values, JsonElement value, JsonForm form, int depth)
    {
        var entries = PropertiesOf(value);
        if (entries.Count > 0) _writer.WriteLong(entries.Count);
        foreach (var (key, entry) in entries)
        {
            _writer.WriteString(key);
            if (Write(values, entry, form, depth) is { } problem) return problem.InEntry(key);
        }
        _writer.WriteLong(0);
        return null;
    }

    private ValueProblem? WriteArray(AvroType items, JsonElement value, JsonForm form, int depth)
    {
        if (value.GetArrayLength() > 0) _writer.WriteLong(value.GetArrayLength());
        foreach (var (index, item) in value.EnumerateArray().Index())
        {
            if (Write(items, item, form, depth) is { } problem) return problem.InItem(index);
        }
        _writer.WriteLong(0);
        return null;
    }

    /// <summary>A wrapper such as <c>{"string":"a"}</c> is tried last, because decoded maps and records can look like one.</summary>
    private ValueProblem? WriteUnion(UnionType union, JsonElement value, JsonForm form, int depth)
    {
        ValueProblem? deepest = null;
        foreach (var index in form == JsonForm.Plain ? PreferredBranches(union) : Enumerable.Range(0, union.Branches.Length))
        {
            var problem = WriteBranch(union, index, value, form, depth);
            if (problem is null || IsExhausted) return problem;
            if (problem.Depth > (deepest?.Depth ?? 0)) deepest = problem;
        }
        if (form == JsonForm.Plain && Unwrap(union, value) is var (wrappedIndex, wrapped))
            return WriteBranch(union, wrappedIndex, wrapped, form, depth);
        var isOptional = union.Branches.Length == 2 && union.Indexes.ContainsKey("null");
        return deepest ?? Mismatch(isOptional ? union.Branches[1 - union.Indexes["null"]] : union, value);
    }

    private ValueProblem? WriteBranch(UnionType union, int index, JsonElement value, JsonForm form, int depth)
    {
        var start = _writer.Written.Length;
        _writer.WriteLong(index);
        var problem = Write(union.Branches[index], value, form, depth);
        if (problem is null || IsExhausted) return problem;
        _writer.Truncate(start);
        _steps += StepsPerFailedBranch;
        return IsExhausted ? TooLarge() : problem;
    }

    private (int Index, JsonElement Value)? Unwrap(UnionType union, JsonElement value)
    {
        if (value.ValueKind != JsonValueKind.Object || value.GetPropertyCount() != 1) return null;
        var (name, wrapped) = PropertiesOf(value).GetAt(0);
        return union.Indexes.TryGetValue(name, out var index) ? (index, wrapped) : null;
    }

    private int[] PreferredBranches(UnionType union)
    {
        if (_preferredBranches.TryGetValue(union, out var indexes)) return indexes;
        indexes = [.. Enumerable.Range(0, union.Branches.Length).OrderBy(index => Preference(union.Branches[index]))];
        _preferredBranches.Add(union, indexes);
        _unionSteps = Math.Clamp(stepsPerBranch * indexes.Length, _unionSteps, AvroLimits.MaxUnionSteps);
        return indexes;
    }

    /// <summary>Branches that take a value literally come first, then those that reinterpret it, and then those that round it.</summary>
    private static int Preference(AvroType branch) => branch switch
    {
        { Kind: AvroKind.Float } => 3,
        { Kind: AvroKind.Double } => 2,
        { Kind: AvroKind.Bytes or AvroKind.Fixed } or { Logical.IsTemporal: true } => 1,
        _ => 0,
    };

    private OrderedDictionary<string, JsonElement> PropertiesOf(JsonElement value)
    {
        foreach (var property in value.EnumerateObject())
            _steps += 1 + JsonMarshal.GetRawUtf8PropertyName(property).Length;
        return value.Properties();
    }

    private static ValueProblem TooLarge() => new("the value is too large or too ambiguous to encode");

    private static ValueProblem InvalidDefault(AvroType type, JsonElement value) =>
        new(() => $"the field is missing, and its default {value.Excerpt()} is not a valid {type}");

    private static ValueProblem Mismatch(AvroType type, JsonElement value) =>
        new(() => $"expected {ScalarEncoder.Expected(type)}, but found {value.Excerpt()}");
}
