using System.Collections.Immutable;
using ActorBroker.Protocol;
using ActorBroker.SchemaRegistry.State;
using ActorBroker.Schemas;

namespace ActorBroker.SchemaRegistry.Rules;

/// <summary>The records that a request adds to the log, and its result once they are committed.</summary>
internal readonly record struct Change<T>(ImmutableArray<RegistryRecord> Records, T Result);

/// <summary>A request to register a schema.</summary>
/// <param name="Id">The ID to import, or null.</param>
/// <param name="Version">The version that the schema must get, or null.</param>
/// <param name="Guid">The GUID to import, or null.</param>
internal sealed record Registration(
    string Subject, SchemaDefinition Schema, bool Normalize = false, int? Id = null, int? Version = null, Guid? Guid = null)
{
    /// <summary>Assigns the ID and the version. Registering a schema that the subject already has changes nothing.</summary>
    /// <exception cref="RegistryException">The mode, the compatibility level or an existing schema forbids the registration.</exception>
    /// <exception cref="InvalidSchemaException">The schema or one of its references is invalid.</exception>
    public Change<RegistryRecord.VersionSet> Decide(RegistryState state, SchemaCache cache, CancellationToken cancellation)
    {
        var candidate = Candidate.Of(state, Subject, Schema, Normalize);
        var isImport = state.ModeOf(Subject) is RegistryMode.Import;
        if (candidate.Find(state, cache, includeDeleted: false, cancellation) is { } existing && (Id ?? existing.Id) == existing.Id
            && (!isImport || (Version ?? existing.Key.Version) == existing.Key.Version))
            return new([], new(existing.Key, state.SchemaOf(existing), IsDeleted: false));

        Settings.RequireWritable(state, Subject);
        var record = isImport ? Import(state, cache, candidate) : Register(state, cache, candidate, cancellation);
        return new([record], record);
    }

    private RegistryRecord.VersionSet Register(RegistryState state, SchemaCache cache, Candidate candidate, CancellationToken cancellation)
    {
        if (Id is not null)
            throw new RegistryException(
                RegistryError.NotPermitted, $"Subject '{Subject}' is not in IMPORT mode, so you can't choose an ID.");
        var key = new VersionKey(Subject, NextVersion(state));
        if (Version is { } wanted && wanted != key.Version)
            throw new RegistryException(RegistryError.InvalidVersion, $"The next version of subject '{Subject}' is {key.Version}.");
        foreach (var (name, target) in candidate.Definition.References)
            if (state.Find(target)!.Value.IsDeleted) throw new InvalidSchemaException($"Reference '{name}': {target} has been deleted.");
        if (Compatibility.Check(state, cache, candidate, cancellation) is [_, ..] problems)
            throw new RegistryException(
                RegistryError.Incompatible,
                $"Schema being registered is incompatible with an earlier schema for subject \"{Subject}\" (compatibility "
                + $"{RegistryJson.NameOf(state.ConfigOf(Subject).Compatibility!.Value)}):\n{string.Join('\n', problems)}");

        var definition = candidate.Definition;
        var known = state.IdsOf(definition.Fingerprint).Select(id => state.Schemas[id].Schema).FirstOrDefault(candidate.IsSame);
        return new(key, known ?? new(NextId(state), UnusedGuid(state, definition), definition), IsDeleted: false);
    }

    private RegistryRecord.VersionSet Import(RegistryState state, SchemaCache cache, Candidate candidate)
    {
        if (Id is not { } id)
            throw new RegistryException(
                RegistryError.NotPermitted, $"Subject '{Subject}' is in IMPORT mode. Specify an ID, or change the mode to READWRITE.");
        var key = new VersionKey(Subject, Version ?? NextVersion(state));
        if (state.Find(key) is { } occupant && occupant.Id != id) throw Overwrite($"Schema {occupant.Id} is already {key}.");
        var definition = candidate.Definition;
        if (state.Schemas.GetValueOrDefault(id)?.Schema is { } known)
            return !known.HasDataContract
                && (candidate.IsSame(known) || cache.IdentityOf(state, known)?.Canonical == definition.Fingerprint)
                    ? new(key, known, IsDeleted: false)
                    : throw Overwrite($"ID {id} belongs to a different schema.");
        if (state.RetiredIds.TryGetValue(id, out var retired) && retired != definition.Fingerprint)
            throw Overwrite($"ID {id} belonged to a different schema, which records may still refer to.");
        if (Guid is { } guid && state.IdsOf(guid).Any(other => !candidate.IsSame(state.Schemas[other].Schema)))
            throw Overwrite($"GUID {guid} belongs to a different schema.");
        return new(key, new(id, Guid ?? UnusedGuid(state, definition), definition), IsDeleted: false);
    }

    private static RegistryException Overwrite(string reason) => new(RegistryError.NotPermitted, $"Can't import the schema. {reason}");

    /// <summary>An import can give any GUID to a schema, even the fingerprint of one that is registered later.</summary>
    private static Guid UnusedGuid(RegistryState state, SchemaDefinition definition)
    {
        var guid = definition.Fingerprint;
        while (state.IdsOf(guid).Any(id => state.Schemas[id].Schema is var other
            && (other.HasDataContract || other.Definition.Fingerprint != definition.Fingerprint)))
            guid = new SchemaDefinition(definition.Type, $"{guid}", []).Fingerprint;
        return guid;
    }

    private static int NextId(RegistryState state)
    {
        if (state.HighestId == int.MaxValue) throw new RegistryException(RegistryError.NotPermitted, "All schema IDs have been used.");
        var id = state.HighestId + 1;
        Invariant.Holds(!state.Schemas.ContainsKey(id) && !state.RetiredIds.ContainsKey(id));
        return id;
    }

    /// <summary>Soft-deleted versions keep their numbers.</summary>
    private int NextVersion(RegistryState state) => state.VersionsOf(Subject).Keys.LastOrDefault() is < int.MaxValue and var last
        ? last + 1
        : throw new RegistryException(RegistryError.NotPermitted, $"All versions of subject '{Subject}' have been used.");
}
