using System.Globalization;
using System.Text.Json.Nodes;
using ActorBroker.Protocol.Kafka;
using ActorBroker.SchemaRegistry.Rules;
using ActorBroker.SchemaRegistry.State;
using ActorBroker.SchemaRegistry.Storage;
using ActorBroker.Schemas;

namespace ActorBroker.SchemaRegistry.Api;

/// <summary>The requests under <c>/schemas</c>.</summary>
internal sealed class SchemaEndpoints(RegistryStore store, Queries queries)
{
    private const long MaxListBytes = 32 << 20;

    public static SchemaId IdOf(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var id) ? new(id) : throw NotFound(text);

    public static SchemaId GuidOf(string text) => Guid.TryParse(text, out var guid) ? new(-1, guid) : throw NotFound(text);

    /// <summary>An ID never changes its schema, so a broker that knows the ID responds without consulting the log.</summary>
    /// <returns>Null if the request needs more than that.</returns>
    public RegistryResponse? TryGetKnown(RegistryRequest request)
    {
        var path = request.Path;
        if (path is not (["schemas", "ids" or "guids", _] or ["schemas", "ids", _, "schema"]) || request.Flag("fetchMaxId")) return null;
        var id = path[1] == "ids" ? IdOf(path[2]) : GuidOf(path[2]);
        if (store.Current is not { } state || Find(state, id).FirstOrDefault(request.Caller.MayRead) is not { } entry) return null;
        if (queries.MustParse(request, entry.Schema)) return null;
        return path.Length == 4 ? queries.OnlyText(request, state, entry.Schema) : Describe(request, state, entry);
    }

    public Task<RegistryResponse> GetAsync(RegistryRequest request, SchemaId id, bool textOnly) => queries.RunAsync(
        request,
        state => textOnly
            ? queries.OnlyText(request, state, Require(request, state, id).Schema)
            : Describe(request, state, Require(request, state, id)),
        allowsStale: !request.Flag("fetchMaxId"));

    public Task<RegistryResponse> ListSubjectsAsync(RegistryRequest request, SchemaId id) =>
        queries.RunAsync(request, state => Queries.ArrayOf(request.Page(UsesOf(request, state, id).Select(use => use.Subject).Distinct())));

    public Task<RegistryResponse> ListVersionsAsync(RegistryRequest request, SchemaId id) => queries.RunAsync(request, state =>
    {
        var uses = request.Page(UsesOf(request, state, id));
        return new JsonArray([.. uses.Select(use => new JsonObject { ["subject"] = use.Subject, ["version"] = use.Version })]);
    });

    public Task<RegistryResponse> ListAsync(RegistryRequest request) =>
        queries.RunExpensiveAsync(request, (state, _) => List(request, state));

    private RegistryResponse List(RegistryRequest request, RegistryState state)
    {
        if (request.MayParse) throw RegistryException.Unsupported("Lists with a format");
        var latestOnly = request.Flag("latestOnly");
        var servable = SubjectEndpoints.Matching(request, state, AclOperation.Read)
            .SelectMany(subject => state.VersionsOf(subject, request.IncludesDeleted).TakeLast(latestOnly ? 1 : int.MaxValue))
            .Where(version => !state.SchemaOf(version).HasDataContract);
        var versions = request.Page(servable).ToList();
        if (versions.Sum(version => (long)state.SchemaOf(version).Definition.Text.Length + version.Key.Subject.Length) > MaxListBytes)
            throw new RegistryException(RegistryError.TooLarge, "The list is too large. Use the offset and limit parameters.");
        return new JsonArray([.. versions.Select(version => queries.Describe(request, state, version))]);
    }

    private RegistryResponse Describe(RegistryRequest request, RegistryState state, SchemaEntry entry)
    {
        var json = new JsonObject().With(entry.Schema, queries.TextOf(request, state, entry.Schema));
        // The subject selects only a context. Consumers pass their topic's subject even if the schema is registered under another.
        var subject = request.Text("subject") is { } name and not ":.:" ? RegistryRequest.SubjectOf(name) : null;
        if (subject is not null && entry.IsUsedBy(subject) && request.Caller.May(AclOperation.Describe, subject)) json["subject"] = subject;
        if (request.Flag("fetchMaxId")) json["maxId"] = state.HighestId;
        return json;
    }

    private static IEnumerable<VersionKey> UsesOf(RegistryRequest request, RegistryState state, SchemaId id) =>
        Require(request, state, id).Uses.Where(use =>
            (request.IncludesDeleted || !state.Find(use)!.Value.IsDeleted) && request.Caller.May(AclOperation.Describe, use.Subject));

    private static SchemaEntry Require(RegistryRequest request, RegistryState state, SchemaId id)
    {
        var entries = Find(state, id);
        var entry = entries.FirstOrDefault(request.Caller.MayRead) ?? entries.FirstOrDefault() ?? throw NotFound($"{id}");
        request.Caller.RequireRead(entry);
        return entry;
    }

    /// <summary>After an import, one GUID can belong to several IDs with the same content but different subjects.</summary>
    private static SchemaEntry[] Find(RegistryState state, SchemaId id) => id.IsGuid
        ? [.. state.IdsOf(id.Guid).Select(number => state.Schemas[number]).Where(entry => entry.Schema.Guid == id.Guid)]
        : state.Schemas.TryGetValue(id.Number, out var only) ? [only] : [];

    private static RegistryException NotFound(string id) => new(RegistryError.SchemaNotFound, $"Schema {id} not found.");
}
