using Microsoft.CodeAnalysis;

namespace ActorBroker.Generators;

/// <summary>The code for one value. It uses the variables <c>wire</c> and <c>version</c>.</summary>
/// <param name="read">An expression that reads the value.</param>
/// <param name="write">Gets an expression of the value, and returns statements that write it.</param>
internal sealed class Code(string read, Func<string, string> write)
{
    public string Read => read;

    public string Write(string value) => write(value);
}

/// <summary>Chooses the encoding of each value by its type.</summary>
internal sealed class Values(Structures structures, INamedTypeSymbol? reader)
{
    private string Flexible => structures.Flexible;

    public Code Of(Field field)
    {
        if (field.Name == "ThrottleTimeMs") return new("wire.Int32()", value => $"wire.ThrottleTime({value});");
        var code = Of(field.Type, field);
        var required = Of(field.Type.WithNullableAnnotation(NullableAnnotation.NotAnnotated), field);
        if (field.Attribute("InStructure") is not null)
        {
            code = new($"wire.SkipTagsAfter({required.Read})", value => required.Write(value) + " wire.NoTags();");
            if (field.Type.NullableAnnotation == NullableAnnotation.Annotated) code = Optional(field.Type, code, field);
        }

        if (field.Condition("NullableVersions") is { } allowsNull)
        {
            var instead = field.Type is IArrayTypeSymbol ? $"throw new ArgumentException(\"This version needs {field.Name}.\")" : "\"\"";
            code = Either(allowsNull, code, new(required.Read, value => required.Write($"{value} ?? {instead}")));
        }

        if (field.Condition("SingleItem") is not { } isSingle) return code;
        var itemType = ((IArrayTypeSymbol)field.Type).ElementType;
        var item = structures.Of((INamedTypeSymbol)itemType, endsWithTags: false);
        return Either(isSingle, new($"new {itemType.FullName()}[] {{ {item.Read} }}", value => item.Write($"{value}.Single()")), code);
    }

    /// <summary>Calls the methods that a type has by hand, or null if the type has none.</summary>
    public Code? Own(ITypeSymbol type)
    {
        var generated = type.Attribute("KafkaStructure") is not null ? ", version"
            : type.Attribute("BrokerStructure") is not null ? "" : null;
        var arguments = generated ?? (type.Method("Read") is { IsStatic: true } read && read.ReturnType.Is(type) ? Arguments(read) : null);
        return arguments is null ? null : new($"{type.FullName()}.Read(ref wire{arguments})", value => $"{value}.Write(wire{arguments});");
    }

    private Code Of(ITypeSymbol type, Field field)
    {
        var isNullable = type.NullableAnnotation == NullableAnnotation.Annotated;
        var nullable = isNullable ? "Nullable" : "";
        var typeArguments = (type as INamedTypeSymbol)?.TypeArguments ?? [];
        var hasBytes = (type is IArrayTypeSymbol bytes ? bytes.ElementType : typeArguments.FirstOrDefault())?.Name == "Byte";
        return Custom(type, field) ?? type switch
        {
            { SpecialType: SpecialType.System_String } =>
                new($"wire.{nullable}String({Flexible})", value => $"wire.{nullable}String({value}, {Flexible});"),
            IArrayTypeSymbol when hasBytes && !isNullable => Bytes($"wire.Bytes({Flexible})", ""),
            { Name: "ImmutableArray" } when hasBytes => Bytes($"Marshal.AsImmutableArray(wire.Bytes({Flexible}))", ".AsSpan()"),
            { Name: "ReadOnlyMemory" } when hasBytes =>
                Bytes(structures.IsKafka ? $"(wire.Memory({Flexible}) ?? default)" : $"wire.Bytes({Flexible})", ".Span"),
            IArrayTypeSymbol array => List(array.ElementType, field, nullable),
            { Name: "ImmutableArray" } => Converted(
                List(typeArguments[0], field, structures.IsKafka ? "" : "Nullable"),
                "Marshal.AsImmutableArray({0})",
                "Marshal.AsArray({0})"),
            { Name: "ImmutableSortedDictionary" } => Converted(
                List(type.AllInterfaces.First(each => each is { Name: "IEnumerable", Arity: 1 }).TypeArguments[0], field, ""),
                "System.Collections.Immutable.ImmutableSortedDictionary.CreateRange({0})",
                "{0}.ToArray()"),
            { Name: "Nullable" } => Optional(typeArguments[0], Of(typeArguments[0], field), field),
            _ when isNullable => Optional(type, Of(type.WithNullableAnnotation(NullableAnnotation.NotAnnotated), field), field),
            _ => Primitive(type) ?? Own(type) ?? Composite(type, field),
        };
    }

