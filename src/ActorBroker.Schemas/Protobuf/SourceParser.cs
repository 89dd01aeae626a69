extern alias ProtobufNet;

using System.Globalization;
using System.Text;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Parsed = ProtobufNet::Google.Protobuf.Reflection;
using ProtoType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace ActorBroker.Schemas.Protobuf;

/// <summary>A custom option, which can be encoded into its target only after the file's types have been linked.</summary>
/// <param name="Scope">The full name of the package or message where the search for the option's name starts.</param>
internal sealed record CustomOption(OptionSyntax Syntax, IMessage Target, string Scope);

/// <summary>Parses .proto source with protobuf-net, and converts the result to a descriptor with unresolved type names.</summary>
internal sealed class SourceParser
{
    private readonly SourceFilter _source;
    private readonly List<CustomOption> _customOptions = [];

    private SourceParser(SourceFilter source) => _source = source;

    public static (FileDescriptorProto File, List<CustomOption> CustomOptions) Parse(string text, ParseBudget budget)
    {
        var parser = new SourceParser(new SourceFilter(text, budget));
        var file = parser.Convert(parser.RunLibrary());
        return (file, parser._customOptions);
    }

    private Parsed.FileDescriptorProto RunLibrary()
    {
        var tokens = _source.Tokens;
        if (tokens.Count == 0 && _source.Imports.Count == 0) throw new InvalidSchemaException("The schema is empty.");
        var set = new Parsed.FileDescriptorSet();
        using var reader = new TokenReader(tokens, set);
        try
        {
            set.Add("schema.proto", includeInOutput: true, reader);
        }
        catch (Exception cause) when (cause is ArgumentException or InvalidOperationException or NullReferenceException)
        {
            throw new InvalidSchemaException($"Line {reader.Line}: Invalid declaration.", cause);
        }

        // Warnings are errors for protoc, except the one about a missing syntax statement.
        var error = Array.Find(set.GetErrors(), error => !error.Message.StartsWith("no syntax specified", StringComparison.Ordinal));
        if (error is null) return set.Files[0];
        var token = tokens[Math.Clamp(error.LineNumber - 1, 0, tokens.Count - 1)];
        var problem = error.Message.Length > 2 * ProtoLexer.MaxNameLength ? "syntax error" : error.Message.TrimEnd('.');
        throw token.Error($"Invalid declaration at {Excerpt.Of(token.Text)}: {problem}.");
    }

    private FileDescriptorProto Convert(Parsed.FileDescriptorProto parsed)
    {
        var scope = parsed.Package;
        var file = new FileDescriptorProto
        {
            Syntax = parsed.Syntax,
            MessageType = { parsed.MessageTypes.Select(message => Convert(message, scope)) },
            EnumType = { parsed.EnumTypes.Select(type => Convert(type, scope)) },
            Extension = { parsed.Extensions.Select(field => Convert(field, scope)) },
            Service = { parsed.Services.Select(service => Convert(service, scope)) },
            Options = Encode<Google.Protobuf.Reflection.FileOptions>(Lookup(parsed.Options?.UninterpretedOptions), scope),
        };
        if (scope != "") file.Package = scope;
        foreach (var (path, isPublic) in _source.Imports.DistinctBy(import => import.Path))
        {
            if (isPublic) file.PublicDependency.Add(file.Dependency.Count);
            file.Dependency.Add(path);
        }
        return file;
    }

    private DescriptorProto Convert(Parsed.DescriptorProto parsed, string parent)
    {
        var scope = Linker.Qualify(parent, parsed.Name);
        return new DescriptorProto
        {
            Name = parsed.Name,
            Field = { parsed.Fields.Select(field => Convert(field, scope)) },
            Extension = { parsed.Extensions.Select(field => Convert(field, scope)) },
            NestedType = { parsed.NestedTypes.Select(message => Convert(message, scope)) },
            EnumType = { parsed.EnumTypes.Select(type => Convert(type, scope)) },
            OneofDecl = { parsed.OneofDecls.Select(oneof => Convert(oneof, scope)) },
            ExtensionRange = { parsed.ExtensionRanges.ConvertAll<DescriptorProto.Types.ExtensionRange>(Convert) },
            ReservedRange = { parsed.ReservedRanges.ConvertAll<DescriptorProto.Types.ReservedRange>(Convert) },
            ReservedName = { parsed.ReservedNames.Select(Unescape) },
            Options = parsed.Options is { MapEntry: true }
                ? new MessageOptions { MapEntry = true }
                : Encode<MessageOptions>(Lookup(parsed.Options?.UninterpretedOptions), scope),
        };
    }

    private static DescriptorProto.Types.ExtensionRange Convert(Parsed.DescriptorProto.ExtensionRange range) =>
        new() { Start = range.Start, End = range.End };

    private static DescriptorProto.Types.ReservedRange Convert(Parsed.DescriptorProto.ReservedRange range) =>
        new() { Start = range.Start, End = range.End };

    private static EnumDescriptorProto.Types.EnumReservedRange Convert(Parsed.EnumDescriptorProto.EnumReservedRange range) =>
        new() { Start = range.Start, End = range.End };

    private OneofDescriptorProto Convert(Parsed.OneofDescriptorProto parsed, string scope) =>
        new() { Name = parsed.Name, Options = Encode<OneofOptions>(Lookup(parsed.Options?.UninterpretedOptions), scope) };

