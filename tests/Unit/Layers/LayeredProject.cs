namespace ActorBroker.Tests.Unit.Layers;

/// <summary>The source files of a project whose folders are arranged in layers.</summary>
/// <param name="Name">The project's directory in <c>src</c>, which is also its root namespace.</param>
/// <param name="Root">The folder to which the files in the project's root belong.</param>
internal sealed record LayeredProject(string Name, Folder Root, string AssemblyPath)
{
    /// <summary>The embedded broker is part of hosting. It lies in the root because of its public namespace.</summary>
    public static readonly LayeredProject Broker =
        new("ActorBroker", new(Layer.Hosting, "ActorBroker.Hosting"), typeof(EmbeddedBroker).Assembly.Location);

    /// <summary>The root of Core has the small value types that all its folders may use.</summary>
    public static readonly LayeredProject Core =
        new("ActorBroker.Core", new(Layer.Kernel, "ActorBroker.Core"), typeof(ActorBroker.Core.Ticket).Assembly.Location);

    public IEnumerable<SourceFile> Files()
    {
        var root = Repository.PathOf("src", Name);
        return
            from path in Directory.EnumerateFiles(root, "*.cs", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
            let directories = Path.GetRelativePath(root, path).Split(Path.DirectorySeparatorChar)[..^1]
            where directories is not ["bin" or "obj", ..]
            select FileAt(path, directories);
    }

    private SourceFile FileAt(string path, string[] directories)
    {
        if (directories is []) return new(path, Root, Name);
        if (!Enum.TryParse<Layer>(directories[0], out var layer) || (layer is not Layer.Hosting && directories.Length == 1))
            throw new InvalidOperationException($"{path} must be in a folder of a layer: {string.Join(", ", Enum.GetNames<Layer>())}.");
        var names = layer is Layer.Hosting ? directories : directories[1..];
        return new(path, new(layer, $"{Name}.{names[0]}"), string.Join('.', [Name, .. names]));
    }
}

/// <param name="Namespace">The namespace that the file's path implies.</param>
internal sealed record SourceFile(string Path, Folder Folder, string Namespace);
