using Microsoft.CodeAnalysis;
using static ActorBroker.Generators.Symbols;

namespace ActorBroker.Generators;

/// <summary>Writes the methods that read and write structures. Each generated file has the methods for all structures in its messages,
/// so a structure needs no attribute, and several APIs may share it.</summary>
internal sealed class Structures
{
    private readonly Compilation _compilation;
    private readonly Values _values;
    private readonly short _newest;
    private readonly Dictionary<(string Type, bool EndsWithTags), Code> _known = [];
    private readonly List<string> _methods = [];

    private Structures(Compilation compilation, bool isKafka, string flexible, short newest)
    {
        _compilation = compilation;
        IsKafka = isKafka;
        Flexible = flexible;
        _newest = newest;
        _values = new(this, compilation.GetTypeByMetadataName("ActorBroker.Protocol.Kafka.WireReader"));
    }

    /// <summary>In Kafka's format each flexible structure ends with tagged fields. In that of our brokers only messages do.</summary>
    public bool IsKafka { get; }

    /// <summary>The expression that is true in the versions with compact lengths.</summary>
    public string Flexible { get; }

    public static Structures OfKafka(Declaration root, short newest = short.MaxValue) =>
        new(root.Compilation, isKafka: true, root.Type.Condition(root.Attribute.Argument("Flexible")) ?? "false", newest);

    public static Structures OfBrokers(Declaration root) => new(root.Compilation, isKafka: false, "true", short.MaxValue);

    /// <summary>The generated file: these parts of types, and the methods that they call.</summary>
    public string File(params string[] parts) => string.Join("\n", [FileHeader, .. parts, Block("file static class Fields", _methods)]);

    /// <summary>The code for a message of a family. The message may read and write its fields by hand.</summary>
    public Code OfMessage(INamedTypeSymbol type) => _values.Own(type) is { } own
        ? Add(type, [$"var value = {own.Read};", "wire.SkipTags();", "return value;"], [own.Write("value"), "wire.NoTags();"])
        : Of(type, endsWithTags: true);

    /// <param name="endsWithTags">The structure ends with a list of tagged fields, even if it declares none.</param>
    public Code Of(INamedTypeSymbol type, bool endsWithTags)
    {
        var key = (type.WithNullableAnnotation(NullableAnnotation.NotAnnotated).ToDisplayString(), endsWithTags);
        if (_known.TryGetValue(key, out var known)) return known;

        var all = Field.Of(type, _compilation);
        var sent = all.Where(field => field.Attribute("NotSent") is null).ToList();
        sent.ForEach(RefuseIfNeverSent);
        List<string> read = [], write = [];
        if (type.Method("BeforeWrite") is not null) write.Add("value = value.BeforeWrite(version);");
        foreach (var field in all.Except(sent)) read.Add(field.Declaration(field.Default()));
        foreach (var field in sent.Where(field => field.Tag is null)) AddField(field, sent, read, write);

        var tagged = sent.Where(field => field.Tag is not null).ToList();
        if (tagged.Count > 0 && sent.Find(field => field.Attribute("Inline") is not null) is { } inlined)
            throw new SchemaException(inlined.Symbol, "[Inline] brings its own tagged fields, so it can't be combined with [Tag]");
        if (tagged.Count > 0) AddTags(tagged, read, write);
        else if (endsWithTags && sent.LastOrDefault()?.Attribute("Inline") is null)
        {
            read.Add(If(Flexible, "wire.SkipTags();"));
            write.Add(If(Flexible, "wire.NoTags();"));
        }

        var arguments = all.Where(field => field.Parameter is not null).OrderBy(field => field.Parameter!.Ordinal)
            .Select(field => field.Local);
        var properties = all.Where(field => field.Parameter is null).Select(field => $"{field.Name} = {field.Local}");
        var check = type.Method("AfterRead") is null ? "" : ".AfterRead(version)";
        read.Add($"return new {type.FullName()}({string.Join(", ", arguments)}) {{ {string.Join(", ", properties)} }}{check};");
        return _known[key] = Add(type, read, write);
    }

