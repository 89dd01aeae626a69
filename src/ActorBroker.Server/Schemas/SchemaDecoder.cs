using System.Text;
using ActorBroker.Client;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol.Records;
using ActorBroker.Schemas;

namespace ActorBroker.Server.Schemas;

/// <summary>A key or value that was decoded with its schema.</summary>
/// <param name="Format"><c>avro</c>, <c>protobuf</c> or <c>json-schema</c>.</param>
/// <param name="Id">The schema's ID, or null if the record has only its <paramref name="Guid"/>.</param>
/// <param name="Json">One JSON value in UTF-8, without line breaks.</param>
internal sealed record SchemaValue(string Format, int? Id, Guid? Guid, byte[] Json);

/// <summary>A key or value whose schema is unknown, or that doesn't match its schema.</summary>
/// <param name="Schema">The schema's ID or GUID.</param>
internal sealed record UndecodedField(string Schema, string Reason);

/// <summary>Keeps the types of <see cref="SchemaCache"/> out of the code that runs without a registry.</summary>
internal interface ISchemaCache
{
    /// <param name="problem">Is set if the field's schema is known to be unusable.</param>
    bool NeedsLoad(ReadOnlySpan<byte> field, ReadOnlySpan<byte> header, ref string? problem);

    /// <returns>The reason why the field's schema is unusable, or null.</returns>
    Task<string?> LoadAsync(byte[] field, byte[]? header, CancellationToken cancellation);

    SchemaValue? Decode(ReadOnlySpan<byte> field, ReadOnlySpan<byte> header);

    /// <summary>Says why <see cref="Decode"/> has returned null.</summary>
    /// <param name="includesAmbiguous">Whether to explain bytes that are more likely to be an integer or random data.</param>
    /// <returns>Null if the field has no schema ID, or if loading its schema has already reported a problem.</returns>
    UndecodedField? Explain(ReadOnlySpan<byte> field, ReadOnlySpan<byte> header, bool includesAmbiguous);
}

/// <summary>Decodes the keys and values that have a schema ID, on behalf of one user. Thread-safe.</summary>
/// <remarks>Scans visit records synchronously, so decoding has two steps: <see cref="LoadAsync"/> fetches the schemas, and the other
/// methods use only what is cached. Only <see cref="SchemaCache"/> uses the schema formats' assembly, and it is created after a registry
/// has responded, so a broker without a registry never loads that assembly.</remarks>
internal sealed class SchemaDecoder(RegistryClient registry, TimeProvider time)
{
    private const int MinIdBytes = 5;
    private static readonly TimeSpan LoadTimeout = TimeSpan.FromSeconds(10);

    /// <summary>After a failure, records are shown undecoded for this long, so that they don't all wait for the same timeout.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(15);

    /// <summary>Null until a registry has responded.</summary>
    private ISchemaCache? _cache;

    /// <summary>The last failure to reach a registry, or null.</summary>
    private Outage? _outage;

    /// <summary>True if the user has asked for decoding, so that a missing registry is a problem to report.</summary>
    public bool ExpectsRegistry { get; init; }

    /// <summary>Is called for each field that was probably written with a schema but can't be decoded with it, or null.</summary>
    public Action<UndecodedField>? OnUndecoded { get; init; }

    private Outage? CurrentOutage => _outage is { } outage && time.GetElapsedTime(outage.Began) < RetryInterval ? outage : null;

    /// <summary>True if the record may have a schema that must be fetched first.</summary>
    /// <param name="problem">If there is nothing to fetch, the reason why a schema is unusable, or null.</param>
    public bool NeedsLoad(in RecordView record, out string? problem)
    {
        problem = null;
        return (record.HasKey && NeedsLoad(record.Key, HeaderOf(record, isKey: true), ref problem))
            || (record.HasValue && NeedsLoad(record.Value, HeaderOf(record, isKey: false), ref problem));
    }

    /// <summary>Fetches the schemas of a record, unless they are cached.</summary>
    /// <returns>The reason why a schema is unusable, or null. An unknown ID is left to <see cref="OnUndecoded"/>.</returns>
    public async ValueTask<string?> LoadAsync(ConsumedRecord record, CancellationToken cancellation)
    {
        var keyProblem = await LoadFieldAsync(record.Key, HeaderOf(record, isKey: true), cancellation);
        return await LoadFieldAsync(record.Value, HeaderOf(record, isKey: false), cancellation) ?? keyProblem;
    }

    /// <summary>True if the topic has a subject for its keys, which suggests that they are serialized with a schema.</summary>
    public async Task<bool> HasKeySubjectAsync(string topic, CancellationToken cancellation)
    {
        var hasSubject = false;
        await TryAsync(FindAsync, cancellation);
        return hasSubject;

        // The list contains only the subjects that the user may describe, whereas a request for one subject could be denied.
        async Task FindAsync(CancellationToken token)
        {
            var subject = $"{topic}-key";
            var subjects = await registry.GetAsync<string[]>($"/subjects?subjectPrefix={Uri.EscapeDataString(subject)}", token);
            hasSubject = subjects.Contains(subject);
        }
    }

