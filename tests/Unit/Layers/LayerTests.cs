using System.Text.RegularExpressions;
using Mono.Cecil;

namespace ActorBroker.Tests.Unit.Layers;

/// <summary>Enforces the layers that <c>src/README.md</c> shows. There are no exemptions: move the type, or let the lower folder declare an
/// interface.</summary>
public sealed partial class LayerTests
{
    private static readonly LayeredProject[] Projects = [LayeredProject.Broker, LayeredProject.Core];
    private static readonly Lazy<SourceFile[]> Files = new(() => [.. Projects.SelectMany(project => project.Files())]);
    private static readonly Lazy<FolderGraph> Graph = new(ReadGraph);

    [Fact]
    public void No_folder_depends_on_a_higher_layer() => AssertNone(Graph.Value.Upward, "These dependencies point to a higher layer:");

    [Fact]
    public void No_folders_form_a_cycle() => AssertNone(Graph.Value.InCycles, "These dependencies form a cycle:");

    [Fact]
    public void Only_hosting_knows_the_migrations() => AssertNone(
        Graph.Value.All.Where(each => each.To.Namespace == "ActorBroker.Upgrades" && each.From != each.To)
            .Where(each => each.From.Layer != Layer.Hosting),
        "These dependencies point to the migrations:");

    /// <summary>The other tests find the folder of a compiled type by its namespace.</summary>
    [Fact]
    public void Each_namespace_is_the_path_of_its_file_without_the_layer()
    {
        Assert.All(Files.Value, file => Assert.Equal(
            [file.Namespace], NamespaceDeclaration().Matches(File.ReadAllText(file.Path)).Select(match => match.Groups[1].Value)));
        var folders = Files.Value.Select(file => file.Folder).Distinct();
        Assert.DoesNotContain(folders.CountBy(folder => folder.Namespace), name => name.Value > 1);
    }

    [Theory]
    [InlineData("LogAppender uses AppendRequest")]
    [InlineData("GroupActor uses Group")]
    [InlineData("BrokerModules uses SinksModule")]
    [InlineData("LogAppender.cs imports ActorBroker.Replicas")]
    public void The_graph_has_references_within_and_between_the_projects(string evidence) =>
        Assert.Contains(Graph.Value.All, dependency => dependency.Evidence == evidence);

    [Fact]
    public void The_graph_reports_an_indirect_cycle_and_an_upward_dependency()
    {
        Folder[] kernel = [new(Layer.Kernel, "A"), new(Layer.Kernel, "B"), new(Layer.Kernel, "C"), new(Layer.Kernel, "D")];
        var feature = new Folder(Layer.Features, "F");
        var graph = new FolderGraph(
        [
            new(kernel[0], kernel[1], "AB"), new(kernel[1], kernel[2], "BC"), new(kernel[2], kernel[0], "CA"),
            new(kernel[2], kernel[3], "CD"), new(kernel[3], kernel[3], "DD"), new(kernel[3], feature, "DF"), new(feature, kernel[0], "FA"),
        ]);
        Assert.Equal(["AB", "BC", "CA"], graph.InCycles.Select(dependency => dependency.Evidence));
        Assert.Equal(["DF"], graph.Upward.Select(dependency => dependency.Evidence));
    }

    private static void AssertNone(IEnumerable<Dependency> dependencies, string problem)
    {
        var found = FolderGraph.Describe(dependencies);
        Assert.True(found.Length == 0, problem + found);
    }

    private static FolderGraph ReadGraph()
    {
        var folders = Files.Value.DistinctBy(file => file.Namespace).ToDictionary(file => file.Namespace, file => file.Folder);
        return new([.. Projects.SelectMany(project => InAssembly(project, folders)), .. InUsingDirectives(folders)]);
    }

    /// <summary>Types of other projects and the compiler's own types have no folder.</summary>
    private static List<Dependency> InAssembly(LayeredProject project, Dictionary<string, Folder> folders)
    {
        using var module = ModuleDefinition.ReadModule(project.AssemblyPath);
        return
        [
            .. from type in module.GetTypes()
               let user = TypeReferences.Outermost(type)
               where folders.ContainsKey(user.Namespace)
               from used in TypeReferences.Of(type)
               where folders.ContainsKey(used.Namespace)
               select new Dependency(folders[user.Namespace], folders[used.Namespace], $"{user.Name} uses {used.Name}"),
        ];
    }

    /// <summary>The compiler inlines constants and the members of enums, so only the source shows a dependency on them.</summary>
    private static IEnumerable<Dependency> InUsingDirectives(Dictionary<string, Folder> folders) =>
        from file in Files.Value
        from match in UsingDirective().Matches(File.ReadAllText(file.Path))
        let imported = match.Groups[1].Value
        where folders.ContainsKey(imported)
        select new Dependency(file.Folder, folders[imported], $"{Path.GetFileName(file.Path)} imports {imported}");

    [GeneratedRegex(@"^namespace ([\w.]+)", RegexOptions.Multiline)]
    private static partial Regex NamespaceDeclaration();

    /// <summary>Captures the namespace, also that of the type in a static directive or an alias.</summary>
    [GeneratedRegex(@"^using (?:(?<1>[\w.]+)|(?:static|\w+ =) (?<1>[\w.]+)\.\w+);", RegexOptions.Multiline)]
    private static partial Regex UsingDirective();
}
