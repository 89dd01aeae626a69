using Google.Protobuf.Reflection;
using Label = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Label;
using ProtoType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace ActorBroker.Schemas.Protobuf;

/// <summary>Checks an untrusted descriptor, resolves its type names in place, and builds its <see cref="ProtoFile"/>.</summary>
/// <remarks>It recurses only into nested declarations, never along references, so chains and cycles of types need no stack.</remarks>
internal sealed class Linker
{
    public const string EditionsNotSupported = "Protobuf editions are not supported. Use 'syntax = \"proto3\"' or \"proto2\".";

    /// <summary>The limit that protoc has for nested message declarations.</summary>
    private const int MaxNesting = 32;

    private readonly ProtoFile _file;
    private readonly ParseBudget _budget;

    /// <summary>The file itself, its imports, and what they import publicly.</summary>
    private readonly HashSet<ProtoFile> _visible;

    /// <summary>The characters left for full names. Each repeats its scope and stays in memory, so the text must pay for them.</summary>
    private long _remainingNameLength;

    private Linker(ProtoFile file, ParseBudget budget, int textLength)
    {
        _remainingNameLength = 16_384 + (16L * textLength);
        _file = file;
        _budget = budget;
        _visible = [file];
    }

    public static void Link(
        ProtoFile file, List<CustomOption> options, Func<string, ProtoFile?> findImport, ParseBudget budget, int textLength)
    {
        var linker = new Linker(file, budget, textLength);
        linker.Import(findImport);
        linker.DeclareTypes();
        linker.LinkTypes();
        foreach (var (syntax, target, scope) in options) OptionEncoder.Apply(syntax, target, name => linker.FindExtension(name, scope));
    }

    /// <summary>Returns the full name of a declaration, after checking that its name is valid.</summary>
    public static string Qualify(string scope, string name)
    {
        if (!ProtoLiterals.IsIdentifier(name)) throw new InvalidSchemaException($"{Excerpt.Of(name)} is not a valid name.");
        var fullName = scope == "" ? name : $"{scope}.{name}";
        if (fullName.Length <= ProtoLexer.MaxNameLength) return fullName;
        throw new InvalidSchemaException($"The full name {Excerpt.Of(fullName)} is longer than {ProtoLexer.MaxNameLength} characters.");
    }

    private void Import(Func<string, ProtoFile?> findImport)
    {
        var descriptor = _file.Descriptor;
        var publicIndexes = new SortedSet<int>(descriptor.PublicDependency);
        foreach (var (index, path) in descriptor.Dependency.Index())
        {
            var import = findImport(path)
                ?? throw new InvalidSchemaException($"Import {Excerpt.Of(path)} was not found. Add a reference with that name.");
            _budget.Spend(4 * import.Reexports.Count);
            ProtoFile[] files = [import, .. import.Reexports];
            _visible.UnionWith(files);
            if (publicIndexes.Contains(index)) _file.Reexports.UnionWith(files);
        }
    }

    private void DeclareTypes()
    {
        var descriptor = _file.Descriptor;
        if (descriptor.Syntax == "editions") throw new InvalidSchemaException(EditionsNotSupported);
        if (descriptor.Syntax is not ("" or "proto2" or "proto3"))
            throw new InvalidSchemaException($"Unknown syntax {Excerpt.Of(descriptor.Syntax)}. Expected 'proto2' or 'proto3'.");
        if (!_file.IsProto3) descriptor.ClearSyntax();
        var package = descriptor.Package == "" ? "" : descriptor.Package.Split('.').Aggregate("", Qualify);
        foreach (var (index, message) in descriptor.MessageType.Index()) _file.Messages.Add(DeclareMessage(message, package, [index]));
        foreach (var type in descriptor.EnumType) DeclareEnum(type, package);
    }

    private ProtoMessage DeclareMessage(DescriptorProto descriptor, string scope, int[] indexes)
    {
        var fullName = Qualify(scope, descriptor.Name);
        Require(indexes.Length <= MaxNesting, fullName, $"is nested more than {MaxNesting} levels deep");
        var kind = fullName switch
        {
            _ when descriptor.Options is { MapEntry: true } => MessageKind.MapEntry,
            "google.protobuf.Timestamp" when _file.IsBuiltIn => MessageKind.Timestamp,
            _ when _file.IsBuiltIn && _file.Descriptor.Name == "google/protobuf/wrappers.proto" => MessageKind.Wrapper,
            _ => MessageKind.Plain,
        };
        var message = new ProtoMessage(descriptor, fullName, kind, indexes);
        Declare(fullName, message);
        _file.AllMessages.Add(message);
        foreach (var range in descriptor.ReservedRange) range.End = CheckRange(range.Start, range.End, fullName);
        foreach (var range in descriptor.ExtensionRange) range.End = CheckRange(range.Start, range.End, fullName);
        foreach (var (index, nested) in descriptor.NestedType.Index())
            message.Nested.Add(DeclareMessage(nested, fullName, [.. indexes, index]));
        foreach (var type in descriptor.EnumType) DeclareEnum(type, fullName);
        return message;
    }

