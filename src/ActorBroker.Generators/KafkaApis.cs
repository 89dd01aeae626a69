using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using static ActorBroker.Generators.Symbols;

namespace ActorBroker.Generators;

/// <summary>Writes the code for Kafka's APIs: the codecs, the enumeration <c>ApiKey</c>, and the table of the supported versions.</summary>
internal static class KafkaApis
{
    /// <summary>The file for a <c>[KafkaRequest]</c> and its response.</summary>
    public static string Codecs(Declaration api)
    {
        var request = api.Type;
        var response = (INamedTypeSymbol)api.Attribute.AttributeClass!.TypeArguments[0];
        if (!request.Name.EndsWith("Request", StringComparison.Ordinal))
            throw new SchemaException(request, "the name must end with Request");
        var newest = request.Versions((string)api.Attribute.Argument(1)!).Max;
        if (newest == short.MaxValue) throw new SchemaException(request, "an API needs a last version. Write \"0\" or \"0-3\"");
        var structures = Structures.OfKafka(api, newest);
        var key = $"public static global::ActorBroker.Protocol.ApiKey Key => global::ActorBroker.Protocol.ApiKey.{NameOf(request)};\n";
        return structures.File(
            request.Part($"IRequest<{request.FullName()}, {response.FullName()}>", key + Methods(request, structures)),
            response.Attribute("KafkaStructure") is null ? Part(response, structures) : "");
    }

    /// <summary>The file for a <c>[KafkaStructure]</c>.</summary>
    public static string Structure(Declaration root)
    {
        var structures = Structures.OfKafka(root);
        return structures.File(Part(root.Type, structures));
    }

    /// <summary>The API's member of the enumeration, and its row in the table.</summary>
    public static (short Key, string Name, string Row) Describe(Declaration api)
    {
        var key = api.Attribute.Argument() as short? ?? -1;
        var name = NameOf(api.Type);
        try
        {
            var (min, max) = api.Type.Versions(api.Attribute.Argument(1) as string ?? "");
            var flexibleFrom = api.Attribute.Argument("Flexible") is string flexible ? api.Type.Versions(flexible).Min : short.MaxValue;
            return (key, name, $"new(ApiKey.{name}, {min}, {max}, {api.Attribute.Argument("AdvertisedMin") ?? min}, {flexibleFrom}),");
        }
        catch (SchemaException)
        {
            return (key, name, ""); // Codecs reports the same error.
        }
    }

    public static string Table(ImmutableArray<(short Key, string Name, string Row)> apis)
    {
        var ordered = apis.OrderBy(api => api.Key).ToList();
        var keys = Block("internal enum ApiKey : short", ordered.Select(api => $"{api.Name} = {api.Key},"));
        var rows = Block("private static partial ApiVersionRange[] Declared() => new ApiVersionRange[]", ordered.Select(api => api.Row));
        var clashes = ordered.GroupBy(api => api.Key).Where(same => same.Count() > 1)
            .Select(same => $"#error {string.Join(" and ", same.Select(api => api.Name))} have the same key.\n");
        return FileHeader + string.Concat(clashes) + Block("namespace ActorBroker.Protocol", keys)
            + Block("namespace ActorBroker.Protocol.Kafka", Block("partial class ApiVersionTable", rows + ";"));
    }

    private static string NameOf(INamedTypeSymbol request) => System.Text.RegularExpressions.Regex.Replace(request.Name, "Request$", "");

    /// <summary>The codec of a public type, such as an ACL, is internal. So that type can't implement the interface.</summary>
    private static string Part(INamedTypeSymbol type, Structures structures) =>
        type is { DeclaredAccessibility: Accessibility.Public, ContainingType: null }
            ? type.Part(null, Methods(type, structures, "internal"))
            : type.Part($"IWireValue<{type.FullName()}>", Methods(type, structures));

    private static string Methods(INamedTypeSymbol type, Structures structures, string access = "public")
    {
        if (type.Method("Read") is not null) return "";
        var code = structures.Of(type, endsWithTags: true);
        return $"{access} static {type.FullName()} Read(ref WireReader wire, short version) => {code.Read};\n"
            + $"{access} void Write(WireWriter wire, short version) => {code.Write("this")}";
    }
}