    /// <returns>Null if the field has no cached schema, or doesn't match it.</returns>
    public SchemaValue? Decode(ConsumedRecord record, bool isKey) =>
        (isKey ? record.Key : record.Value) is { } field ? Decode(field, HeaderOf(record, isKey), isKey) : null;

    /// <inheritdoc cref="Decode(ConsumedRecord, bool)"/>
    public SchemaValue? Decode(in RecordView record, bool isKey) =>
        (isKey ? record.HasKey : record.HasValue) ? Decode(isKey ? record.Key : record.Value, HeaderOf(record, isKey), isKey) : null;

    /// <summary>Says why <see cref="Decode(ConsumedRecord, bool)"/> has returned null.</summary>
    /// <returns>Null unless the field was probably written with a schema.</returns>
    public UndecodedField? Explain(ConsumedRecord record, bool isKey) =>
        (isKey ? record.Key : record.Value) is { } field ? Explain(field, HeaderOf(record, isKey), isKey) : null;

    private SchemaValue? Decode(ReadOnlySpan<byte> field, ReadOnlySpan<byte> header, bool isKey)
    {
        var value = _cache?.Decode(field, header);
        if (value is null && OnUndecoded is not null && Explain(field, header, isKey) is { } undecoded) OnUndecoded(undecoded);
        return value;
    }

    private UndecodedField? Explain(ReadOnlySpan<byte> field, ReadOnlySpan<byte> header, bool isKey)
    {
        // Binary keys are common even in topics whose values have schemas, so a key needs stronger evidence than a value.
        if (isKey && header.IsEmpty && !ExpectsRegistry) return null;
        return _cache?.Explain(field, header, includesAmbiguous: ExpectsRegistry && !isKey);
    }

    private static byte[]? HeaderOf(ConsumedRecord record, bool isKey)
    {
        byte[]? last = null;
        foreach (var header in record.Headers)
            if (header.Key == (isKey ? SchemaId.KeyHeader : SchemaId.ValueHeader)) last = header.Value;
        return last;
    }

    private static ReadOnlySpan<byte> HeaderOf(in RecordView record, bool isKey)
    {
        ReadOnlySpan<byte> last = default;
        foreach (var header in record.Headers)
            if (Ascii.Equals(header.Key, isKey ? SchemaId.KeyHeader : SchemaId.ValueHeader)) last = header.Value;
        return last;
    }

    private bool NeedsLoad(ReadOnlySpan<byte> field, ReadOnlySpan<byte> header, ref string? problem)
    {
        // IDs start at 1, which rules out small big-endian integers.
        if ((header.IsEmpty ? field : header) is { Length: < MinIdBytes } or [> 1, ..] or [0, 0, 0, 0, 0, ..]) return false;
        if (_cache is not null && !_cache.NeedsLoad(field, header, ref problem)) return false;
        var outage = CurrentOutage;
        problem ??= outage?.Problem;
        return outage is null;
    }

    private ValueTask<string?> LoadFieldAsync(byte[]? field, byte[]? header, CancellationToken cancellation)
    {
        string? problem = null;
        return field is not null && NeedsLoad(field, header, ref problem) ? new(FetchAsync(field, header, cancellation)) : new(problem);
    }

    private async Task<string?> FetchAsync(byte[] field, byte[]? header, CancellationToken cancellation)
    {
        string? problem = null;
        var outage = await TryAsync(
            async token =>
            {
                if (_cache is null) await registry.GetAsync<string[]>("/schemas/types", token);
                var cache = LazyInitializer.EnsureInitialized<ISchemaCache>(ref _cache, () => new SchemaCache(registry, time));
                problem = await cache.LoadAsync(field, header, token);
            },
            cancellation);
        return outage?.Problem ?? problem;
    }

    /// <returns>Null if the request has succeeded.</returns>
    private async Task<Outage?> TryAsync(Func<CancellationToken, Task> request, CancellationToken cancellation)
    {
        if (CurrentOutage is { } current) return current;
        using var timeout = new CancellationTokenSource(LoadTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        string? problem;
        try
        {
            await request(either.Token);
            return null;
        }
        catch (RegistryErrorException e) when (e.Status == RegistryErrorException.NoRegistry && !ExpectsRegistry)
        {
            problem = null;
        }
        catch (Exception e) when (e is IOException or TimeoutException or KafkaException)
        {
            problem = $"Records with schemas were not decoded. {e.Message}";
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            problem = "Records with schemas were not decoded, because the schema registry did not respond in time.";
        }
        _outage = new(time.GetTimestamp(), problem);
        return _outage;
    }

    /// <param name="Problem">Null if the cluster has no registry, which is normal.</param>
    private sealed record Outage(long Began, string? Problem);
}