    /// <returns>The exclusive end, limited to the highest field number. Generators differ in what they write for "max".</returns>
    private static int CheckRange(int start, int end, string fullName)
    {
        Require(start is >= 1 and <= ProtoField.MaxNumber && start < end, fullName, "has an invalid range of field numbers");
        return Math.Min(end, ProtoField.MaxNumber + 1);
    }

    private void DeclareEnum(EnumDescriptorProto descriptor, string scope)
    {
        var type = new ProtoEnum(Qualify(scope, descriptor.Name), isClosed: !_file.IsProto3);
        Declare(type.FullName, type);
        Require(descriptor.Value.Count > 0, type.FullName, "must have at least one value");
        type.Default = descriptor.Value[0].Number;
        Require(type.IsClosed || type.Default == 0, type.FullName, "must have 0 as its first value in proto3");
        foreach (var value in descriptor.Value)
        {
            // Enum values are siblings of their enum, as in C++.
            Declare(Qualify(scope, value.Name), value);
            type.Numbers.Add(value.Name, value.Number);
            var isAlias = !type.Names.TryAdd(value.Number, value.Name);
            if (isAlias) Require(descriptor.Options is { AllowAlias: true }, type.FullName, "reuses a number without 'allow_alias'");
        }
    }

    private void LinkTypes()
    {
        var package = _file.Descriptor.Package;
        foreach (var message in _file.AllMessages)
        {
            foreach (var oneof in message.Descriptor.OneofDecl) Qualify(message.FullName, oneof.Name);
            message.SetFields(message.Descriptor.Field.Select(field => LinkField(field, message.FullName, message.Descriptor)));
            if (message.Kind == MessageKind.MapEntry) CheckMapEntry(message);
            foreach (var extension in message.Descriptor.Extension) LinkExtension(extension, message.FullName);
        }
        foreach (var extension in _file.Descriptor.Extension) LinkExtension(extension, package);
        foreach (var service in _file.Descriptor.Service) LinkService(service, package);
        foreach (var extension in _visible.SelectMany(file => file.Extensions))
        {
            _budget.Spend(16 + extension.Descriptor.Extendee.Length);
            _file.VisibleExtensions.TryAdd((extension.Descriptor.Extendee[1..], extension.Number), extension);
        }
    }

    /// <param name="owner">Null for an extension.</param>
    private ProtoField LinkField(FieldDescriptorProto descriptor, string scope, DescriptorProto? owner)
    {
        var fullName = Qualify(scope, descriptor.Name);
        Retain(fullName);
        Require(descriptor.Number is >= 1 and <= ProtoField.MaxNumber, fullName, "must have a number from 1 to 536870911");
        Require(Enum.IsDefined(descriptor.Label) && Enum.IsDefined(descriptor.Type), fullName, "has an invalid label or type");
        Require(!_file.IsProto3 || descriptor.Label != Label.Required, fullName, "can't be required in proto3");
        var isInOneof = descriptor.HasOneofIndex && !descriptor.Proto3Optional;
        if (isInOneof)
        {
            var exists = owner is not null && (uint)descriptor.OneofIndex < owner.OneofDecl.Count;
            Require(exists && descriptor.Label == Label.Optional, fullName, "is not a valid member of a oneof");
        }
        if (owner is not null) descriptor.ClearExtendee();
        if (!descriptor.HasJsonName) descriptor.JsonName = ProtoLiterals.CamelCase(descriptor.Name);

        var type = ResolveType(descriptor, scope, fullName);
        var field = new ProtoField(descriptor, fullName, _file.IsProto3)
        {
            Message = type as ProtoMessage,
            Enum = type as ProtoEnum,
            Oneof = isInOneof ? owner!.OneofDecl[descriptor.OneofIndex].Name : null,
        };
        Require(descriptor.Options is not { Packed: true } || field.IsPacked, fullName, "can't be packed");
        if (descriptor.HasDefaultValue) descriptor.DefaultValue = NormalizeDefault(field);
        return field;
    }

    private object? ResolveType(FieldDescriptorProto descriptor, string scope, string fullName)
    {
        if (descriptor.HasType && descriptor.Type is not (ProtoType.Message or ProtoType.Group or ProtoType.Enum)) return null;
        var type = Resolve(descriptor.TypeName, scope, symbol => symbol is ProtoMessage or ProtoEnum)
            ?? throw UnknownType(descriptor.TypeName, fullName);
        descriptor.TypeName = "." + (type is ProtoEnum @enum ? @enum.FullName : ((ProtoMessage)type).FullName);
        if (type is ProtoEnum) descriptor.Type = ProtoType.Enum;
        else if (descriptor.Type != ProtoType.Group) descriptor.Type = ProtoType.Message;
        return type;
    }