    private FieldDescriptorProto Convert(Parsed.FieldDescriptorProto parsed, string scope)
    {
        var field = new FieldDescriptorProto
        {
            Name = parsed.Name,
            Number = parsed.Number,
            Label = (FieldDescriptorProto.Types.Label)parsed.label,
        };
        if (parsed.type != 0) field.Type = (ProtoType)parsed.type;
        if (parsed.TypeName != "") field.TypeName = parsed.TypeName;
        if (parsed.Extendee != "") field.Extendee = parsed.Extendee;
        if (parsed.ShouldSerializeOneofIndex()) field.OneofIndex = parsed.OneofIndex;
        if (parsed.Proto3Optional) field.Proto3Optional = true;

        // These two are written like options, but are properties of the field.
        var options = Lookup(parsed.Options?.UninterpretedOptions)
            .ToLookup(option => option is { IsExtension: false, Name.Text: "default" or "json_name" });
        foreach (var option in options[true])
        {
            if (option.Name.Text == "default") field.DefaultValue = TextOf(option, field.HasType ? field.Type : ProtoType.Enum);
            else field.JsonName = TextOf(option, ProtoType.String);
        }
        field.Options = Encode<FieldOptions>(options[false], scope);
        return field;
    }

    /// <summary>The parser returns reserved names with their escapes, which <see cref="SourceFilter"/> has already checked.</summary>
    private static string Unescape(string name) => Encoding.UTF8.GetString(ProtoLiterals.Unescape(name)!);

    private static string TextOf(OptionSyntax option, ProtoType type) => (option.Value, type) switch
    {
        (OptionSyntax.Quoted(var bytes), ProtoType.String) => Encoding.UTF8.GetString(bytes),
        (OptionSyntax.Quoted(var bytes), ProtoType.Bytes) => ProtoLiterals.Escape(bytes, isText: false),
        (OptionSyntax.Word(var text), not (ProtoType.String or ProtoType.Bytes)) => text,
        _ => throw option.Name.Error($"Invalid value for option '{option.Name.Text}'."),
    };

    private EnumDescriptorProto Convert(Parsed.EnumDescriptorProto parsed, string scope) => new()
    {
        Name = parsed.Name,
        Value = { parsed.Values.Select(value => Convert(value, scope)) },
        ReservedRange = { parsed.ReservedRanges.ConvertAll<EnumDescriptorProto.Types.EnumReservedRange>(Convert) },
        ReservedName = { parsed.ReservedNames.Select(Unescape) },
        Options = Encode<EnumOptions>(Lookup(parsed.Options?.UninterpretedOptions), scope),
    };

    private EnumValueDescriptorProto Convert(Parsed.EnumValueDescriptorProto parsed, string scope) => new()
    {
        Name = parsed.Name,
        Number = parsed.Number,
        Options = Encode<EnumValueOptions>(Lookup(parsed.Options?.UninterpretedOptions), scope),
    };

    private ServiceDescriptorProto Convert(Parsed.ServiceDescriptorProto parsed, string scope) => new()
    {
        Name = parsed.Name,
        Method = { parsed.Methods.Select(method => Convert(method, scope)) },
        Options = Encode<ServiceOptions>(Lookup(parsed.Options?.UninterpretedOptions), scope),
    };

    private MethodDescriptorProto Convert(Parsed.MethodDescriptorProto parsed, string scope)
    {
        var method = new MethodDescriptorProto
        {
            Name = parsed.Name,
            InputType = parsed.InputType,
            OutputType = parsed.OutputType,
            Options = Encode<MethodOptions>(Lookup(parsed.Options?.UninterpretedOptions), scope),
        };
        if (parsed.ClientStreaming) method.ClientStreaming = true;
        if (parsed.ServerStreaming) method.ServerStreaming = true;
        return method;
    }

    private IEnumerable<OptionSyntax> Lookup(List<Parsed.UninterpretedOption>? placeholders) =>
        (placeholders ?? []).SelectMany(placeholder => placeholder is { Names: [{ IsExtension: true, name_part: "placeholder" }] }
            && int.TryParse(placeholder.AggregateValue, CultureInfo.InvariantCulture, out var index)
            && (uint)index < _source.Options.Count
                ? _source.Options[index]
                : throw new InvalidSchemaException("An option follows a statement that doesn't end with ';'."));

    /// <summary>Encodes the standard options now, because linking depends on some of them.</summary>
    private T? Encode<T>(IEnumerable<OptionSyntax> options, string scope) where T : class, IMessage, new()
    {
        T? target = null;
        foreach (var option in options)
        {
            target ??= new T();
            if (option.IsExtension) _customOptions.Add(new CustomOption(option, target, scope));
            else OptionEncoder.Apply(option, target, findExtension: _ => null);
        }
        return target;
    }

    /// <summary>Supplies one token per line and stops at the first error, because the parser throws an exception for each one.</summary>
    private sealed class TokenReader(List<ProtoToken> tokens, Parsed.FileDescriptorSet set) : TextReader
    {
        private int _next;

        /// <summary>The source line of the most recent token.</summary>
        public int Line => _next == 0 ? 1 : tokens[_next - 1].Line;

        public override string? ReadLine() => _next < tokens.Count && set.GetErrors().Length == 0 ? tokens[_next++].Text : null;
    }
}
