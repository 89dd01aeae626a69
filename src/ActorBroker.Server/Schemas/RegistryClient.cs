using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Client.Connections;

namespace ActorBroker.Server.Schemas;

/// <summary>Carries the requests of the schema registry's REST API. Thread-safe.</summary>
internal interface IRegistryTransport
{
    /// <param name="target">The URL-encoded path and query.</param>
    /// <returns>The HTTP status and body.</returns>
    Task<(int Status, byte[] Body)> SendAsync(string method, string target, byte[] body, CancellationToken cancellation);
}

/// <summary>A client for Confluent's REST API, shared by the commands and the dashboard. Thread-safe.</summary>
/// <remarks>Every method throws <see cref="RegistryErrorException"/> for an error response, and <see cref="IOException"/> or
/// <see cref="TimeoutException"/> if there is no valid response.</remarks>
internal sealed class RegistryClient(IRegistryTransport transport) : IDisposable
{
    public const string Latest = "latest";

    private const int SubjectsPerRequest = 10_000;
    private const int MaxSubjects = 1_000_000;

    private static readonly JsonSerializerOptions Style = new(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    /// <summary>Uses the registry of the client's cluster, with the client's credentials.</summary>
    public static RegistryClient Of(KafkaClient client) => new(new KafkaTunnel(client));

    /// <param name="subject">Null for the global setting.</param>
    public static string PathOf(string resource, string? subject) =>
        subject is null ? $"/{resource}" : $"/{resource}/{Uri.EscapeDataString(subject)}";

    public static string VersionsPath(string subject) => $"{PathOf("subjects", subject)}/versions";

    public static string VersionPath(string subject, string version) => $"{VersionsPath(subject)}/{Uri.EscapeDataString(version)}";

    public static string TextOf(bool flag) => flag ? "true" : "false";

    public async Task<T> SendAsync<T>(string method, string target, object? body, CancellationToken cancellation)
    {
        var request = body is null ? [] : JsonSerializer.SerializeToUtf8Bytes(body, Style);
        var (status, response) = await transport.SendAsync(method, target, request, cancellation);
        if (status is not (>= 200 and < 300)) throw RegistryErrorException.Of(status, response);
        try
        {
            return JsonSerializer.Deserialize<T>(response, Style) ?? throw new JsonException("The response is null.");
        }
        catch (JsonException e)
        {
            throw new IOException($"The response to {method} {target} is not from a schema registry. Check the URL. {e.Message}", e);
        }
    }

    public Task<T> GetAsync<T>(string target, CancellationToken cancellation) => SendAsync<T>("GET", target, body: null, cancellation);

    /// <returns>Null if the resource doesn't exist.</returns>
    public async Task<T?> FindAsync<T>(string target, CancellationToken cancellation)
        where T : class
    {
        try
        {
            return await GetAsync<T>(target, cancellation);
        }
        catch (RegistryErrorException e) when (e.IsNotFound)
        {
            return null;
        }
    }

    /// <summary>True if the subject has a version that is not soft-deleted.</summary>
    public async Task<bool> HasSubjectAsync(string subject, CancellationToken cancellation)
    {
        try
        {
            await GetAsync<int[]>(VersionsPath(subject), cancellation);
            return true;
        }
        catch (RegistryErrorException e) when (e.IsNotFound && !e.IsUnknownPath)
        {
            return false;
        }
    }

    /// <summary>Returns all subjects in order. Some registries cap the size of a response, and others ignore paging.</summary>
    public async Task<SortedSet<string>> SubjectsAsync(bool includeDeleted, CancellationToken cancellation)
    {
        SortedSet<string> subjects = new(StringComparer.Ordinal);
        for (var offset = 0; offset < MaxSubjects; offset += SubjectsPerRequest)
        {
            var page = await GetAsync<string[]>(
                $"/subjects?deleted={TextOf(includeDeleted)}&offset={offset}&limit={SubjectsPerRequest}", cancellation);
            var before = subjects.Count;
            subjects.UnionWith(page);
            if (page.Length != SubjectsPerRequest || subjects.Count == before) return subjects;
        }
        throw new IOException($"The schema registry has too many subjects to list (limit: {MaxSubjects}).");
    }

    public async Task<int[]> VersionsAsync(string subject, bool includeDeleted, CancellationToken cancellation) =>
        [.. (await GetAsync<int[]>($"{VersionsPath(subject)}?deleted={TextOf(includeDeleted)}", cancellation)).Order()];

    /// <param name="version">A number, which also finds a soft-deleted version, or <see cref="Latest"/>, which doesn't.</param>
    public Task<StoredSchema> VersionAsync(string subject, string version, CancellationToken cancellation) =>
        GetAsync<StoredSchema>($"{VersionPath(subject, version)}?deleted={TextOf(version != Latest)}", cancellation);

    public async Task<StoredSchema> SchemaAsync(int id, CancellationToken cancellation) =>
        await GetAsync<StoredSchema>($"/schemas/ids/{id}", cancellation) with { Id = id };

    public Task<StoredSchema> SchemaAsync(Guid guid, CancellationToken cancellation) =>
        GetAsync<StoredSchema>($"/schemas/guids/{guid}", cancellation);

    public void Dispose() => (transport as IDisposable)?.Dispose();
}
