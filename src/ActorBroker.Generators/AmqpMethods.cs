using Microsoft.CodeAnalysis;

namespace ActorBroker.Generators;

/// <summary>Writes the codecs of AMQP's methods, which are the records inside <c>Method</c> in <c>ActorBroker.Amqp</c>.</summary>
internal static class AmqpMethods
{
    public static string Codecs(Declaration family)
    {
        List<string> parts = [], cases = [];
        foreach (var method in family.Type.GetTypeMembers())
        {
            var numbers = method.Attribute("Id") ?? throw new SchemaException(method, "a method needs [Id(CLASS, METHOD)]");
            var id = ((int)numbers.Argument(0)! << 16) | (int)numbers.Argument(1)!;
            cases.Add($"{id} => {method.Name}.ReadFields(ref wire),");
            parts.Add(method.Part(family.Type.Name, Members(method, id, reserved: numbers.Argument("Reserved") is true)));
        }

        var read = Symbols.Block("private static partial Method? Read(int id, ref WireReader wire) => id switch", [.. cases, "_ => null,"]);
        return Symbols.FileHeader + "\n" + family.Type.Part(null, read + ";") + string.Concat(parts);
    }

    private static string Members(INamedTypeSymbol method, int id, bool reserved)
    {
        var fields = method.InstanceConstructors.First(each => each.DeclaredAccessibility == Accessibility.Public).Parameters;
        List<string> reads = reserved ? ["wire.UInt16();"] : [], writes = reserved ? ["wire.UInt16(0);"] : [];
        for (var at = 0; at < fields.Length;)
        {
            // Neighbouring flags share a byte, from its lowest bit on.
            var flags = fields.Skip(at).TakeWhile(field => field.Type.SpecialType == SpecialType.System_Boolean).Take(8).ToList();
            if (flags.Count > 0)
            {
                reads.Add($"var bits{at} = wire.UInt8();");
                reads.AddRange(flags.Select((flag, bit) => $"var {flag.Name} = (bits{at} & {1 << bit}) != 0;"));
                writes.Add($"wire.UInt8((byte)({string.Join(" | ", flags.Select((flag, bit) => $"({flag.Name} ? {1 << bit} : 0)"))}));");
            }
            else
            {
                reads.Add($"var {fields[at].Name} = wire.{PrimitiveOf(fields[at])}();");
                writes.Add($"wire.{PrimitiveOf(fields[at])}({fields[at].Name});");
            }

            at += Math.Max(1, flags.Count);
        }

        reads.Add($"return new({string.Join(", ", fields.Select(field => field.Name))});");
        return $"public const int Number = {id};\npublic override int Id => Number;\n"
            + Symbols.Block($"internal static {method.Name} ReadFields(ref WireReader wire)", reads)
            + Symbols.Block("public override void WriteFields(WireWriter wire)", writes);
    }

    private static string PrimitiveOf(IParameterSymbol field) => field.Type switch
    {
        { SpecialType: SpecialType.System_Byte } => "UInt8",
        { SpecialType: SpecialType.System_UInt16 or SpecialType.System_Int32 or SpecialType.System_Int64 } => field.Type.Name,
        { SpecialType: SpecialType.System_String } => "ShortString",
        IArrayTypeSymbol { ElementType.SpecialType: SpecialType.System_Byte } => "LongString",
        { Name: "FieldTable" } => "Table",
        _ => throw new SchemaException(field, "AMQP has no such type"),
    };
}
