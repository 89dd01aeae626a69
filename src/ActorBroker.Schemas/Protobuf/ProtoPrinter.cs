using Google.Protobuf;
using Google.Protobuf.Reflection;
using static System.FormattableString;
using ProtoType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace ActorBroker.Schemas.Protobuf;

/// <summary>Prints a linked file as source in the layout of Confluent's registry.</summary>
/// <remarks>Payloads identify a message by its position, so the order of messages is always preserved. That includes the messages that
/// map and group fields declare implicitly.</remarks>
internal sealed class ProtoPrinter
{
    private readonly ProtoFile _file;
    private readonly bool _normalize;
    private readonly SourceWriter _output;
    private readonly OptionPrinter _options;

    /// <summary>The map and group fields whose declaration also declares their message type.</summary>
    private readonly HashSet<ProtoField> _declaringFields = [];

    private ProtoPrinter(ProtoFile file, bool normalize, int maxLength)
    {
        _file = file;
        _normalize = normalize;
        _output = new SourceWriter(maxLength);
        _options = new OptionPrinter(file, _output);
    }

    /// <exception cref="InvalidSchemaException">The text is too long, or the file can't be expressed as source.</exception>
    public static string Canonical(ProtoFile file) => new ProtoPrinter(file, normalize: false, SchemaLimits.MaxSchemaBytes).PrintFile();

    /// <summary>Also sorts imports, fields, enum values and reservations. It doesn't fail for a file that has a canonical text.</summary>
    public static string Normalized(ProtoFile file) => new ProtoPrinter(file, normalize: true, int.MaxValue).PrintFile();

    private string PrintFile()
    {
        var file = _file.Descriptor;
        _output.Begin("header", $"syntax = \"{(_file.IsProto3 ? "proto3" : "proto2")}\";");
        if (file.Package != "") _output.Begin("header", $"package {file.Package};");
        var publicIndexes = new SortedSet<int>(file.PublicDependency);
        var imports = file.Dependency.Select((path, index) => (Path: path, IsPublic: publicIndexes.Contains(index)));
        foreach (var (path, isPublic) in SortByName(imports.DistinctBy(i => i.Path), i => i.Path).OrderBy(i => i.IsPublic))
            _output.Begin("import", $"import {(isPublic ? "public " : "")}{ProtoLiterals.Quote(path)};");
        PrintOptionStatements(file.Options);
        PrintScope(file.Package, _file.Messages, [], file.EnumType, file.Extension);
        foreach (var service in file.Service) PrintService(service);
        return _output.ToString();
    }

    private void PrintMessageBody(ProtoMessage message) => _output.WriteBlock(() =>
    {
        var descriptor = message.Descriptor;
        foreach (var range in Sort(descriptor.ReservedRange, range => range.Start))
            _output.Begin("reserved", $"reserved {FormatRange(range.Start, range.End - 1, ProtoField.MaxNumber)};");
        PrintReservedNames(descriptor.ReservedName);
        PrintOptionStatements(descriptor.Options);

        var fields = Sort(descriptor.Field, field => field.Number).Select(field => message.Find(field.Number)!).ToList();
        var members = fields.Where(field => field.Oneof is null).Select(field => new Member([field], () => PrintField(field))).ToList();
        members.AddRange(fields.Where(field => field.Oneof is not null)
            .GroupBy(field => field.Descriptor.OneofIndex)
            .Select(oneof => new Member([.. oneof], () => PrintOneof(descriptor.OneofDecl[oneof.Key], oneof))));
        foreach (var range in Sort(descriptor.ExtensionRange, range => range.Start))
        {
            var text = $"extensions {FormatRange(range.Start, range.End - 1, ProtoField.MaxNumber)};";
            members.Add(new Member([], () => _output.Begin("extensions", text)));
        }
        PrintScope(message.FullName, message.Nested, members, descriptor.EnumType, descriptor.Extension);
    });

