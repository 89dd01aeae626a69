using Google.Protobuf;
using Google.Protobuf.Reflection;
using Label = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Label;
using ProtoType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace ActorBroker.Tests.Schemas.Protobuf;

/// <summary>A random schema, which renders itself both as source and as the descriptor that protoc would produce.</summary>
/// <param name="Messages">The fields of M0, M1 and so on.</param>
internal sealed record RandomProto(bool IsProto3, int EnumValues, List<List<RandomProto.Field>> Messages)
{
    private const int MessageCount = 3;

    private static readonly string[] Scalars =
    [
        "int32", "int64", "uint32", "uint64", "bool", "sint32", "sint64", "fixed32", "sfixed32", "fixed64", "sfixed64", "float", "double",
        "string", "bytes",
    ];

    /// <param name="Shape">A label, "map", the name of a oneof ("x" or "y"), or empty.</param>
    public sealed record Field(string Name, int Number, string Type, string Shape)
    {
        public bool IsInOneof => Shape is "x" or "y";
    }

    public static RandomProto Create(Random random)
    {
        var messages = Enumerable.Range(0, MessageCount).Select(_ => new List<Field>()).ToList();
        var schema = new RandomProto(IsProto3: random.Next(2) == 0, EnumValues: random.Next(1, 4), messages);
        for (var i = random.Next(4, 18); i > 0; i--) schema.AddField(random);
        return schema;
    }

    public RandomProto Mutate(Random random)
    {
        var copy = this with { Messages = Messages.ConvertAll(fields => fields.ToList()) };
        var fields = copy.Messages[random.Next(MessageCount)];
        var index = random.Next(fields.Count);
        switch (fields.Count == 0 ? 0 : random.Next(7))
        {
            case 0: copy.AddField(random); break;
            case 1: fields.RemoveAt(index); break;
            case 2 or 3: fields[index] = Valid(fields[index] with { Type = RandomType(random) }); break;
            case 4: fields[index] = Valid(fields[index] with { Shape = RandomShape(random) }); break;
            case 5: fields[index] = fields[index] with { Name = fields[index].Name + "_new" }; break;
            default: return copy with { EnumValues = random.Next(1, 4) };
        }
        return copy;
    }

    public string ToSource()
    {
        var messages = Messages.Select((fields, index) => $"message M{index} {{ {string.Concat(InOrder(fields).Select(Render))} }}");
        var values = Protos.Repeat(EnumValues, number => $"V{number - 1} = {number - 1};");
        return $"syntax = \"proto{(IsProto3 ? 3 : 2)}\"; package a.b; enum E {{ {values} }} {string.Concat(messages)}";

        static string Render(IGrouping<string, Field> group) => group.Key == ""
            ? string.Concat(group.Select(RenderField))
            : $"oneof {group.Key} {{ {string.Concat(group.Select(RenderField))} }}";

        static string RenderField(Field field) => field.Shape == "map"
            ? $"map<string, {field.Type}> {field.Name} = {field.Number};"
            : $"{(field.IsInOneof ? "" : field.Shape)} {field.Type} {field.Name} = {field.Number};";
    }

    public ByteString ToDescriptor() => new FileDescriptorProto
    {
        Name = "random.proto",
        Package = "a.b",
        Syntax = IsProto3 ? "proto3" : "proto2",
        MessageType = { Messages.Select(Describe) },
        EnumType =
        {
            new EnumDescriptorProto
            {
                Name = "E",
                Value = { Enumerable.Range(0, EnumValues).Select(i => new EnumValueDescriptorProto { Name = $"V{i}", Number = i }) },
            },
        },
    }.ToByteString();

    public MessageDescriptor Root() => FileDescriptor.BuildFromByteStrings([ToDescriptor()])[0].MessageTypes[0];

    private DescriptorProto Describe(List<Field> fields, int index)
    {
        var message = new DescriptorProto { Name = $"M{index}" };
        foreach (var group in InOrder(fields))
        {
            if (group.Key != "") message.OneofDecl.Add(new OneofDescriptorProto { Name = group.Key });
            foreach (var field in group) message.Field.Add(Describe(field, message));
        }
        foreach (var field in message.Field.Where(field => field.Proto3Optional))
        {
            field.OneofIndex = message.OneofDecl.Count;
            message.OneofDecl.Add(new OneofDescriptorProto { Name = "_" + field.Name });
        }
        return message;
    }

    private FieldDescriptorProto Describe(Field field, DescriptorProto message)
    {
        var descriptor = Describe(field.Name, field.Number, field.Type);
        if (field.IsInOneof) descriptor.OneofIndex = message.OneofDecl.Count - 1;
        if (field.Shape == "optional" && IsProto3) descriptor.Proto3Optional = true;
        if (field.Shape == "required") descriptor.Label = Label.Required;
        if (field.Shape is "repeated" or "map") descriptor.Label = Label.Repeated;
        if (field.Shape != "map") return descriptor;

        var name = $"F{field.Name[1..].Replace("_new", "New")}Entry";
        var entryFields = new[] { Describe("key", 1, "string"), Describe("value", 2, field.Type) };
        message.NestedType.Add(new DescriptorProto { Name = name, Field = { entryFields }, Options = new() { MapEntry = true } });
        descriptor.Type = ProtoType.Message;
        descriptor.TypeName = $".a.b.{message.Name}.{name}";
        return descriptor;
    }

    private static FieldDescriptorProto Describe(string name, int number, string type)
    {
        var field = new FieldDescriptorProto { Name = name, Number = number, Label = Label.Optional };
        field.Type = type[0] switch { 'M' => ProtoType.Message, 'E' => ProtoType.Enum, _ => Enum.Parse<ProtoType>(type, ignoreCase: true) };
        if (char.IsUpper(type[0])) field.TypeName = ".a.b." + type;
        return field;
    }

    private static IEnumerable<IGrouping<string, Field>> InOrder(List<Field> fields) =>
        fields.GroupBy(field => field.IsInOneof ? field.Shape : "");

    private void AddField(Random random)
    {
        var fields = Messages[random.Next(2) * random.Next(MessageCount)];
        var number = random.Next(8) == 0 ? random.Next(100_000, 1 << 29) : random.Next(1, 20);
        if (fields.Exists(field => field.Number == number)) return;
        fields.Add(Valid(new Field($"f{number}", number, RandomType(random), RandomShape(random))));
    }

    /// <summary>A cycle of required messages would have no finite value.</summary>
    private static Field Valid(Field field) => field is { Shape: "required", Type: ['M', ..] } ? field with { Shape = "optional" } : field;

    private static string RandomType(Random random) =>
        random.Next(8) switch { 0 => "E", 1 or 2 => $"M{random.Next(MessageCount)}", _ => Scalars[random.Next(Scalars.Length)] };

    private string RandomShape(Random random) =>
        random.GetItems<string>(["optional", "repeated", "map", "x", "y", IsProto3 ? "" : "required", IsProto3 ? "" : "optional"], 1)[0];
}
