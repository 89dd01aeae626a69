namespace ActorBroker.Tests.Unit.Layers;

/// <summary>The dependencies between folders, and those of them that break the rules of the layers.</summary>
internal sealed class FolderGraph(IEnumerable<Dependency> dependencies)
{
    private readonly ILookup<Folder, Dependency> _from =
        dependencies.Where(each => each.From != each.To).Distinct().ToLookup(each => each.From);

    public IEnumerable<Dependency> All => _from.SelectMany(each => each);

    public IEnumerable<Dependency> Upward => All.Where(each => each.To.Layer > each.From.Layer);

    /// <summary>The dependencies that are part of a cycle within a layer. Any other cycle has an <see cref="Upward"/> dependency.</summary>
    public IEnumerable<Dependency> InCycles => All.Where(IsWithinLayer).GroupBy(each => (each.From, each.To))
        .Where(edge => Reaches(edge.Key.To, edge.Key.From, [])).SelectMany(edge => edge);

    /// <summary>Lists the edges with the fewest references first, because those are usually the mistakes.</summary>
    public static string Describe(IEnumerable<Dependency> dependencies) => string.Concat(
        dependencies.GroupBy(each => (each.From, each.To), each => each.Evidence).OrderBy(edge => edge.Count())
            .Select(edge => $"\n{edge.Key.From} -> {edge.Key.To}{string.Concat(edge.Select(evidence => $"\n    {evidence}"))}"));

    private static bool IsWithinLayer(Dependency dependency) => dependency.From.Layer == dependency.To.Layer;

    private bool Reaches(Folder from, Folder to, HashSet<Folder> visited) =>
        from == to || (visited.Add(from) && _from[from].Where(IsWithinLayer).Any(next => Reaches(next.To, to, visited)));
}
