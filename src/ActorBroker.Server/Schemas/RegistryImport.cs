using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.SchemaRegistry.State;
using static ActorBroker.Server.Schemas.RegistryClient;

namespace ActorBroker.Server.Schemas;

/// <summary>Copies one registry into another with the same IDs, GUIDs and versions. It writes only what differs, so it can be rerun to
/// resume or to catch up. Each instance runs once.</summary>
internal sealed class RegistryImport(RegistryClient source, RegistryClient target, ImportModes modes, Action<string> warn)
{
    private const int MaxReferenceDepth = 100;

    /// <summary>Whether each visited version is in the target. It is false during the visit, which ends reference cycles.</summary>
    private readonly Dictionary<(string Subject, int Version), bool> _visited = [];

    /// <summary>The source's versions that are not soft-deleted, by subject.</summary>
    private readonly Dictionary<string, int[]> _liveVersions = [];

    /// <summary>The versions to soft-delete at the end. A version is above its references, which can't be deleted before it.</summary>
    private readonly Stack<(string Subject, int Version)> _deletions = [];

    private readonly RegistryIds _targetIds = new(target);

    /// <summary>The highest ID that the target won't assign to a new schema. Null if the target can't reserve IDs.</summary>
    private int? _reserved;

    public int Imported { get; private set; }

    /// <summary>The number of versions that the target already had.</summary>
    public int Existing { get; private set; }

    public int Deleted { get; private set; }

    public int Configs { get; private set; }

    /// <summary>Everything that was not imported, with the reason.</summary>
    public List<string> Problems { get; } = [];

    public async Task RunAsync(CancellationToken cancellation)
    {
        foreach (var context in await source.FindAsync<string[]>("/contexts", cancellation) ?? [])
            if (context != ".") Problems.Add($"Context '{context}': schema contexts are not supported.");
        var subjects = await source.SubjectsAsync(includeDeleted: true, cancellation);
        await ReserveSourceIdsAsync(subjects, cancellation);
        foreach (var subject in subjects)
            await TryAsync($"Subject '{subject}'", async () =>
            {
                if (IsInContext(subject)) throw new InvalidDataException("Schema contexts are not supported.");
                foreach (var version in await source.VersionsAsync(subject, includeDeleted: true, cancellation))
                    await VisitAsync(subject, version, depth: 0, cancellation);
                await CopyConfigAsync(subject, cancellation);
            });
        foreach (var (subject, version) in _deletions)
            await TryAsync($"Soft deletion of version {version} of subject '{subject}'", async () =>
            {
                await modes.EnterAsync(subject, cancellation);
                await target.SendAsync<int>("DELETE", VersionPath(subject, $"{version}"), body: null, cancellation);
                Deleted++;
            });
        await TryAsync("Global config", () => CopyConfigAsync(subject: null, cancellation));
    }

    /// <summary>Migrated records may use any ID of the source, even one that is deleted, hidden or skipped, or that an interrupted import
    /// doesn't reach. A new schema with such an ID would be used to decode them.</summary>
    private async Task ReserveSourceIdsAsync(IEnumerable<string> subjects, CancellationToken cancellation)
    {
        var highest = await new RegistryIds(source).HighestAsync(cancellation) ?? await HighestVisibleIdAsync(subjects, cancellation);
        _reserved = await _targetIds.ReservedAsync(cancellation);
        if (_reserved is null)
            warn($"The target registry can't reserve IDs. Make sure that it assigns only IDs above {highest} to new schemas.");
        await ReserveAsync(highest, cancellation);
    }

    private async Task<int> HighestVisibleIdAsync(IEnumerable<string> subjects, CancellationToken cancellation)
    {
        var highest = 0;
        foreach (var subject in subjects.Where(subject => !IsInContext(subject)))
            foreach (var version in await ReadAsync(source.VersionsAsync(subject, includeDeleted: true, cancellation)) ?? [])
                highest = Math.Max(highest, (await ReadAsync(source.VersionAsync(subject, $"{version}", cancellation)))?.Id ?? 0);
        if (highest > 0)
            warn($"The source registry doesn't report its highest ID. Deleted or hidden schemas with IDs above {highest} may be missed.");
        return highest;

        static async Task<T?> ReadAsync<T>(Task<T> request)
            where T : class
        {
            try
            {
                return await request;
            }
            catch (RegistryErrorException e) when (IsRejection(e))
            {
                return null; // Copying repeats the request, and reports the problem.
            }
        }
    }

    private async Task ReserveAsync(int maxId, CancellationToken cancellation)
    {
        if (_reserved is null || maxId <= _reserved) return;
        await modes.EnterAsync(subject: null, cancellation);
        await _targetIds.ReserveAsync(maxId, cancellation);
        _reserved = maxId;
    }

    private static bool IsInContext(string subject) => subject.StartsWith(":.", StringComparison.Ordinal);

