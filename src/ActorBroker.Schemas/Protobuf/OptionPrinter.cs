using Google.Protobuf;
using ProtoType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace ActorBroker.Schemas.Protobuf;

/// <summary>Prints binary options as source, in the order of their field numbers.</summary>
/// <remarks>An option that no visible file defines has no name, so it is omitted.</remarks>
internal sealed class OptionPrinter(ProtoFile file, SourceWriter output)
{
    /// <summary>The number of visible extensions with each simple name.</summary>
    private readonly Lazy<Dictionary<string, int>> _simpleNameCounts =
        new(() => file.VisibleExtensions.Values.CountBy(extension => extension.Name).ToDictionary());

    /// <param name="Values">One value, or the parts of a message that are to be merged.</param>
    public sealed record Option(ProtoField Field, IReadOnlyList<WireValue> Values);

    /// <summary>Lists one option for each value, because protoc accepts lists only inside braces.</summary>
    public List<Option> List(IMessage? options)
    {
        if (options is null) return [];
        return
        [
            .. Read(BuiltInFiles.TypeOf(options), [new WireValue(0, options.ToByteArray())])
                .Where(field => field.Field.Number != OptionEncoder.UninterpretedOptionNumber)
                .SelectMany(Split),
        ];
    }

    /// <summary>Prints <c>name = value</c>.</summary>
    public void Print(Option option)
    {
        output.Write(option.Field.Descriptor.HasExtendee ? $"({NameOf(option.Field)}) = " : $"{option.Field.Name} = ");
        PrintValue(option, depth: 1);
    }

    /// <summary>A name without a leading dot is relative, so it needs one if another extension could hide it.</summary>
    private string NameOf(ProtoField extension)
    {
        var isAmbiguous = _simpleNameCounts.Value.GetValueOrDefault(extension.Name) > 1;
        return isAmbiguous ? "." + extension.FullName : extension.FullName;
    }

    private void PrintValue(Option option, int depth)
    {
        if (depth > OptionSyntax.MaxDepth)
            throw new InvalidSchemaException($"An option is nested more than {OptionSyntax.MaxDepth} levels deep.");
        var (field, values) = option;
        if (field.Message is { } message) output.WriteList("{", Read(message, values), child => PrintField(child, depth + 1), "}");
        else if (field.IsNumeric) output.Write(Scalars.Format(field, values[^1].Bits));
        else output.Write(ProtoLiterals.Quote(values[^1].Bytes.Span, isText: field.Type == ProtoType.String));
    }

    private void PrintField(FieldValues values, int depth)
    {
        var field = values.Field;
        var name = field.Type == ProtoType.Group ? field.Message!.Descriptor.Name : field.Name;
        output.Write(field.Descriptor.HasExtendee ? $"[{NameOf(field)}]: " : $"{name}: ");
        if (field.IsRepeated) output.WriteList("[", [.. Split(values)], element => PrintValue(element, depth), "]");
        else PrintValue(new Option(field, values.Values), depth);
    }

    private static IEnumerable<Option> Split(FieldValues values) => values.Field.IsRepeated
        ? values.Elements().Select(value => new Option(values.Field, [value]))
        : [new Option(values.Field, values.Values)];

    private List<FieldValues> Read(ProtoMessage message, IReadOnlyList<WireValue> parts)
    {
        try
        {
            var fields = FieldValues.Read(parts, number => message.Find(number) ?? FindExtension(message, number));
            return [.. fields.Values.Where(IsSet)];
        }
        catch (InvalidPayloadException cause)
        {
            throw new InvalidSchemaException($"An option of type '{message.FullName}' has a malformed value.", cause);
        }
    }

    /// <summary>Generators differ in whether they write the default value of a field without presence.</summary>
    private static bool IsSet(FieldValues values) =>
        values.Field.IsRepeated ? values.Elements().Any() : values.Field.HasPresence || !values.Values[^1].IsZero;

    private ProtoField? FindExtension(ProtoMessage message, int number) =>
        file.VisibleExtensions.GetValueOrDefault((message.FullName, number))
        ?? BuiltInFiles.ConfluentMeta.VisibleExtensions.GetValueOrDefault((message.FullName, number));
}
