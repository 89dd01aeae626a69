using Microsoft.CodeAnalysis;
using static ActorBroker.Generators.Symbols;

namespace ActorBroker.Generators;

/// <summary>Writes the codecs for the format that only our brokers use, in their messages and in the controller's journal.</summary>
internal static class MessageFamilies
{
    private const string Version = "const short version = 0;";

    /// <summary>The file for a <c>[BrokerStructure]</c>.</summary>
    public static string Structure(Declaration root)
    {
        var structures = Structures.OfBrokers(root);
        var code = structures.Of(root.Type, endsWithTags: false);
        return structures.File(root.Type.Part(
            null,
            Block($"public static {root.Type.FullName()} Read(ref WireReader wire)", Version, $"return {code.Read};")
            + Block("public void Write(WireWriter wire)", Version, code.Write("this"))));
    }

    /// <summary>The file for a <c>[MessageFamily]</c>.</summary>
    public static string Codec(Declaration root)
    {
        var family = root.Attribute.Argument() as INamedTypeSymbol ?? root.Type;
        var structures = Structures.OfBrokers(root);
        var messages = Members(family, root.Compilation)
            .Select(type => (Type: type, Name: NameOf(type), Code: structures.OfMessage(type))).ToList();
        if (messages.GroupBy(message => message.Name).FirstOrDefault(same => same.Count() > 1) is { } clash)
            throw new SchemaException(clash.Last().Type, $"another message of {family.Name} has the name {clash.Key}");

        var names = messages.Select(message => $"{message.Type.FullName()} => \"{message.Name}\",");
        var reads = messages.Select(message => $"\"{message.Name}\" => {message.Code.Read},");
        var writes = messages.Select(message => $"case {message.Type.FullName()} value: {message.Code.Write("value")} break;");
        var type = family.FullName();
        return structures.File(
            root.Type.Part(null, $"public static MessageCodec<{type}> Codec {{ get; }} = new global::FamilyCodec();"),
            Block(
                $"file sealed class FamilyCodec : MessageCodec<{type}>",
                Block($"public override string NameOf({type} message) => message switch", [.. names, "_ => throw NotSent(message),"]) + ";",
                Block($"protected override {type} ReadFields(string name, ref WireReader wire, short version) => name switch",
                    [.. reads, "_ => throw Unknown(name),"]) + ";",
                Block(
                    $"protected override void WriteFields(WireWriter wire, {type} message, short version)",
                    Block("switch (message)", [.. writes, "default: throw NotSent(message);"]))));
    }

    private static string NameOf(INamedTypeSymbol message) => message.Attribute("Message").Argument() as string
        ?? throw new SchemaException(message, "a member of a message family needs [Message(\"its-name\")], or else [NotSent]");

    /// <summary>The types that derive from the family's type, in this project and in the one that declares that type.</summary>
    private static IEnumerable<INamedTypeSymbol> Members(INamedTypeSymbol family, Compilation compilation) =>
        new[] { compilation.Assembly, family.ContainingAssembly }.Distinct<IAssemblySymbol>(SymbolEqualityComparer.Default)
            .SelectMany(assembly => TypesIn(assembly.GlobalNamespace))
            .Where(type => !type.IsAbstract && type.Attribute("NotSent") is null && DerivesFrom(type, family));

    private static bool DerivesFrom(INamedTypeSymbol? type, INamedTypeSymbol family) =>
        type is not null && (type.Is(family) || type.AllInterfaces.Any(family.Is) || DerivesFrom(type.BaseType, family));

    private static IEnumerable<INamedTypeSymbol> TypesIn(INamespaceOrTypeSymbol scope) => scope switch
    {
        INamedTypeSymbol type => [type, .. type.GetTypeMembers().SelectMany(TypesIn)],
        _ => scope.GetMembers().OfType<INamespaceOrTypeSymbol>().SelectMany(TypesIn),
    };
}
