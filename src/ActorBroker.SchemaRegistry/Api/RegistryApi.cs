using System.Text.Json.Nodes;
using ActorBroker.SchemaRegistry.Rules;
using ActorBroker.SchemaRegistry.Storage;
using ActorBroker.Schemas;
using Microsoft.Extensions.Logging;
using static ActorBroker.SchemaRegistry.Api.RegistryRequest;
using static ActorBroker.SchemaRegistry.State.RegistryRecord;

namespace ActorBroker.SchemaRegistry.Api;

/// <summary>Routes the requests of Confluent's REST API. docs/reference/schema-registry.md lists them. Thread-safe.</summary>
internal sealed class RegistryApi
{
    private static readonly string[] Methods = ["GET", "POST", "PUT", "DELETE"];

    private readonly SchemaEndpoints _schemas;
    private readonly SubjectEndpoints _subjects;
    private readonly RegistrationEndpoints _registrations;
    private readonly SettingsEndpoints _settings;
    private readonly ILogger _log;

    public RegistryApi(RegistryStore store, SchemaCache cache, ILogger log)
    {
        var queries = new Queries(store, cache);
        _schemas = new(store, queries);
        _subjects = new(store, queries);
        _registrations = new(store, queries, cache);
        _settings = new(store, queries);
        _log = log;
    }

    private delegate Task<RegistryResponse> Endpoint(RegistryRequest request);

    private RequestSlots Slots { get; } = new();

    /// <summary>Never throws: every failure becomes an error response.</summary>
    /// <param name="readBody">Is called only if the request is admitted, so that rejected requests use no memory.</param>
    public async Task<RegistryResponse> HandleAsync(string method, string target, Func<Task<ReadOnlyMemory<byte>>> readBody, Caller caller)
    {
        try
        {
            await Task.Yield(); // The caller may be on a thread that serves sockets.

            // Consumers need known schemas even while an outage has filled the slots with waiting requests.
            if (method == "GET" && _schemas.TryGetKnown(new(method, target, default, caller)) is { } known) return known;
            using var slot = Slots.Take(caller.Tenant);
            // The body may arrive on a thread that serves sockets, too.
            var body = await readBody().ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            var request = new RegistryRequest(method, target, body, caller) { Turn = slot.Turn };
            return await (Route(method, request.Path) ?? throw NoRoute(request))(request).ConfigureAwait(false);
        }
        catch (RegistryException e)
        {
            return RegistryResponse.Of(e);
        }
        catch (InvalidSchemaException e)
        {
            return RegistryResponse.Of(new(RegistryError.InvalidSchema, $"Invalid schema. {e.Message}"));
        }
        catch (Exception e) // A bug fails only this request.
        {
            Log.RequestFailed(_log, e, Array.Find(Methods, each => each == method) ?? "");
            return RegistryResponse.Of(new(RegistryError.InternalError, "Internal error. See the broker's log."));
        }
    }

    private static Endpoint Constant(JsonNode json) => _ => Task.FromResult<RegistryResponse>(json);

    private static Endpoint Unsupported(string feature) => _ => throw RegistryException.Unsupported(feature);

    private RegistryException NoRoute(RegistryRequest request) => Methods.Any(method => Route(method, request.Path) is not null)
        ? new(RegistryError.MethodNotAllowed, "HTTP 405 Method Not Allowed")
        : new(RegistryError.PathNotFound, "HTTP 404 Not Found");

    /// <remarks>Serializers request <c>associations</c> by default, and need the 404 to fall back to the topic's name.</remarks>
    private Endpoint? Route(string method, string[] path) => (method, path) switch
    {
        ("GET" or "POST", [""]) => Constant(new JsonObject()),
        ("GET", ["schemas", "types"]) => Constant(new JsonArray("AVRO", "JSON", "PROTOBUF")),
        ("GET", ["schemas"]) => _schemas.ListAsync,
        ("GET", ["schemas", "ids", var id]) => r => _schemas.GetAsync(r, SchemaEndpoints.IdOf(id), textOnly: false),
        ("GET", ["schemas", "ids", var id, "schema"]) => r => _schemas.GetAsync(r, SchemaEndpoints.IdOf(id), textOnly: true),
        ("GET", ["schemas", "ids", var id, "subjects"]) => r => _schemas.ListSubjectsAsync(r, SchemaEndpoints.IdOf(id)),
        ("GET", ["schemas", "ids", var id, "versions"]) => r => _schemas.ListVersionsAsync(r, SchemaEndpoints.IdOf(id)),
        ("GET", ["schemas", "guids", var guid]) => r => _schemas.GetAsync(r, SchemaEndpoints.GuidOf(guid), textOnly: false),

        ("GET", ["subjects"]) => _subjects.ListAsync,
        ("POST", ["subjects", var s]) => r => _registrations.LookUpAsync(r, SubjectOf(s)),
        ("DELETE", ["subjects", var s]) => r => _subjects.DeleteAsync(r, SubjectOf(s)),
        ("GET", ["subjects", var s, "versions"]) => r => _subjects.ListVersionsAsync(r, SubjectOf(s)),
        ("POST", ["subjects", var s, "versions"]) => r => _registrations.RegisterAsync(r, SubjectOf(s)),
        ("GET", ["subjects", var s, "versions", var v]) => r => _subjects.GetAsync(r, SubjectOf(s), VersionOf(v), textOnly: false),
        ("DELETE", ["subjects", var s, "versions", var v]) => r => _subjects.DeleteAsync(r, SubjectOf(s), VersionOf(v)),
        ("GET", ["subjects", var s, "versions", var v, "schema"]) => r => _subjects.GetAsync(r, SubjectOf(s), VersionOf(v), textOnly: true),
        ("GET", ["subjects", var s, "versions", var v, "referencedby"]) => r => _subjects.ListReferrersAsync(r, SubjectOf(s), VersionOf(v)),

        ("POST", ["compatibility", "subjects", var s, "versions"]) => r => _registrations.CheckAsync(r, SubjectOf(s), null),
        ("POST", ["compatibility", "subjects", var s, "versions", var v]) => r => _registrations.CheckAsync(r, SubjectOf(s), VersionOf(v)),

        ("GET" or "PUT" or "DELETE", ["config"] or ["config", ":.:"]) => r => _settings.ConfigAsync(r, Global),
        ("GET" or "PUT" or "DELETE", ["config", var s]) => r => _settings.ConfigAsync(r, SubjectOf(s)),
        ("GET" or "PUT" or "DELETE", ["mode"] or ["mode", ":.:"]) => r => _settings.ModeAsync(r, Global),
        ("GET" or "PUT" or "DELETE", ["mode", var s]) => r => _settings.ModeAsync(r, SubjectOf(s)),
        ("GET" or "PUT", ["actorbroker", "max-id"]) => _settings.MaxIdAsync,

        ("GET", ["contexts"]) => Constant(new JsonArray(".")),
        (_, ["contexts", _, ..]) => Unsupported("Schema contexts"),
        (_, ["subjects", _, "metadata"] or ["subjects", _, "versions", _, "tags"]) => Unsupported("Data contracts"),
        (_, ["dek-registry", ..]) => Unsupported("Encryption keys"),
        _ => null,
    };
}
