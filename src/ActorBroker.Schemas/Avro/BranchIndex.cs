namespace ActorBroker.Schemas.Avro;

/// <summary>Finds the branch of a reader's union that reads a written type, without scanning a union of many named types.</summary>
internal sealed class BranchIndex
{
    private readonly List<AvroType> _unnamed = [];

    /// <summary>Named branches by their full names, and then by their aliases.</summary>
    private readonly Dictionary<(AvroKind Kind, string Name), NamedType> _byFullName = [];

    private readonly Dictionary<(AvroKind Kind, string Name), NamedType> _bySimpleName = [];

    public BranchIndex(UnionType union)
    {
        _unnamed.AddRange(union.Branches.Where(branch => branch is not NamedType));
        foreach (var branch in union.Branches.OfType<NamedType>())
        {
            _byFullName[(branch.Kind, branch.Name.Full)] = branch;
            _bySimpleName.TryAdd((branch.Kind, branch.Name.Simple), branch);
            foreach (var alias in branch.Declaration.Aliases)
                _byFullName.TryAdd((branch.Kind, alias.Full), branch);
        }
    }

    /// <summary>Prefers an exact match to an alias, a name in another namespace, or a promotion.</summary>
    public AvroType? Match(AvroType written) => written is NamedType { Name: var name }
        ? _byFullName.GetValueOrDefault((written.Kind, name.Full)) ?? _bySimpleName.GetValueOrDefault((written.Kind, name.Simple))
        : _unnamed.Find(branch => branch.Kind == written.Kind)
            ?? _unnamed.Find(branch => SchemaResolution.IsPromotion(written.Kind, branch.Kind));
}
