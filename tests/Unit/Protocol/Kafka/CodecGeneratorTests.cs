using System.Globalization;
using ActorBroker.Generators;
using ActorBroker.Protocol;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace ActorBroker.Tests.Unit.Protocol.Kafka;

/// <summary>A wrong declaration of an API is an error of the compiler, and never a codec that silently leaves something out.</summary>
public class CodecGeneratorTests
{
    [Fact]
    public void A_correct_declaration_has_no_error() =>
        Assert.Empty(ErrorsOf("\"0-2\", Flexible = \"1+\"", "[Versions(\"2+\")] int A, [Tag(0)] string? B"));

    [Theory]
    [InlineData("\"0..1\"", "int A", "NewRequest: \"0..1\" is not a version range")]
    [InlineData("\"1-0\"", "int A", "NewRequest: \"1-0\" is not a version range")]
    [InlineData("\"0+\"", "int A", "NewRequest: an API needs a last version")]
    [InlineData("\"0-1\"", "[Tag(0)] int A", "A: [Tag] needs flexible versions")]
    [InlineData("\"0-1\"", "[Versions(\"2+\")] int A", "A: the API ends with version 1")]
    [InlineData("\"0\"", "[Before(\"B\")] int A", "A: [Before] must name another field")]
    [InlineData("\"0\"", "System.Guid A", "A: System.Guid has no encoding")]
    [InlineData("\"0\", Flexible = \"0+\"", "[Inline] Acl A, [Tag(0)] int B", "A: [Inline] brings its own tagged fields")]
    [Trait("Category", "Slow")]
    public void A_wrong_declaration_is_refused_with_its_name(string versions, string fields, string error) =>
        Assert.StartsWith(error, Assert.Single(ErrorsOf(versions, fields)), StringComparison.Ordinal);

    private static IEnumerable<string> ErrorsOf(string versions, string fields)
    {
        var source = CSharpSyntaxTree.ParseText($"""
            namespace ActorBroker.Protocol.Kafka;
            [KafkaRequest<NewResponse>(2000, {versions})] internal sealed partial record NewRequest({fields});
            internal sealed partial record NewResponse(ErrorCode ErrorCode);
            """);
        var references = new[] { typeof(object).Assembly, System.Reflection.Assembly.Load("System.Runtime"), typeof(ErrorCode).Assembly }
            .Select(assembly => MetadataReference.CreateFromFile(assembly.Location));
        // With the name of this assembly, the declaration may use the internal attributes.
        var compilation = CSharpCompilation.Create(typeof(CodecGeneratorTests).Assembly.GetName().Name, [source], references);
        var result = CSharpGeneratorDriver.Create(new CodecGenerator()).RunGenerators(compilation).GetRunResult();
        Assert.NotEmpty(result.GeneratedTrees);
        return result.Diagnostics.Select(error => error.GetMessage(CultureInfo.InvariantCulture));
    }
}
