using static Google.Protobuf.WireFormat;
using ProtoType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace ActorBroker.Schemas.Protobuf;

/// <summary>Converts between numbers and their <i>bits</i>: the value of a varint or a fixed-width field on the wire.</summary>
internal static class Scalars
{
    public static string NameOf(ProtoType type) => type.ToString().ToLowerInvariant();

    public static WireType WireTypeOf(ProtoType type) => type switch
    {
        ProtoType.Float or ProtoType.Fixed32 or ProtoType.Sfixed32 => WireType.Fixed32,
        ProtoType.Double or ProtoType.Fixed64 or ProtoType.Sfixed64 => WireType.Fixed64,
        ProtoType.String or ProtoType.Bytes or ProtoType.Message => WireType.LengthDelimited,
        ProtoType.Group => WireType.StartGroup,
        _ => WireType.Varint,
    };

    /// <summary>Truncates bits that are too wide for the type, as Protobuf's readers do.</summary>
    public static Int128 ToInteger(ProtoType type, ulong bits) => type switch
    {
        ProtoType.Int32 or ProtoType.Sfixed32 or ProtoType.Enum => (Int128)(int)bits,
        ProtoType.Uint32 or ProtoType.Fixed32 => (uint)bits,
        ProtoType.Int64 or ProtoType.Sfixed64 => (long)bits,
        ProtoType.Sint32 => (int)((uint)bits >> 1) ^ -(int)(bits & 1),
        ProtoType.Sint64 => (long)(bits >> 1) ^ -(long)(bits & 1),
        _ => bits,
    };

    /// <returns>Null if the value is out of the type's range.</returns>
    public static ulong? FromInteger(ProtoType type, Int128 value)
    {
        var bits = type is ProtoType.Sint32 or ProtoType.Sint64 ? (ulong)((value << 1) ^ (value >> 127)) : (ulong)value;
        return ToInteger(type, bits) == value ? bits : null;
    }

    public static double ToReal(ProtoType type, ulong bits) =>
        type == ProtoType.Float ? BitConverter.UInt32BitsToSingle((uint)bits) : BitConverter.UInt64BitsToDouble(bits);

    public static ulong FromReal(ProtoType type, double value) =>
        type == ProtoType.Float ? BitConverter.SingleToUInt32Bits((float)value) : BitConverter.DoubleToUInt64Bits(value);

    /// <summary>Parses a literal of .proto source. Returns null if it isn't a valid value of the field.</summary>
    public static ulong? Parse(ProtoField field, string text) => field.Type switch
    {
        _ when !field.IsNumeric => null,
        ProtoType.Bool => text switch { "true" or "True" or "t" or "1" => 1, "false" or "False" or "f" or "0" => 0, _ => null },
        ProtoType.Float or ProtoType.Double => ProtoLiterals.ParseReal(text) is { } real ? FromReal(field.Type, real) : null,
        ProtoType.Enum when field.Enum!.Numbers.TryGetValue(text, out var number) => (ulong)number,
        _ => ProtoLiterals.ParseInteger(text) is { } integer ? FromInteger(field.Type, integer) : null,
    };

    /// <summary>Formats a value as a literal of .proto source.</summary>
    public static string Format(ProtoField field, ulong bits) => field.Type switch
    {
        ProtoType.Bool => bits != 0 ? "true" : "false",
        ProtoType.Float or ProtoType.Double => ProtoLiterals.FormatReal(ToReal(field.Type, bits), field.Type == ProtoType.Float),
        ProtoType.Enum when field.Enum!.Names.TryGetValue((int)bits, out var name) => name,
        _ => ToInteger(field.Type, bits).ToString(System.Globalization.CultureInfo.InvariantCulture),
    };
}
