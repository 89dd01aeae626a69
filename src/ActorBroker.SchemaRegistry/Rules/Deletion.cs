using System.Collections.Immutable;
using ActorBroker.SchemaRegistry.State;
using static ActorBroker.SchemaRegistry.State.RegistryRecord;

namespace ActorBroker.SchemaRegistry.Rules;

/// <summary>Deletes versions and subjects. As in Confluent's registry, a permanent delete must follow a soft delete.</summary>
internal static class Deletion
{
    /// <param name="number">A version or <see cref="Candidate.Latest"/>.</param>
    /// <returns>The number of the deleted version.</returns>
    public static Change<int> OfVersion(RegistryState state, string subject, int number, bool permanent)
    {
        var version = Lookups.Version(state, subject, number, includeDeleted: permanent || number != Candidate.Latest);
        var key = version.Key;
        Settings.RequireWritable(state, subject);
        if (version.IsDeleted && !permanent)
            throw new RegistryException(RegistryError.VersionSoftDeleted, $"Already soft-deleted {key}. Add permanent=true to remove it.");
        if (!version.IsDeleted && permanent)
            throw new RegistryException(RegistryError.VersionNotSoftDeleted, $"Soft-delete {key} before you delete it permanently.");
        RequireUnreferenced(state, [key], permanent);
        if (permanent) return new(Remove(state, [key]), key.Version);
        var schema = state.SchemaOf(version);
        // Rewriting the record would drop the rules that another registry has stored in it.
        if (schema.HasDataContract) throw RegistryException.Unsupported("Changes to single versions with data contracts");
        return new([new VersionSet(key, schema, IsDeleted: true)], key.Version);
    }

    /// <returns>The numbers of the deleted versions.</returns>
    public static Change<int[]> OfSubject(RegistryState state, string subject, bool permanent)
    {
        var all = state.VersionsOf(subject);
        if (all.IsEmpty) throw RegistryException.SubjectNotFound(subject);
        Settings.RequireWritable(state, subject);
        var isDeleted = all.Values.All(version => version.IsDeleted);
        if (isDeleted && !permanent)
            throw new RegistryException(
                RegistryError.SubjectSoftDeleted, $"Subject '{subject}' is already soft-deleted. Add permanent=true to remove it.");
        if (!isDeleted && permanent)
            throw new RegistryException(
                RegistryError.SubjectNotSoftDeleted, $"Soft-delete subject '{subject}' before you delete it permanently.");
        ImmutableSortedSet<VersionKey> keys = [.. state.VersionsOf(subject, includeDeleted: permanent).Select(version => version.Key)];
        RequireUnreferenced(state, keys, permanent);

        // The marker replaces any earlier one, so it must also cover the versions that are deleted already.
        var records =
            permanent ? Remove(state, keys).Add(new SubjectDeleted(subject, null)) : [new SubjectDeleted(subject, all.Keys.Last())];
        if (state.Configs.ContainsKey(subject)) records = records.Add(new ConfigSet(subject, null));
        if (state.Modes.ContainsKey(subject)) records = records.Add(new ModeSet(subject, null));
        return new(records, [.. keys.Select(key => key.Version)]);
    }

    /// <summary>Soft-deleted schemas can still be read by ID, so their references can't be removed permanently.</summary>
    private static void RequireUnreferenced(RegistryState state, ImmutableSortedSet<VersionKey> keys, bool permanent)
    {
        foreach (var key in keys)
            foreach (var id in state.ReferrersOf(key))
                if (state.Schemas[id].Uses.Any(use => !keys.Contains(use) && (permanent || !state.Find(use)!.Value.IsDeleted)))
                    throw new RegistryException(
                        RegistryError.StillReferenced,
                        $"Can't delete {key}, because schema {id} refers to it. {(permanent ? "Permanently delete" : "Delete")} the "
                        + "versions that have that schema first.");
    }

    private static ImmutableArray<RegistryRecord> Remove(RegistryState state, ImmutableSortedSet<VersionKey> keys)
    {
        var unused = keys.Select(key => state.Find(key)!.Value.Id).Distinct().Select(id => state.Schemas[id])
            .Where(entry => entry.Uses.All(keys.Contains));
        return
        [
            .. unused.Select(entry => new IdRetired(entry.Schema.Id, entry.Schema.Definition.Fingerprint)),
            .. keys.Select(key => new VersionRemoved(key)),
        ];
    }
}
