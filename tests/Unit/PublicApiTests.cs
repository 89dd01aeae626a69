using System.Reflection;
using System.Runtime.CompilerServices;
using System.Xml.Linq;
using PublicApiGenerator;

namespace ActorBroker.Tests.Unit;

/// <summary>Programs depend on each public type and member, so a change of them must show in a review.</summary>
public class PublicApiTests
{
    /// <summary>The assembly of each project in <c>src</c>. The executable and the generator are no libraries.</summary>
    public static TheoryData<string> Libraries =>
    [
        .. from folder in Directory.GetDirectories(Repository.PathOf("src"))
           from file in Directory.GetFiles(folder, "*.csproj")
           let project = Path.GetFileNameWithoutExtension(file)
           where project is not ("ActorBroker.Server" or "ActorBroker.Generators")
           select XDocument.Load(file).Descendants("AssemblyName").SingleOrDefault()?.Value ?? project,
    ];

    [Theory]
    [MemberData(nameof(Libraries))]
    public void The_public_API_of_a_package_is_the_approved_one(string assembly)
    {
        var api = Assembly.Load(assembly).GeneratePublicApi(new()
        {
            IncludeAssemblyAttributes = false,
            // This attribute names a generated type, whose number changes with each private member.
            ExcludeAttributes = [typeof(AsyncIteratorStateMachineAttribute).FullName!],
            DenyNamespacePrefixes = [], // By default it omits extensions in the namespaces of .NET.
        });
        Approved.Verify($"tests/Unit/PublicApi/{assembly}.txt", api.TrimEnd() + "\n");
    }
}
