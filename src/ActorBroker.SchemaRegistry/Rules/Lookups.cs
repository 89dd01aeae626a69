using ActorBroker.SchemaRegistry.State;

namespace ActorBroker.SchemaRegistry.Rules;

/// <summary>Finds what a request names, or throws the <see cref="RegistryException"/> that Confluent's clients expect.</summary>
internal static class Lookups
{
    public static List<SubjectVersion> Versions(RegistryState state, string subject, bool includeDeleted) =>
        state.VersionsOf(subject, includeDeleted).ToList() is [_, ..] versions
            ? versions
            : throw RegistryException.SubjectNotFound(subject);

    /// <param name="number">A version or <see cref="Candidate.Latest"/>.</param>
    public static SubjectVersion Version(RegistryState state, string subject, int number, bool includeDeleted)
    {
        if (state.Find(new(subject, number)) is { } found && (includeDeleted || !found.IsDeleted)) return found;
        var versions = Versions(state, subject, includeDeleted);
        return number == Candidate.Latest ? versions[^1] : throw RegistryException.VersionNotFound(new(subject, number));
    }

    /// <summary>Returns a schema that may be sent to clients.</summary>
    public static RegisteredSchema Servable(RegisteredSchema schema) => schema.HasDataContract
        ? throw RegistryException.Unsupported($"Schema {schema.Id} was imported with metadata or rules. Data contracts")
        : schema;
}
