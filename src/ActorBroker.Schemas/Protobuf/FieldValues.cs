using static Google.Protobuf.WireFormat;

namespace ActorBroker.Schemas.Protobuf;

/// <summary>One occurrence of a field: the bits of a number, or the content of a string, a message or a packed list.</summary>
internal readonly record struct WireValue(ulong Bits, ReadOnlyMemory<byte> Bytes)
{
    public bool IsZero => Bits == 0 && Bytes.IsEmpty;
}

/// <summary>All occurrences of one field in a message. For a singular field, the last scalar wins and messages are merged.</summary>
internal sealed record FieldValues(ProtoField Field, List<WireValue> Values)
{
    /// <summary>Groups the known fields of a message by number, keeping only the last member of each oneof.</summary>
    /// <param name="parts">The occurrences of the message.</param>
    /// <exception cref="InvalidPayloadException">The bytes are malformed.</exception>
    public static SortedDictionary<int, FieldValues> Read(IReadOnlyList<WireValue> parts, Func<int, ProtoField?> findField)
    {
        var fields = new SortedDictionary<int, FieldValues>();
        Dictionary<string, int>? oneofCases = null;
        foreach (var (_, bytes) in parts)
        {
            var reader = new ProtoReader(bytes.Span);
            while (!reader.IsAtEnd)
            {
                Require(reader.TryReadTag(out var number, out var type));
                var value = ReadValue(ref reader, bytes, number, type);
                if (findField(number) is not { } field || (type != field.WireType && !field.IsPackedAs(type))) continue;
                if (field.IsPackedAs(type) && value.Bytes.IsEmpty) continue;
                if (field.Oneof is { } oneof)
                {
                    oneofCases ??= [];
                    if (oneofCases.TryGetValue(oneof, out var previous) && previous != number) fields.Remove(previous);
                    oneofCases[oneof] = number;
                }
                if (fields.TryGetValue(number, out var existing)) existing.Values.Add(value);
                else fields.Add(number, new FieldValues(field, [value]));
                if (field.IsPackedAs(type)) Require(PayloadValidator.IsValidPackedList(field.WireType, value.Bytes.Span));
            }
        }
        return fields;
    }

    /// <summary>Returns the elements of a repeated field, with packed lists expanded.</summary>
    public IEnumerable<WireValue> Elements()
    {
        foreach (var value in Values)
        {
            if (!Field.IsNumeric || value.Bytes.IsEmpty)
            {
                yield return value;
                continue;
            }
            for (var rest = value.Bytes; !rest.IsEmpty;) yield return TakeNumber(ref rest);
        }
    }

    private WireValue TakeNumber(ref ReadOnlyMemory<byte> packed)
    {
        var reader = new ProtoReader(packed.Span);
        Require(reader.TryReadNumber(Field.WireType, out var bits));
        packed = packed[reader.Position..];
        return new WireValue(bits, default);
    }

    private static WireValue ReadValue(ref ProtoReader reader, ReadOnlyMemory<byte> bytes, int number, WireType type)
    {
        var start = reader.Position;
        switch (type)
        {
            case WireType.LengthDelimited:
                Require(reader.TryReadDelimited(out var content));
                return new WireValue(0, bytes.Slice(reader.Position - content.Length, content.Length));
            case WireType.StartGroup:
                Require(reader.TrySkipGroup(number, depth: 1, out var end));
                return new WireValue(0, bytes[start..end]);
            default:
                Require(type != WireType.EndGroup);
                Require(reader.TryReadNumber(type, out var bits));
                return new WireValue(bits, default);
        }
    }

    private static void Require(bool isWellFormed)
    {
        if (!isWellFormed) throw new InvalidPayloadException("The message is malformed or truncated.");
    }
}
