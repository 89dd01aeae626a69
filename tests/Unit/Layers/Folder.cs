namespace ActorBroker.Tests.Unit.Layers;

/// <summary>The layers of the broker and of Core, lowest first. Each has a directory of its name.</summary>
internal enum Layer
{
    Kernel,
    Services,
    Features,
    FrontEnds,
    Hosting,
}

/// <summary>A folder directly below a layer, with all its subfolders. <c>Hosting</c> is a single folder.</summary>
/// <param name="Namespace">Identifies the folder, because a namespace omits the layer.</param>
internal sealed record Folder(Layer Layer, string Namespace)
{
    public override string ToString() => $"{Namespace} ({Layer})";
}

/// <param name="Evidence">The two types, or the file and its using directive.</param>
internal sealed record Dependency(Folder From, Folder To, string Evidence);
