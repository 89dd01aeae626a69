using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Protocol.Kafka;
using ActorBroker.SchemaRegistry.Rules;
using ActorBroker.SchemaRegistry.State;
using ActorBroker.SchemaRegistry.Storage;
using ActorBroker.Schemas;

namespace ActorBroker.SchemaRegistry.Api;

/// <summary>The requests that carry a schema: registration, lookup and compatibility checks.</summary>
internal sealed class RegistrationEndpoints(RegistryStore store, Queries queries, SchemaCache cache)
{
    public async Task<RegistryResponse> RegisterAsync(RegistryRequest request, string subject)
    {
        request.Caller.Require(AclOperation.Write, subject);
        var registration = Read(request, subject);

        // Producers register their schema at every start. That must not queue behind changes, or fail while the log is unavailable.
        var result = await queries.RunExpensiveAsync(
            request, (state, cancellation) => registration.Decide(state, cache, cancellation), allowsStale: true).ConfigureAwait(false);
        var (key, schema, _) = result.Result;
        if (!result.Records.IsEmpty)
        {
            // An imported ID affects the whole registry: the highest possible one would leave none for other subjects.
            if (registration.Id is not null) request.Caller.Require(AclOperation.AlterConfigs, RegistryRecord.Global);
            (key, schema, _) = await store.WriteAsync((state, cancellation) => registration.Decide(state, cache, cancellation))
                .ConfigureAwait(false);
            request.Caller.Audit($"registration of schema {schema.Id} as {key}");
        }
        return new JsonObject { ["id"] = schema.Id, ["subject"] = subject, ["version"] = key.Version }.With(schema);
    }

    public Task<RegistryResponse> LookUpAsync(RegistryRequest request, string subject)
    {
        request.Caller.Require(AclOperation.Read, subject);
        var wanted = Read(request, subject);
        return queries.RunExpensiveAsync<RegistryResponse>(request, (state, cancellation) =>
        {
            Lookups.Versions(state, subject, request.IncludesDeleted);
            var candidate = Candidate.Of(state, subject, wanted.Schema, wanted.Normalize);
            var version = candidate.Find(state, cache, request.IncludesDeleted, cancellation)
                ?? throw new RegistryException(RegistryError.SchemaNotFound, $"Schema not found under subject '{subject}'.");
            return queries.Describe(request, state, version);
        }, allowsStale: true);
    }

    /// <param name="number">The version to compare with, or null for the check that a registration would make.</param>
    public Task<RegistryResponse> CheckAsync(RegistryRequest request, string subject, int? number)
    {
        request.Caller.Require(AclOperation.Read, subject);
        var proposed = Read(request, subject);
        return queries.RunExpensiveAsync<RegistryResponse>(request, (state, cancellation) =>
        {
            // Any schema is compatible with the latest version of a subject that has none.
            var isNew = number == Candidate.Latest && !state.VersionsOf(subject, includeDeleted: false).Any();
            SubjectVersion? version =
                number is { } wanted && !isNew ? Lookups.Version(state, subject, wanted, includeDeleted: false) : null;
            var candidate = Candidate.Of(state, subject, proposed.Schema, proposed.Normalize);
            var problems = version is { } one
                ? Compatibility.Check(state, cache, candidate, one)
                : Compatibility.Check(state, cache, candidate, cancellation);
            var json = new JsonObject { ["is_compatible"] = problems.Count == 0 };
            if (request.Flag("verbose")) json["messages"] = Queries.ArrayOf(problems);
            return json;
        });
    }

    private static Registration Read(RegistryRequest request, string subject)
    {
        var registration = request.ReadBody(json => Read(json, subject, request.Flag("normalize")), RegistryError.InvalidSchema);
        // Error messages and compatibility checks reveal parts of the referenced schemas.
        foreach (var reference in registration.Schema.References) request.Caller.Require(AclOperation.Read, reference.Target.Subject);
        return registration;
    }

    /// <summary>Some clients send 0 or -1 for an ID or a version that they don't set.</summary>
    private static Registration Read(JsonElement json, string subject, bool normalize)
    {
        if (json.HasDataContract() || json.HasContent("schemaTagsToAdd") || json.HasContent("schemaTagsToRemove"))
            throw RegistryException.Unsupported("Data contracts (metadata, rules and field encryption)");
        var given = RegistryJson.ReadDefinition(json);
        if (given.Text.Length == 0) throw new InvalidSchemaException("The schema is empty.");
        var references = given.References.Select(
            reference =>
                reference with { Target = reference.Target with { Subject = RegistryRequest.SubjectOf(reference.Target.Subject) } });
        return new(
            subject, new(given.Type, given.Text, [.. references]), normalize, Positive(json.Integer("id")),
            Positive(json.Integer("version")),
            json.Guid());

        static int? Positive(int? number) => number > 0 ? number : null;
    }
}
