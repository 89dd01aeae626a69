using Google.Protobuf;
using ProtoType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace ActorBroker.Schemas.Protobuf;

/// <summary>Stores an option from the source in its binary form, as protoc does, so that it equals the option in a descriptor.</summary>
internal static class OptionEncoder
{
    /// <summary>The field of each options message that holds a parser's intermediate results.</summary>
    public const int UninterpretedOptionNumber = 999;

    public static void Apply(OptionSyntax option, IMessage target, Func<string, ProtoField?> findExtension)
    {
        if (option is { IsExtension: false, Name.Text: "uninterpreted_option" }) throw option.Name.Error("This option name is reserved.");

        // Protobuf has removed this option. It is omitted from a descriptor, so the source must lose it too to get the same ID.
        if (target is Google.Protobuf.Reflection.FileOptions && option is { IsExtension: false, Name.Text: "php_generic_services" }) return;
        var writer = new ProtoWriter();
        Write(writer, option, BuiltInFiles.TypeOf(target), findExtension);
        try
        {
            target.MergeFrom(writer.ToArray());
        }
        catch (InvalidProtocolBufferException cause)
        {
            throw new InvalidSchemaException($"Line {option.Name.Line}: Invalid value for option '{option.Name.Text}'.", cause);
        }
    }

    private static void Write(ProtoWriter writer, OptionSyntax option, ProtoMessage owner, Func<string, ProtoField?> findExtension)
    {
        var name = option.Name.Text;
        var field = option.IsExtension ? findExtension(name) : FindField(owner, name);
        if (field is null || (option.IsExtension && field.Descriptor.Extendee != "." + owner.FullName))
            throw option.Name.Error($"Option '{name}' is not defined for '{owner.FullName}'. Check the name, or import its definition.");
        switch (option.Value)
        {
            case OptionSyntax.Aggregate(var fields) when field.Message is { } message:
                var start = writer.BeginMessage(field);
                foreach (var child in fields) Write(writer, child, message, findExtension);
                writer.EndMessage(field, start);
                break;
            case OptionSyntax.Quoted(var bytes) when field.Type is ProtoType.String or ProtoType.Bytes:
                writer.WriteBytes(field, bytes);
                break;
            case OptionSyntax.Word(var text) when Scalars.Parse(field, text) is { } bits:
                writer.WriteNumber(field, bits);
                break;
            default:
                throw option.Name.Error($"Invalid value for option '{name}'. Expected a value of type '{field.TypeName}'.");
        }
    }

    /// <summary>A group is named after its type, and its field has that name in lowercase.</summary>
    private static ProtoField? FindField(ProtoMessage owner, string name) =>
        owner.ByName.GetValueOrDefault(name)
        ?? (owner.ByName.GetValueOrDefault(name.ToLowerInvariant()) is { Type: ProtoType.Group } group ? group : null);
}