    private static bool IsRejection(Exception e) =>
        e is InvalidDataException or RegistryErrorException { Status: 403 or 404 or 409 or 413 or 422 };

    /// <summary>Records a rejection and continues. An outage or failed authentication affects everything, so it ends the import.</summary>
    private async Task<bool> TryAsync(string name, Func<Task> step)
    {
        try
        {
            await step();
            return true;
        }
        catch (Exception e) when (IsRejection(e))
        {
            Problems.Add($"{name}: {e.Message}");
            return false;
        }
    }

    private async Task<bool> VisitAsync(string subject, int version, int depth, CancellationToken cancellation)
    {
        if (!_visited.TryAdd((subject, version), false)) return _visited[(subject, version)];
        var isCopied = await TryAsync($"Version {version} of subject '{subject}'", () => CopyAsync(subject, version, depth, cancellation));
        _visited[(subject, version)] = isCopied;
        return isCopied;
    }

    private async Task CopyAsync(string subject, int version, int depth, CancellationToken cancellation)
    {
        var schema = await source.VersionAsync(subject, $"{version}", cancellation) with { Subject = null };
        await ReserveAsync(schema.Id ?? 0, cancellation); // The source may have assigned this ID since the import began.
        if (JsonSerializer.SerializeToElement(schema, JsonSerializerOptions.Web).HasDataContract())
            throw new InvalidDataException("Data contracts (metadata, rules and field encryption) are not supported.");
        foreach (var reference in schema.References ?? [])
            if (depth >= MaxReferenceDepth || !await VisitAsync(reference.Subject, reference.Version, depth + 1, cancellation))
                throw new InvalidDataException($"Its reference '{reference}' was not imported.");

        // The source may have registered this version since its list was cached.
        if (!_liveVersions.TryGetValue(subject, out var live) || !live.Contains(version))
            _liveVersions[subject] = await source.FindAsync<int[]>(VersionsPath(subject), cancellation) ?? [];
        var isLive = _liveVersions[subject].Contains(version);
        var path = VersionPath(subject, $"{version}");
        var liveCopy = await target.FindAsync<StoredSchema>(path, cancellation);
        var copy = liveCopy ?? await target.FindAsync<StoredSchema>($"{path}?deleted=true", cancellation);
        if (copy is not null && !await IsSameAsync(subject, schema, copy, cancellation))
            throw new InvalidDataException($"The target has a different schema or ID (target: ID {copy.Id}; source: ID {schema.Id}).");

        var needsWrite = copy is null || (isLive && liveCopy is null);
        if (needsWrite)
        {
            await modes.EnterAsync(subject, cancellation);
            await target.SendAsync<JsonObject>("POST", VersionsPath(subject), schema, cancellation);
            Imported++;
        }
        else Existing++;
        if (!isLive && (needsWrite || liveCopy is not null)) _deletions.Push((subject, version));
    }

    private async Task<bool> IsSameAsync(string subject, StoredSchema schema, StoredSchema copy, CancellationToken cancellation)
    {
        if (copy.Id != schema.Id) return false;
        if (copy.Schema == schema.Schema && (copy.References ?? []).SequenceEqual(schema.References ?? [])) return true;
        try
        {
            // Registries can format one schema differently, so the target decides whether the texts are equivalent.
            var wanted = new StoredSchema(schema.Schema, schema.SchemaType) { References = schema.References };
            var found = await target.SendAsync<StoredSchema>("POST", $"{PathOf("subjects", subject)}?deleted=true", wanted, cancellation);
            return found.Id == schema.Id;
        }
        catch (RegistryErrorException e) when (e.IsNotFound)
        {
            return false;
        }
    }

    /// <param name="subject">Null for the global config.</param>
    private async Task CopyConfigAsync(string? subject, CancellationToken cancellation)
    {
        var path = PathOf("config", subject);
        if (await source.FindAsync<JsonObject>(path, cancellation) is not { } all) return;
        var json = JsonSerializer.SerializeToElement(all);
        var wanted = json.Deserialize<StoredConfig>(JsonSerializerOptions.Web)!;
        var current = await target.FindAsync<StoredConfig>(path, cancellation) ?? new();
        if (current != new StoredConfig(wanted.CompatibilityLevel ?? current.CompatibilityLevel, wanted.Normalize ?? current.Normalize))
        {
            await modes.EnterAsync(subject, cancellation);
            var change = new { compatibility = wanted.CompatibilityLevel, wanted.Normalize };
            await target.SendAsync<JsonObject>("PUT", path, change, cancellation);
            Configs++;
        }
        if (all.Select(each => each.Key).Where(name => name is not ("compatibilityLevel" or "normalize") && json.HasContent(name)).ToList()
            is [_, ..] unsupported)
            throw new InvalidDataException($"These configs are not supported: {string.Join(", ", unsupported)}.");
    }
}
