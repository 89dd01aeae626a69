using Microsoft.CodeAnalysis;

namespace ActorBroker.Generators;

/// <summary>Writes <c>Read</c> and <c>Write</c> for each type with an attribute of <c>Protocol/Kafka/Schema.cs</c>. That file describes
/// the declarations. Build with <c>-p:EmitCompilerGeneratedFiles=true</c> to find the results in <c>obj/</c>.</summary>
[Generator]
public sealed class CodecGenerator : IIncrementalGenerator
{
    private const string Schema = "ActorBroker.Protocol.Kafka.";

    private static readonly DiagnosticDescriptor NoCodec =
        new("AB0001", "A declaration has no codec", "{0}: {1}", "Codecs", DiagnosticSeverity.Error, isEnabledByDefault: true);

    public void Initialize(IncrementalGeneratorInitializationContext context)
    {
        Generate(context, Schema + "KafkaRequestAttribute`1", KafkaApis.Codecs);
        Generate(context, Schema + "KafkaStructureAttribute", KafkaApis.Structure);
        Generate(context, Schema + "BrokerStructureAttribute", MessageFamilies.Structure);
        Generate(context, Schema + "MessageFamilyAttribute", MessageFamilies.Codec);
        Generate(context, "ActorBroker.Amqp.Wire.MethodFamilyAttribute", AmqpMethods.Codecs);

        var apis = context.SyntaxProvider.ForAttributeWithMetadataName(
            Schema + "KafkaRequestAttribute`1", static (_, _) => true, static (found, _) => KafkaApis.Describe(new(found)));
        context.RegisterSourceOutput(apis.Collect(), static (output, all) =>
        {
            if (!all.IsEmpty) output.AddSource("ApiVersionTable", KafkaApis.Table(all));
        });
    }

    private static void Generate(IncrementalGeneratorInitializationContext context, string attribute, Func<Declaration, string> write)
    {
        var files = context.SyntaxProvider.ForAttributeWithMetadataName(attribute, static (_, _) => true, (found, _) =>
        {
            var name = found.TargetSymbol.ToDisplayString();
            try
            {
                return (name, Source: write(new(found)), Error: (Diagnostic?)null);
            }
            catch (SchemaException e)
            {
                var location = e.Symbol.Locations.FirstOrDefault(each => each.IsInSource) ?? found.TargetNode.GetLocation();
                return (name, Source: "", Error: Diagnostic.Create(NoCodec, location, e.Symbol.Name, e.Message));
            }
        });
        context.RegisterSourceOutput(files, static (output, file) =>
        {
            if (file.Error is null) output.AddSource(file.name, file.Source);
            else output.ReportDiagnostic(file.Error);
        });
    }
}

/// <summary>A type, with the attribute that asks for its codec.</summary>
internal sealed class Declaration(GeneratorAttributeSyntaxContext found)
{
    public INamedTypeSymbol Type { get; } = (INamedTypeSymbol)found.TargetSymbol;

    public AttributeData Attribute { get; } = found.Attributes[0];

    public Compilation Compilation { get; } = found.SemanticModel.Compilation;
}

/// <summary>The generator can't encode this declaration. The message becomes an error of the compiler.</summary>
internal sealed class SchemaException(ISymbol symbol, string message) : Exception(message)
{
    public ISymbol Symbol { get; } = symbol;
}
