using System.Text.Encodings.Web;
using System.Text.Json;
using ActorBroker.Schemas;
using ActorBroker.Sinks;

namespace ActorBroker.Server.Schemas;

/// <summary>A bounded cache of parsed schemas by ID, which also remembers the IDs that have no usable schema. Thread-safe.</summary>
internal sealed class SchemaCache(RegistryClient registry, TimeProvider time) : ISchemaCache
{
    private const int MaxEntries = 2_000;
    private const long MaxTextLength = 16 << 20;
    private const int MaxJsonBytes = 32 << 20;

    /// <summary>IDs this far above the highest one are still looked up, because they may have been assigned since it was read.</summary>
    private const int RecentIds = 100;

    /// <summary>An ID never changes its schema, but the user can lose the permission to read it.</summary>
    private static readonly TimeSpan HitLifetime = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan MissLifetime = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan HighestIdLifetime = TimeSpan.FromSeconds(1);
    private static readonly JsonWriterOptions Style = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly Lock _lock = new();

    /// <summary>Ordered from the oldest entry, which is evicted first.</summary>
    private readonly OrderedDictionary<SchemaId, Entry> _entries = [];

    private readonly RegistryIds _ids = new(registry);

    /// <summary>The registry's highest ID, or null until a lookup has missed. Without it, binary data that begins like an ID, such as a
    /// windowed key, would cost a request per record.</summary>
    private HighestId? _highest;

    /// <summary>The sum of <see cref="ResolvedSchema.TextLength"/> over all entries.</summary>
    private long _textLength;

    private HighestId? CurrentHighest =>
        _highest is { } highest && time.GetElapsedTime(highest.Loaded) < HighestIdLifetime ? highest : null;

    public bool NeedsLoad(ReadOnlySpan<byte> field, ReadOnlySpan<byte> header, ref string? problem)
    {
        if (!SchemaId.TryRead(header.IsEmpty ? field : header, out var id, out _)) return false;
        lock (_lock)
        {
            var entry = _entries.GetValueOrDefault(id);
            if (entry is not null && time.GetElapsedTime(entry.Loaded) < (entry.Schema is null ? MissLifetime : HitLifetime))
            {
                problem ??= entry.Problem;
                return false;
            }
            var isUnassigned = header.IsEmpty && !id.IsGuid && id.Number - RecentIds > CurrentHighest?.Number;
            return !isUnassigned;
        }
    }

    public async Task<string?> LoadAsync(byte[] field, byte[]? header, CancellationToken cancellation)
    {
        if (!SchemaId.TryRead(header is [_, ..] ? header : field, out var id, out _)) return null;
        ResolvedSchema? schema = null;
        StoredSchema? stored = null;
        string? problem = null;
        try
        {
            stored = await (id.IsGuid ? registry.SchemaAsync(id.Guid, cancellation) : registry.SchemaAsync(id.Number, cancellation));
            schema = await ResolvedSchema.OfAsync(registry, stored, cancellation);
        }
        catch (RegistryErrorException e) when (e.IsNotFound && stored is null)
        {
            problem = null; // The bytes only look like an ID.
        }
        catch (Exception e) when (e is InvalidDataException or RegistryErrorException { Status: 403 or 404 or 422 })
        {
            problem = $"Records with schema {id} were not decoded. {e.Message}";
        }
        if (stored is null && problem is null && !id.IsGuid && CurrentHighest is null)
            _highest = new(await _ids.HighestAsync(cancellation), time.GetTimestamp());
        Add(id, new(schema, problem, time.GetTimestamp()));
        return problem;
    }

    public SchemaValue? Decode(ReadOnlySpan<byte> field, ReadOnlySpan<byte> header)
    {
        if (!SchemaId.TryRead(field, header, out var id, out var payload)) return null;
        ParsedSchema? schema;
        lock (_lock) schema = _entries.GetValueOrDefault(id)?.Schema?.Parsed;
        if (schema is null) return null;
        var buffer = new JsonBuffer(MaxJsonBytes);
        try
        {
            using var json = new Utf8JsonWriter(buffer, Style);
            schema.Decode(payload, json);
        }
        catch (Exception e) when (e is InvalidPayloadException or InvalidDataException)
        {
            return null; // The caller shows the bytes instead, which may only have looked like an ID.
        }
        var format = schema.Type switch
        {
            SchemaType.Avro => "avro",
            SchemaType.Protobuf => "protobuf",
            _ => "json-schema",
        };
        return new(format, id.IsGuid ? null : id.Number, id.IsGuid ? id.Guid : null, buffer.Written.ToArray());
    }

    public UndecodedField? Explain(ReadOnlySpan<byte> field, ReadOnlySpan<byte> header, bool includesAmbiguous)
    {
        if (!SchemaId.TryRead(field, header, out var id, out var payload)) return null;
        if (!includesAmbiguous && IsAmbiguous(id, field, header)) return null;
        Entry? entry;
        lock (_lock) entry = _entries.GetValueOrDefault(id);
        var wasSkipped = entry is null && !id.IsGuid && id.Number - RecentIds > _highest?.Number;
        if (entry is not { Problem: null } && !wasSkipped) return null;
        var reason = entry?.Schema is null
            ? "The registry has no such schema. It may have been deleted permanently."
            : entry.Schema.Parsed.Validate(payload) ?? "The decoded JSON is too large.";
        return new($"{id}", reason);
    }

    /// <summary>True if the bytes are more likely to be a 64-bit integer or random data than to begin with a schema ID.</summary>
    private static bool IsAmbiguous(SchemaId id, ReadOnlySpan<byte> field, ReadOnlySpan<byte> header) =>
        header.IsEmpty && (id.IsGuid || id.Number >= 1 << 24 || field.Length == sizeof(long));

    private void Add(SchemaId id, Entry entry)
    {
        lock (_lock)
        {
            Remove(id);
            if (_entries.Count >= MaxEntries) RemoveMisses();
            _entries.Add(id, entry);
            _textLength += entry.Schema?.TextLength ?? 0;
            // The last two entries always stay, because they may be the key's and the value's schema of the current record.
            while (_entries.Count > MaxEntries || (_textLength > MaxTextLength && _entries.Count > 2)) Remove(_entries.GetAt(0).Key);
        }
    }

    /// <summary>Binary data can supply any number of unknown IDs, which must not evict schemas.</summary>
    private void RemoveMisses()
    {
        for (var i = _entries.Count - 1; i >= 0; i--)
            if (_entries.GetAt(i).Value is { Schema: null, Problem: null }) _entries.RemoveAt(i);
    }

    private void Remove(SchemaId id)
    {
        if (_entries.Remove(id, out var entry)) _textLength -= entry.Schema?.TextLength ?? 0;
    }

    /// <param name="Schema">Null if the ID is unknown or there is a <paramref name="Problem"/>.</param>
    /// <param name="Loaded">The timestamp of the lookup.</param>
    private sealed record Entry(ResolvedSchema? Schema, string? Problem, long Loaded);

    /// <param name="Number">Null if the registry doesn't report it.</param>
    /// <param name="Loaded">The timestamp of the response.</param>
    private sealed record HighestId(int? Number, long Loaded);
}
