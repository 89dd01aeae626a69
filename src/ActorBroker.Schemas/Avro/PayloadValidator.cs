using System.Text;
using System.Text.Unicode;

namespace ActorBroker.Schemas.Avro;

/// <summary>Checks that a payload is exactly one value of a type. It takes linear time, and allocates only to report a problem.</summary>
internal ref struct PayloadValidator(ReadOnlySpan<byte> payload)
{
    private AvroReader _reader = new(payload);

    /// <summary>Counts toward <see cref="AvroLimits.MaxZeroWidthItems"/>.</summary>
    private long _zeroWidthItems;

    public static ValueProblem? Validate(AvroType root, ReadOnlySpan<byte> payload)
    {
        // Confluent's serializers write top-level bytes without a length.
        if (root.Kind == AvroKind.Bytes) return CheckBytes(root, payload);
        var validator = new PayloadValidator(payload);
        if (validator.Check(root, depth: 0) is { } problem) return problem;
        var extra = validator._reader.RemainingBytes;
        return extra == 0 ? null : new ValueProblem($"the value is followed by {extra} more {(extra == 1 ? "byte" : "bytes")}");
    }

    /// <param name="depth">The number of records, arrays and maps around the value.</param>
    private ValueProblem? Check(AvroType type, int depth)
    {
        switch (type.Kind)
        {
            case AvroKind.Boolean:
                return _reader.ReadFixed(1) is [> 1] ? new ValueProblem("a boolean must be 0 or 1") : ReadProblem();
            case AvroKind.Int:
                _reader.ReadInt();
                return ReadProblem();
            case AvroKind.Long:
                _reader.ReadLong();
                return ReadProblem();
            case AvroKind.Float:
                return Skip(sizeof(float));
            case AvroKind.Double:
                return Skip(sizeof(double));
            case AvroKind.Fixed:
                return Skip(((FixedType)type).SizeBytes);
            case AvroKind.Bytes:
                return CheckBytes(type, _reader.ReadBytes()) ?? ReadProblem();
            case AvroKind.String:
                return CheckString(_reader.ReadBytes());
            case AvroKind.Enum:
                return CheckIndex(type, _reader.ReadInt(), ((EnumType)type).Symbols.Count);
            case AvroKind.Union:
                var branches = ((UnionType)type).Branches;
                var index = _reader.ReadInt();
                return CheckIndex(type, index, branches.Length) ?? Check(branches[index], depth);
            case AvroKind.Record:
                return CheckRecord((RecordType)type, depth);
            case AvroKind.Array or AvroKind.Map:
                return depth < SchemaLimits.MaxValueDepth ? CheckBlocks((CollectionType)type, depth + 1) : ValueProblem.TooDeep();
            default:
                return null;
        }
    }

    private ValueProblem? CheckRecord(RecordType record, int depth)
    {
        var layout = record.Layout;
        if (depth + layout.Height > SchemaLimits.MaxValueDepth) return ValueProblem.TooDeep();
        foreach (var field in (layout.Inner ?? record).Layout.Fields)
        {
            if (Check(field.Type, depth + layout.InnerDepth + 1) is { } problem) return InWrappers(record, problem.InField(field.Name));
        }
        return null;
    }

    /// <summary>Adds the fields that were skipped on the way to <see cref="RecordLayout.Inner"/> to the path.</summary>
    private static ValueProblem InWrappers(RecordType record, ValueProblem problem) =>
        record.Layout.Fields is [{ Type: RecordType inner } field] ? InWrappers(inner, problem).InField(field.Name) : problem;

    private ValueProblem? CheckBlocks(CollectionType collection, int depth)
    {
        var itemsBefore = 0L;
        while (true)
        {
            var count = _reader.ReadBlockHeader(out var declaredBytes);
            if (count == 0 || _reader.Error is not null) return ReadProblem();
            var start = _reader.RemainingBytes;
            var problem = collection.Kind == AvroKind.Map
                ? CheckEntries(collection.Items, count, depth)
                : CheckItems(collection.Items, itemsBefore, count, depth);
            if (problem is not null) return problem;
            if (declaredBytes is not null && declaredBytes != start - _reader.RemainingBytes)
                return new ValueProblem("the declared size of a block doesn't match its items");
            itemsBefore += count;
        }
    }

    private ValueProblem? CheckItems(AvroType items, long itemsBefore, long count, int depth)
    {
        if (items.IsZeroWidth)
        {
            if (count > AvroLimits.MaxZeroWidthItems - _zeroWidthItems)
                return new ValueProblem($"the payload has more than {AvroLimits.MaxZeroWidthItems} array items that take no bytes");
            _zeroWidthItems += count;
            return Check(items, depth);
        }
        for (var index = 0L; index < count; index++)
        {
            if (Check(items, depth) is { } problem) return problem.InItem(itemsBefore + index);
        }
        return null;
    }

    private ValueProblem? CheckEntries(AvroType values, long count, int depth)
    {
        for (var index = 0L; index < count; index++)
        {
            var key = _reader.ReadBytes();
            if (CheckString(key) is { } keyProblem) return keyProblem;
            if (Check(values, depth) is { } problem) return problem.InEntry(Encoding.UTF8.GetString(key));
        }
        return null;
    }

    private static ValueProblem? CheckBytes(AvroType type, ReadOnlySpan<byte> bytes) =>
        type.Logical.Kind == LogicalKind.Decimal && bytes.Length > AvroLimits.MaxDecimalBytes
            ? new ValueProblem($"the decimal is longer than {AvroLimits.MaxDecimalBytes} bytes")
            : null;

    private readonly ValueProblem? CheckString(ReadOnlySpan<byte> text) =>
        Utf8.IsValid(text) ? ReadProblem() : new ValueProblem("the string is not valid UTF-8");

    private readonly ValueProblem? CheckIndex(AvroType type, int index, int count) =>
        ReadProblem() ?? ((uint)index < (uint)count ? null : new ValueProblem($"index {index} is out of range for {type}"));

    private ValueProblem? Skip(int sizeBytes)
    {
        _reader.ReadFixed(sizeBytes);
        return ReadProblem();
    }

    private readonly ValueProblem? ReadProblem() => _reader.Error is { } error ? new ValueProblem(error) : null;
}
