using System.Reflection;
using System.Text.Json.Nodes;

namespace ActorBroker.Tests.Unit;

/// <summary>Each project refers only to those below it: Server, ActorBroker, then Client, Core and Journal, then Protocol. The rules
/// hold for all that a program gets with a project, also through other projects and packages.</summary>
public class ReferenceRuleTests
{
    private const string Protocol = "ActorBroker.Protocol", Journal = "ActorBroker.Journal", Core = "ActorBroker.Core";
    private const string Client = "ActorBroker.Client", Messages = "ActorBroker.Messages";
    private const string Schemas = "ActorBroker.Schemas", Registry = "ActorBroker.SchemaRegistry";

    private static readonly string[] BelowBroker = [Client, Core, Journal, Messages, Protocol, "ActorBroker.Hocon"];

    private static readonly Dictionary<string, string[]> Allowed = new()
    {
        ["Hocon"] = [],
        ["ActorBroker.Generators"] = [],
        ["ActorBroker.Aspire"] = [],
        [Messages] = [],
        [Schemas] = [],
        [Protocol] = [],
        [Core] = [Protocol],
        [Journal] = [Protocol],
        [Client] = [Protocol],
        ["ActorBroker.Client.Confluent"] = [Client, Protocol],
        ["ActorBroker.Client.Sharding"] = [Client, Protocol],
        ["ActorBroker.Client.StoreAndForward"] = [Client, Journal, Protocol],
        ["ActorBroker.Persistence"] = [Client, Protocol],
        ["ActorBroker.Streams"] = [Client, Protocol],
        ["ActorBroker"] = BelowBroker,
        ["ActorBroker.Amqp"] = ["ActorBroker", .. BelowBroker],
        ["ActorBroker.ObjectStorage"] = ["ActorBroker", .. BelowBroker],
        [Registry] = ["ActorBroker", Schemas, .. BelowBroker],
        ["ActorBroker.Hosting"] = ["ActorBroker", .. BelowBroker],
        ["ActorBroker.TestKit"] = ["ActorBroker", "ActorBroker.Amqp", "ActorBroker.Streams", Registry, Schemas, .. BelowBroker],
        ["ActorBroker.Server"] = ["ActorBroker", "ActorBroker.Amqp", "ActorBroker.ObjectStorage", Registry, Schemas, .. BelowBroker],
    };

    public static TheoryData<string> Projects =>
        [.. Directory.GetDirectories(Repository.PathOf("src")).SelectMany(folder => Directory.GetFiles(folder, "*.csproj"))
            .Select(file => Path.GetFileNameWithoutExtension(file))];

    /// <summary>No project lists the generator, because it runs only in the compiler.</summary>
    [Theory]
    [MemberData(nameof(Projects))]
    public void A_project_gets_only_projects_below_it(string project) =>
        Assert.Empty(Restored(project, "project").Except(Allowed[project]));

    [Theory]
    [InlineData(Protocol)]
    [InlineData(Journal)]
    [InlineData(Core)]
    [InlineData("Hocon")]
    [InlineData("ActorBroker.Aspire")]
    public void A_project_without_actors_gets_no_Akka(string project) => Assert.Empty(AkkaOf(project));

    [Theory]
    [InlineData(Client)]
    [InlineData("ActorBroker.Client.Confluent")]
    [InlineData("ActorBroker.Client.StoreAndForward")]
    [InlineData("ActorBroker.Persistence")]
    [InlineData("ActorBroker.Streams")]
    public void A_client_gets_no_cluster_and_no_remoting(string project)
    {
        Assert.Contains("Akka", AkkaOf(project));
        Assert.DoesNotContain(AkkaOf(project), name => name == "Akka.Remote" || name.StartsWith("Akka.Cluster", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("ActorBroker")]
    [InlineData("ActorBroker.Hosting")]
    [InlineData("ActorBroker.TestKit")]
    public void An_embedded_broker_gets_no_cloud_SDK(string project) =>
        Assert.DoesNotContain(Restored(project, "package"), name => name.Split('.')[0] is "AWSSDK" or "Azure");

    [Fact]
    public void The_messages_of_the_gateway_get_only_Akka_itself() => Assert.Equal(["Akka", "Akka.Analyzers"], AkkaOf(Messages));

    /// <summary>Core gets the compressors with Protocol, so this test reads what its code really uses.</summary>
    [Fact]
    public void Rules_use_no_libraries() => Assert.All(
        Assembly.Load(Core).GetReferencedAssemblies().Select(used => used.Name!),
        name => Assert.True(name.StartsWith("System", StringComparison.Ordinal) || name == Protocol, name));

    private static string[] AkkaOf(string project) => [.. Restored(project, "package").Where(name => name.Split('.')[0] == "Akka").Order()];

    /// <summary>The direct and indirect references that NuGet has resolved for a project.</summary>
    /// <param name="type"><c>project</c> or <c>package</c>.</param>
    private static IEnumerable<string> Restored(string project, string type) =>
        JsonNode.Parse(File.ReadAllText(Repository.PathOf("src", project, "obj", "project.assets.json")))!["libraries"]!.AsObject()
            .Where(library => (string?)library.Value!["type"] == type).Select(library => library.Key.Split('/')[0]);
}
