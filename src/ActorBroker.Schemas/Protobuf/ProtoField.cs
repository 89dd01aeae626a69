using Google.Protobuf.Reflection;
using static Google.Protobuf.WireFormat;
using Label = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Label;
using ProtoType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace ActorBroker.Schemas.Protobuf;

/// <summary>A field or an extension whose type has been resolved.</summary>
internal sealed class ProtoField(FieldDescriptorProto descriptor, string fullName, bool isProto3)
{
    public const int MaxNumber = (1 << 29) - 1;

    public FieldDescriptorProto Descriptor => descriptor;

    public string Name => descriptor.Name;

    public string FullName => fullName;

    public int Number { get; } = descriptor.Number;

    public ProtoType Type { get; } = descriptor.Type;

    /// <summary>The wire type of a single value.</summary>
    public WireType WireType { get; } = Scalars.WireTypeOf(descriptor.Type);

    /// <summary>The type of a message, group or map field.</summary>
    public ProtoMessage? Message { get; init; }

    public ProtoEnum? Enum { get; init; }

    /// <summary>The name of the enclosing oneof. The synthetic oneof of a proto3 optional field doesn't count.</summary>
    public string? Oneof { get; init; }

    /// <summary>The position among the required fields of the message, or -1.</summary>
    public int RequiredIndex { get; set; } = -1;

    public bool IsRepeated { get; } = descriptor.Label == Label.Repeated;

    public bool IsRequired => descriptor.Label == Label.Required;

    public bool IsMap => IsRepeated && Message?.Kind == MessageKind.MapEntry;

    public bool IsNumeric => WireType is WireType.Varint or WireType.Fixed32 or WireType.Fixed64;

    /// <summary>Whether writers pack the values. Readers accept both forms.</summary>
    public bool IsPacked => IsRepeated && IsNumeric && (descriptor.Options is { HasPacked: true } options ? options.Packed : isProto3);

    public bool RequiresUtf8 { get; } = isProto3 && descriptor.Type == ProtoType.String;

    /// <summary>Whether an absent field differs from one that has its default value.</summary>
    public bool HasPresence =>
        !IsRepeated && (!isProto3 || Message is not null || Oneof is not null || descriptor.Proto3Optional || descriptor.HasExtendee);

    /// <summary>The type as it is written in source, but without a leading dot.</summary>
    public string TypeName => IsMap
        ? $"map<{Message!.Fields[0].TypeName}, {Message.Fields[1].TypeName}>"
        : Message?.FullName ?? Enum?.FullName ?? Scalars.NameOf(Type);

    public bool IsPackedAs(WireType actual) => actual == WireType.LengthDelimited && IsRepeated && IsNumeric;
}