    private string NormalizeDefault(ProtoField field)
    {
        Require(!_file.IsProto3 && !field.IsRepeated && field.Message is null, field.FullName, "can't have a default value");
        var text = field.Descriptor.DefaultValue;
        var normalized = field.Type switch
        {
            ProtoType.String => text,
            ProtoType.Bytes => ProtoLiterals.Unescape(text) is { } bytes ? ProtoLiterals.Escape(bytes, isText: false) : null,
            ProtoType.Enum => field.Enum!.Numbers.ContainsKey(text) ? text : null,
            _ => Scalars.Parse(field, text) is { } bits ? Scalars.Format(field, bits) : null,
        };
        return normalized ?? throw new InvalidSchemaException($"{Excerpt.Of(text)} is not a valid default value for '{field.FullName}'.");
    }

    private static void CheckMapEntry(ProtoMessage entry)
    {
        var isValid = entry.Fields is [{ Number: 1, Name: "key", Message: null, Enum: null }, { Number: 2, Name: "value" }]
            && entry.Fields[0].Type is not (ProtoType.Float or ProtoType.Double or ProtoType.Bytes)
            && entry.Fields[1] is { Type: not ProtoType.Group, Message: null or { Kind: not MessageKind.MapEntry } }
            && entry.Fields.All(field => field is { Descriptor.Label: Label.Optional, Oneof: null })
            && entry.Descriptor is { NestedType.Count: 0, EnumType.Count: 0, Extension.Count: 0, ExtensionRange.Count: 0 };
        Require(isValid, entry.FullName, "is not a valid map entry. It needs an integer, bool or string 'key = 1' and a 'value = 2'");
    }

    private void LinkExtension(FieldDescriptorProto descriptor, string scope)
    {
        var field = LinkField(descriptor, scope, owner: null);
        var extendee = ResolveMessage(descriptor.Extendee, scope, field.FullName);
        descriptor.Extendee = "." + extendee.FullName;
        _budget.Spend(extendee.Descriptor.ExtensionRange.Count);
        var isInRange = extendee.Descriptor.ExtensionRange.Any(range => range.Start <= field.Number && field.Number < range.End);
        Require(isInRange, field.FullName, $"has a number outside the extension ranges of '{extendee.FullName}'");
        Declare(field.FullName, field);
        _file.Extensions.Add(field);
    }

    private void LinkService(ServiceDescriptorProto service, string scope)
    {
        var serviceName = Qualify(scope, service.Name);
        Declare(serviceName, service);
        foreach (var method in service.Method)
        {
            var fullName = Qualify(serviceName, method.Name);
            Declare(fullName, method);
            method.InputType = "." + ResolveMessage(method.InputType, scope, fullName).FullName;
            method.OutputType = "." + ResolveMessage(method.OutputType, scope, fullName).FullName;
        }
    }

    /// <summary>Confluent's registry accepts the options of confluent/meta.proto without an import.</summary>
    private ProtoField? FindExtension(string name, string scope) =>
        (Resolve(name, scope, symbol => symbol is ProtoField) ?? BuiltInFiles.ConfluentMeta.Symbols.GetValueOrDefault(name.TrimStart('.')))
            as ProtoField;

    private ProtoMessage ResolveMessage(string name, string scope, string user) =>
        Resolve(name, scope, symbol => symbol is ProtoMessage) as ProtoMessage ?? throw UnknownType(name, user);

    /// <summary>Searches from the innermost scope outward.</summary>
    private object? Resolve(string name, string scope, Func<object?, bool> matches)
    {
        if (name.StartsWith('.')) return Resolve(name[1..].TrimStart('.'), "", matches);
        while (true)
        {
            var symbol = Find(scope == "" ? name : $"{scope}.{name}");
            if (matches(symbol)) return symbol;
            if (scope == "") return null;
            scope = scope[..Math.Max(scope.LastIndexOf('.'), 0)];
        }
    }

    private object? Find(string fullName)
    {
        _budget.Spend((1L + fullName.Length / 16) * (_visible.Count + 2));
        foreach (var file in _visible)
        {
            if (file.Symbols.TryGetValue(fullName, out var symbol)) return symbol;
        }
        return null;
    }

    private void Declare(string fullName, object symbol)
    {
        Retain(fullName);
        Require(Find(fullName) is null, fullName, "is declared more than once");
        _file.Symbols.Add(fullName, symbol);
    }

    private void Retain(string fullName)
    {
        _budget.Spend(fullName.Length / 4);
        _remainingNameLength -= fullName.Length;
        if (_remainingNameLength < 0)
            throw new InvalidSchemaException("The schema's full names are too long in total. Shorten the package or the message names.");
    }

    private static InvalidSchemaException UnknownType(string name, string user) =>
        new($"'{user}' refers to the unknown type {Excerpt.Of(name)}. Declare it, or import the file that declares it.");

    private static void Require(bool condition, string fullName, string problem)
    {
        if (!condition) throw new InvalidSchemaException($"'{fullName}' {problem}.");
    }
}
