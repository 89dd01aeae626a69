using ActorBroker.SchemaRegistry.State;
using ActorBroker.Schemas;

namespace ActorBroker.SchemaRegistry.Rules;

/// <summary>Resolves a schema's direct and indirect references.</summary>
internal static class Dependencies
{
    private const int MaxCount = 1000;
    private const int MaxDepth = 100;

    /// <summary>Lists each dependency after those that it refers to. The order of a schema's references has no effect, because
    /// normalization changes it.</summary>
    /// <exception cref="InvalidSchemaException">A reference doesn't exist or has another type, or a limit is exceeded.</exception>
    public static List<SchemaDependency> Of(RegistryState state, SchemaDefinition root)
    {
        // If several references have one name, a direct reference wins over those of the referenced schemas.
        var direct = root.References.DistinctBy(reference => reference.Name).ToDictionary(reference => reference.Name, r => r.Target);
        List<SchemaDependency> dependencies = [];
        HashSet<string> visited = [];
        Visit(root, depth: 0);
        return dependencies;

        void Visit(SchemaDefinition definition, int depth)
        {
            if (depth > MaxDepth) throw new InvalidSchemaException($"References are nested more than {MaxDepth} deep.");
            foreach (var (name, ownTarget) in definition.References.OrderBy(reference => reference.Name, StringComparer.Ordinal))
            {
                if (!visited.Add(name)) continue;
                if (visited.Count > MaxCount)
                    throw new InvalidSchemaException($"The schema has more than {MaxCount} direct and indirect references.");
                var target = direct.GetValueOrDefault(name, ownTarget);
                var version = state.Find(target) ?? throw new InvalidSchemaException($"Reference '{name}': {target} does not exist.");
                var referenced = state.SchemaOf(version).Definition;
                if (referenced.Type != root.Type)
                    throw new InvalidSchemaException($"Reference '{name}': {target} has the type {RegistryJson.NameOf(referenced.Type)}.");
                Visit(referenced, depth + 1);
                dependencies.Add(new(name, referenced.Text));
            }
        }
    }
}