    private Code Composite(ITypeSymbol type, Field field) => type switch
    {
        INamedTypeSymbol { EnumUnderlyingType: { } number } when Primitive(number) is { } code =>
            Converted(code, $"({type.FullName()}){{0}}", $"({number.FullName()}){{0}}"),
        _ when type.Attribute("MessageFamily") is not null =>
            new($"{type.FullName()}.Codec.ReadWithName(ref wire)", value => $"{type.FullName()}.Codec.WriteWithName(wire, {value});"),
        INamedTypeSymbol { IsAbstract: false, TypeKind: TypeKind.Class or TypeKind.Struct } named
            when named.Name == "KeyValuePair" || named.FullName().StartsWith("global::ActorBroker", StringComparison.Ordinal) =>
            structures.Of(named, endsWithTags: structures.IsKafka),
        _ => throw new SchemaException(field.Symbol, $"{type} has no encoding. Use T[] for a list, TopicId for a UUID, or [Codec]"),
    };

    /// <summary>The reader and the writer have a method with the name of each primitive type.</summary>
    private Code? Primitive(ITypeSymbol type)
    {
        var name = type.Name switch { "SByte" => "Int8", "Byte" => "UInt8", "Double" => "Float64", var other => other };
        return reader?.Method(name) is { Parameters.Length: 0 } ? new($"wire.{name}()", value => $"wire.{name}({value});") : null;
    }

    /// <summary>Calls the field's <c>[Codec]</c> if that class reads this type. The class may also read only the items.</summary>
    private Code? Custom(ITypeSymbol type, Field field)
    {
        var codec = field.Attribute("Codec").Argument() as INamedTypeSymbol;
        if (codec?.GetMembers().OfType<IMethodSymbol>().FirstOrDefault(method => method.ReturnType.Is(type)) is not { } read) return null;
        var owner = codec.FullName();
        var arguments = Arguments(read);
        return new($"{owner}.{read.Name}(ref wire{arguments})", value => $"{owner}.Write(wire, {value}{arguments});");
    }

    private string Arguments(IMethodSymbol read) =>
        string.Concat(read.Parameters.Skip(1).Select(each => ", " + (each.Name == "flexible" ? Flexible : "version")));

    private Code Bytes(string read, string span) => new(read, value => $"wire.Bytes({value}{span}, {Flexible});");

    private Code List(ITypeSymbol itemType, Field field, string nullable)
    {
        var item = Of(itemType, field);
        var method = $"wire.{nullable}Array<{itemType.FullName()}>";
        return new(
            $"{method}({Flexible}, version, static (ref wire, version) => {item.Read})",
            value => $"{method}({value}, {Flexible}, version, static (wire, item, version) => {{ {item.Write("item")} }});");
    }

    /// <summary>A byte says whether the value follows. A tagged field needs no such byte, because null is not written.</summary>
    private Code Optional(ITypeSymbol type, Code code, Field field)
    {
        var access = type.IsValueType ? ".Value" : "";
        if (field.Tag is not null) return new(code.Read, value => code.Write(value + access));
        var (isPresent, absent) = structures.IsKafka ? ("wire.Int8() >= 0", -1) : ("wire.Boolean()", 0);
        return new(
            $"({isPresent} ? {code.Read} : default({type.FullName()}?))",
            value => $"if ({value} is null) wire.Int8({absent}); else {{ wire.Int8(1); {code.Write(value + access)} }}");
    }

    private static Code Converted(Code code, string afterRead, string beforeWrite) =>
        new(afterRead.Replace("{0}", code.Read), value => code.Write(beforeWrite.Replace("{0}", value)));

    private static Code Either(string condition, Code then, Code otherwise) => new(
        $"({condition} ? {then.Read} : {otherwise.Read})",
        value => $"if ({condition}) {{ {then.Write(value)} }} else {{ {otherwise.Write(value)} }}");
}