    private void RefuseIfNeverSent(Field field)
    {
        if (field.Tag is not null && Flexible == "false") throw new SchemaException(field.Symbol, "[Tag] needs flexible versions");
        if (field.Attribute("Versions").Argument() is string versions && field.Symbol.Versions(versions).Min > _newest)
            throw new SchemaException(field.Symbol, $"the API ends with version {_newest}, so the field is never sent");
    }

    private void AddField(Field field, List<Field> fields, List<string> read, List<string> write)
    {
        if (field.Attribute("Bit").Argument() is int bit)
        {
            var bits = fields.Where(each => each.Attribute("Bit") is not null)
                .Select(each => $"(value.{each.Name} ? 1 << {each.Attribute("Bit").Argument()} : 0)");
            if (bit == 0) read.Add("var bits = wire.UInt8();");
            if (bit == 0) write.Add($"wire.UInt8((byte)({string.Join(" | ", bits)}));");
            read.Add($"var {field.Local} = (bits & (1 << {bit})) != 0;");
            return;
        }

        var code = _values.Of(field);
        var condition = field.Condition("Versions");
        read.Add(field.Declaration(condition is null ? code.Read : $"{condition} ? {code.Read} : {field.Default()}"));
        write.Add(If(condition, code.Write($"value.{field.Name}")));
    }

    private void AddTags(List<Field> fields, List<string> read, List<string> write)
    {
        List<string> cases = [], tags = [], counts = [];
        read.AddRange(fields.Select(field => field.Declaration(field.Default())));
        foreach (var tag in fields.GroupBy(field => field.Tag).OrderBy(tag => tag.Key))
        {
            var inVersion = tag.First().Condition("Versions") ?? "true";
            var has = $"has{tag.Key}";
            var reads = tag.Select(field => $"{field.Local} = {_values.Of(field).Read};");
            var writes = tag.Select(field => _values.Of(field).Write($"value.{field.Name}"));
            cases.Add(Block($"if (tags.Number == {tag.Key} && {inVersion})", reads));
            write.Add($"var {has} = {inVersion} && ({string.Join(" || ", tag.Select(IsWritten))});");
            counts.Add($"({has} ? 1 : 0)");
            tags.Add(Block($"if ({has})", [$"var tag = wire.BeginTag({tag.Key});", .. writes, "wire.EndTag(tag);"]));
        }

        read.Add(If(Flexible, Block("for (var tags = wire.Tags(); wire.Next(ref tags);)", cases)));
        write.Add(Block($"if ({Flexible})", [$"wire.TagCount({string.Join(" + ", counts)});", .. tags]));
    }

    private static string IsWritten(Field field) => field switch
    {
        _ when field.Attribute("Tag").Argument("Always") is true => "true",
        { Type.NullableAnnotation: NullableAnnotation.Annotated } => $"value.{field.Name} is not null",
        { Type: IArrayTypeSymbol } => $"value.{field.Name}.Length > 0",
        { Type.Name: "ImmutableArray" } when field.Default() == "default" => $"!value.{field.Name}.IsDefault",
        { Type.Name: "ImmutableArray" } => $"!value.{field.Name}.IsDefaultOrEmpty",
        _ => $"value.{field.Name} != {field.Default()}",
    };

    private static string If(string? condition, string statements) =>
        condition is null or "true" ? statements : $"if ({condition}) {{ {statements} }}";

    private Code Add(INamedTypeSymbol type, List<string> read, List<string> write)
    {
        var name = type.Name + (_methods.Count / 2);
        _methods.Add(Block($"public static {type.FullName()} Read{name}(ref WireReader wire, short version)", read));
        _methods.Add(Block($"public static void Write{name}(WireWriter wire, {type.FullName()} value, short version)", write));
        return new($"global::Fields.Read{name}(ref wire, version)", value => $"global::Fields.Write{name}(wire, {value}, version);");
    }
}
