using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using ActorBroker.Schemas;

namespace ActorBroker.Server.Schemas;

/// <summary>A bounded cache of parsed schemas by ID, which also remembers the IDs that have no usable schema. Thread-safe.</summary>
internal sealed class SchemaCache(RegistryClient registry, TimeProvider time) : ISchemaCache
{
    private const int MaxEntries = 2_000;
    private const long MaxTextLength = 16 << 20;

    /// <summary>JSON repeats the field names, so a small payload can expand a thousandfold.</summary>
    private const int MaxJsonBytes = 32 << 20;

    /// <summary>Binary data would otherwise cost a request for about one record in a hundred. See <see cref="IsAmbiguous"/>.</summary>
    private const int MaxAmbiguousMisses = 50;

    /// <summary>An ID never changes its schema, but the user can lose the permission to read it.</summary>
    private static readonly TimeSpan HitLifetime = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan MissLifetime = TimeSpan.FromSeconds(15);
    private static readonly JsonWriterOptions Style = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly Lock _lock = new();

    /// <summary>Ordered from the oldest entry, which is evicted first.</summary>
    private readonly OrderedDictionary<SchemaId, Entry> _entries = [];

    /// <summary>The timestamps of the latest failed lookups of ambiguous IDs, at most <see cref="MaxAmbiguousMisses"/>.</summary>
    private readonly Queue<long> _ambiguousMisses = [];

    /// <summary>The sum of <see cref="ResolvedSchema.TextLength"/> over all entries.</summary>
    private long _textLength;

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
            return entry?.Schema is not null || !IsAmbiguous(id, field, header) || _ambiguousMisses.Count < MaxAmbiguousMisses
                || time.GetElapsedTime(_ambiguousMisses.Peek()) >= MissLifetime;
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
        Add(id, new(schema, problem, time.GetTimestamp()), IsAmbiguous(id, field, header));
        return problem;
    }

    public SchemaValue? Decode(ReadOnlySpan<byte> field, ReadOnlySpan<byte> header)
    {
        if (!SchemaId.TryRead(field, header, out var id, out var payload)) return null;
        ParsedSchema? schema;
        lock (_lock) schema = _entries.GetValueOrDefault(id)?.Schema?.Parsed;
        if (schema is null) return null;
        var buffer = new JsonBuffer();
        try
        {
            using var json = new Utf8JsonWriter(buffer, Style);
            schema.Decode(payload, json);
        }
        catch (InvalidPayloadException)
        {
            return null; // The caller shows the bytes instead, which may only have looked like an ID.
        }
        var format = schema.Type switch
        {
            SchemaType.Avro => "avro",
            SchemaType.Protobuf => "protobuf",
            _ => "json-schema",
        };
        return new(format, id.IsGuid ? null : id.Number, id.IsGuid ? id.Guid : null, buffer.ToArray());
    }

    /// <summary>True if the bytes are more likely to be a 64-bit integer or random data than to begin with a schema ID.</summary>
    private static bool IsAmbiguous(SchemaId id, ReadOnlySpan<byte> field, ReadOnlySpan<byte> header) =>
        header.IsEmpty && (id.IsGuid || id.Number >= 1 << 24 || field.Length == sizeof(long));

    private void Add(SchemaId id, Entry entry, bool isAmbiguous)
    {
        lock (_lock)
        {
            if (isAmbiguous && entry.Schema is null) _ambiguousMisses.Enqueue(entry.Loaded);
            if (_ambiguousMisses.Count > MaxAmbiguousMisses) _ambiguousMisses.Dequeue();
            Remove(id);
            _entries.Add(id, entry);
            _textLength += entry.Schema?.TextLength ?? 0;
            // The last two entries always stay, because they may be the key's and the value's schema of the current record.
            while (_entries.Count > MaxEntries || (_textLength > MaxTextLength && _entries.Count > 2)) Remove(_entries.GetAt(0).Key);
        }
    }

    private void Remove(SchemaId id)
    {
        if (_entries.Remove(id, out var entry)) _textLength -= entry.Schema?.TextLength ?? 0;
    }

    /// <param name="Schema">Null if the ID is unknown or there is a <paramref name="Problem"/>.</param>
    /// <param name="Loaded">The timestamp of the lookup.</param>
    private sealed record Entry(ResolvedSchema? Schema, string? Problem, long Loaded);

    private sealed class JsonBuffer : IBufferWriter<byte>
    {
        private readonly ArrayBufferWriter<byte> _bytes = new();

        public byte[] ToArray() => _bytes.WrittenSpan.ToArray();

        public void Advance(int count) => _bytes.Advance(count);

        public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

        public Memory<byte> GetMemory(int sizeHint = 0) => _bytes.WrittenCount < MaxJsonBytes
            ? _bytes.GetMemory(sizeHint)
            : throw new InvalidPayloadException($"The value is larger than {MaxJsonBytes} bytes as JSON.");
    }
}