    /// <summary>Prints the members, then the types, then the extensions, except where the order of messages requires otherwise.</summary>
    private void PrintScope(
        string scope, List<ProtoMessage> messages, List<Member> members, IEnumerable<EnumDescriptorProto> enums,
        IEnumerable<FieldDescriptorProto> extensionDescriptors)
    {
        var extensions = extensionDescriptors.Select(field => (ProtoField)_file.Symbols[Linker.Qualify(scope, field.Name)])
            .ToLookup(field => field.Type == ProtoType.Group);
        members.AddRange(extensions[true].Select(group => new Member([group], () => PrintExtensions([group]))));
        var implicitTypes = FindImplicitTypes(members, messages);

        var order = members.Select(FirstImplicitIndex).Where(index => index >= 0).ToList();
        var next = 0;
        foreach (var member in order.SequenceEqual(order.Order()) ? members : [.. members.OrderBy(FirstImplicitIndex)])
        {
            PrintMessagesBefore(FirstImplicitIndex(member));
            member.Print();
        }
        PrintMessagesBefore(messages.Count);
        foreach (var type in enums) PrintEnum(type);
        foreach (var block in extensions[false].GroupBy(field => field.Descriptor.Extendee)) PrintExtensions([.. block]);

        void PrintMessagesBefore(int end)
        {
            for (; next < end; next++)
            {
                if (implicitTypes.Contains(messages[next])) continue;
                _output.Begin("type", $"message {messages[next].Descriptor.Name}");
                PrintMessageBody(messages[next]);
            }
        }
    }

    private HashSet<ProtoMessage> FindImplicitTypes(List<Member> members, List<ProtoMessage> messages)
    {
        var types = new HashSet<ProtoMessage>();
        foreach (var field in members.SelectMany(member => member.Fields).Where(field => field.Message is not null))
        {
            var type = field.Message!;
            var name = type.Descriptor.Name;
            var isSibling = messages.ElementAtOrDefault(type.Indexes[^1]) == type;
            var hasImplicitName = field.Type == ProtoType.Group
                ? field.Name.Equals(name, StringComparison.OrdinalIgnoreCase)
                : field.IsMap && name == ProtoLiterals.CamelCase("_" + field.Name) + "Entry";
            if (isSibling && hasImplicitName && types.Add(type)) _declaringFields.Add(field);
            else if (field.Type == ProtoType.Group) throw new InvalidSchemaException($"'{field.FullName}' is not a valid group.");
        }
        return types;
    }

    /// <summary>Returns the position of the message that a field declares, or -1.</summary>
    private int ImplicitIndex(ProtoField field) => _declaringFields.Contains(field) ? field.Message!.Indexes[^1] : -1;

    private int FirstImplicitIndex(Member member) => member.Fields.Select(ImplicitIndex).Where(i => i >= 0).DefaultIfEmpty(-1).Min();

    private void PrintOneof(OneofDescriptorProto oneof, IEnumerable<ProtoField> fields)
    {
        _output.Begin("oneof", $"oneof {oneof.Name}");
        _output.WriteBlock(() =>
        {
            PrintOptionStatements(oneof.Options);
            foreach (var field in fields.OrderBy(ImplicitIndex)) PrintField(field);
        });
    }

    private void PrintExtensions(List<ProtoField> fields)
    {
        _output.Begin("extend", $"extend {fields[0].Descriptor.Extendee}");
        _output.WriteBlock(() => fields.ForEach(PrintField));
    }

    private void PrintField(ProtoField field)
    {
        var descriptor = field.Descriptor;
        var label = field switch
        {
            { IsRepeated: true } => "repeated ",
            { IsRequired: true } => "required ",
            { Oneof: null } when !_file.IsProto3 || descriptor.Proto3Optional => "optional ",
            _ => "",
        };
        var declaration = field.Message switch
        {
            { } group when field.Type == ProtoType.Group => $"{label}group {group.Descriptor.Name}",
            { Fields: [var key, var value] } when _declaringFields.Contains(field) => $"map<{TypeOf(key)}, {TypeOf(value)}> {field.Name}",
            _ => $"{label}{TypeOf(field)} {field.Name}",
        };
        _output.Begin("field", $"{declaration} = {field.Number}");

        var properties = new List<string>();
        if (descriptor.HasDefaultValue) properties.Add($"default = {FormatDefault(descriptor)}");
        if (descriptor.JsonName != ProtoLiterals.CamelCase(field.Name))
            properties.Add($"json_name = {ProtoLiterals.Quote(descriptor.JsonName)}");
        PrintOptionList(properties, descriptor.Options);
        if (field.Type == ProtoType.Group) PrintMessageBody(field.Message!);
        else _output.Write(";");
    }

