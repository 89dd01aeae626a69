using System.Text.Unicode;
using static Google.Protobuf.WireFormat;

namespace ActorBroker.Schemas.Protobuf;

/// <summary>Checks a message in one pass. It allocates only to describe a problem.</summary>
/// <remarks>It is stricter than Protobuf's readers in two ways. They skip a known field that has the wrong wire type, which would let a
/// payload of another schema pass. And they check required fields after merging the occurrences of a message, not in each one.</remarks>
internal static class PayloadValidator
{
    public static string? Validate(ProtoMessage message, ReadOnlySpan<byte> body)
    {
        var reader = new ProtoReader(body);
        return CheckMessage(message, ref reader, groupNumber: 0, depth: 1) is { } problem
            ? $"'{message.Descriptor.Name}{problem.Path}' {problem.Text}."
            : null;
    }

    public static bool IsValidPackedList(WireType elementType, ReadOnlySpan<byte> content)
    {
        if (elementType != WireType.Varint) return content.Length % (elementType == WireType.Fixed32 ? 4 : 8) == 0;
        var reader = new ProtoReader(content);
        while (!reader.IsAtEnd)
        {
            if (!reader.TryReadVarint(out _)) return false;
        }
        return true;
    }

    /// <param name="groupNumber">The number of the end tag that closes the message, or 0 if it ends with the reader.</param>
    private static Problem? CheckMessage(ProtoMessage message, ref ProtoReader reader, int groupNumber, int depth)
    {
        if (depth > SchemaLimits.MaxValueDepth) return new($"is nested more than {SchemaLimits.MaxValueDepth} levels deep");
        var required = message.Required;
        var isPresent = required.Length == 0 ? [] : stackalloc bool[required.Length];
        while (groupNumber != 0 || !reader.IsAtEnd)
        {
            if (!reader.TryReadTag(out var number, out var type)) return new("has an invalid or truncated field tag");
            if (type == WireType.EndGroup && number == groupNumber) break;
            if (message.Find(number) is not { } field)
            {
                if (reader.TrySkip(number, type, depth)) continue;
                return new($"has a malformed or truncated value in unknown field {number}");
            }
            if (CheckField(field, type, ref reader, depth) is { } problem) return problem with { Path = $".{field.Name}{problem.Path}" };
            if (field.RequiredIndex >= 0) isPresent[field.RequiredIndex] = true;
        }
        var missing = isPresent.IndexOf(false);
        return missing < 0 ? null : new("is required, but missing", $".{required[missing].Name}");
    }

    private static Problem? CheckField(ProtoField field, WireType type, ref ProtoReader reader, int depth)
    {
        if (type != field.WireType && !field.IsPackedAs(type))
            return new($"has wire type {(int)type}, but its type '{field.TypeName}' requires wire type {(int)field.WireType}");
        if (type == WireType.StartGroup) return CheckMessage(field.Message!, ref reader, field.Number, depth + 1);
        if (type != WireType.LengthDelimited) return reader.TryReadNumber(type, out _) ? null : new("is malformed or truncated");
        if (!reader.TryReadDelimited(out var content)) return new("has a length that exceeds the remaining bytes");
        if (field.Message is { } message)
        {
            var nested = new ProtoReader(content);
            return CheckMessage(message, ref nested, groupNumber: 0, depth + 1);
        }
        if (field.RequiresUtf8 && !Utf8.IsValid(content)) return new("is not valid UTF-8");
        return !field.IsNumeric || IsValidPackedList(field.WireType, content) ? null : new("has a malformed or truncated packed value");
    }

    /// <param name="Path">The fields between the message being checked and the problem, each with a leading dot.</param>
    private sealed record Problem(string Text, string Path = "");
}