    private void PrintEnum(EnumDescriptorProto type)
    {
        _output.Begin("type", $"enum {type.Name}");
        _output.WriteBlock(() =>
        {
            foreach (var range in Sort(type.ReservedRange, range => range.Start))
                _output.Begin("reserved", $"reserved {FormatRange(range.Start, range.End, int.MaxValue)};");
            PrintReservedNames(type.ReservedName);
            PrintOptionStatements(type.Options);

            // The first value is the default, so it stays first.
            foreach (var value in Sort(type.Value.Skip(1), value => value.Number).Prepend(type.Value[0]))
            {
                _output.Begin("value", Invariant($"{value.Name} = {value.Number}"));
                PrintOptionList([], value.Options);
                _output.Write(";");
            }
        });
    }

    private void PrintService(ServiceDescriptorProto service)
    {
        _output.Begin("service", $"service {service.Name}");
        _output.WriteBlock(() =>
        {
            PrintOptionStatements(service.Options);
            foreach (var method in service.Method)
            {
                var input = (method.ClientStreaming ? "stream " : "") + method.InputType;
                var output = (method.ServerStreaming ? "stream " : "") + method.OutputType;
                _output.Begin("rpc", $"rpc {method.Name} ({input}) returns ({output})");
                if (_options.List(method.Options).Count > 0) _output.WriteBlock(() => PrintOptionStatements(method.Options));
                else _output.Write(";");
            }
        });
    }

    private void PrintReservedNames(IEnumerable<string> names)
    {
        foreach (var name in SortByName(names, name => name)) _output.Begin("reserved", $"reserved {ProtoLiterals.Quote(name)};");
    }

    private void PrintOptionStatements(IMessage? options)
    {
        foreach (var option in _options.List(options))
        {
            _output.Begin("option", "option ");
            _options.Print(option);
            _output.Write(";");
        }
    }

    private void PrintOptionList(List<string> properties, IMessage? options)
    {
        var items = properties.ConvertAll<Action>(property => () => _output.Write(property));
        items.AddRange(_options.List(options).ConvertAll<Action>(option => () => _options.Print(option)));
        if (items.Count > 1) _output.WriteList(" [", items, print => print(), "]");
        if (items.Count != 1) return;
        _output.Write(" [");
        items[0]();
        _output.Write("]");
    }

    private IEnumerable<T> Sort<T>(IEnumerable<T> items, Func<T, int> number) => _normalize ? items.OrderBy(number) : items;

    private IEnumerable<T> SortByName<T>(IEnumerable<T> items, Func<T, string> name) =>
        _normalize ? items.OrderBy(name, StringComparer.Ordinal) : items;

    private static string TypeOf(ProtoField field) =>
        field is { Message: null, Enum: null } ? Scalars.NameOf(field.Type) : field.Descriptor.TypeName;

    private static string FormatDefault(FieldDescriptorProto field) => field.Type switch
    {
        ProtoType.String => ProtoLiterals.Quote(field.DefaultValue),
        ProtoType.Bytes => $"\"{field.DefaultValue}\"",
        _ => field.DefaultValue,
    };

    private static string FormatRange(int first, int last, int max) => last switch
    {
        _ when last == first => Invariant($"{first}"),
        _ when last == max => Invariant($"{first} to max"),
        _ => Invariant($"{first} to {last}"),
    };

    /// <summary>A statement that must be printed in one piece: a field, a oneof, an extension range or an extension group.</summary>
    private sealed record Member(ProtoField[] Fields, Action Print);
}
