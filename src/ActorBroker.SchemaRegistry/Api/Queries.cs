using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.SchemaRegistry.Rules;
using ActorBroker.SchemaRegistry.State;
using ActorBroker.SchemaRegistry.Storage;
using ActorBroker.Schemas;
using ActorBroker.Schemas.Protobuf;

namespace ActorBroker.SchemaRegistry.Api;

/// <summary>Runs the read-only requests, and formats schemas for their responses.</summary>
[SuppressMessage("Design", "CA1001", Justification = "A semaphore that is only awaited holds no resources.")]
internal sealed class Queries(RegistryStore store, SchemaCache cache)
{
    /// <summary>Parsing and comparing schemas must not take all processors away from producers and consumers. There are at least
    /// two permits, so that one user's slow request doesn't stop the others.</summary>
    private readonly SemaphoreSlim _processors = new(Math.Max(2, Environment.ProcessorCount / 4));

    /// <param name="allowsStale">True only for lookups that producers and consumers need, which must survive an outage. Lists and
    /// compatibility checks would be wrong rather than old.</param>
    public Task<RegistryResponse> RunAsync(
        RegistryRequest request, Func<RegistryState, RegistryResponse> query, bool allowsStale = false) => request.MayParse
        ? RunExpensiveAsync(request, (state, _) => query(state), allowsStale)
        : store.ReadAsync((state, _) => Task.FromResult(query(state)), allowsStale);

    /// <summary>Runs a query that parses schemas, or whose cost grows with the whole registry. Users take turns.</summary>
    /// <inheritdoc cref="RunAsync" path="/param"/>
    public Task<T> RunExpensiveAsync<T>(
        RegistryRequest request, Func<RegistryState, CancellationToken, T> query, bool allowsStale = false) => store.ReadAsync(
        (state, cancellation) => HoldAsync(
            request.Turn!, () => HoldAsync(_processors, () => Task.FromResult(query(state, cancellation)), cancellation), cancellation),
        allowsStale);

    /// <summary>True if <see cref="TextOf"/> would have to parse the schema.</summary>
    public bool MustParse(RegistryRequest request, RegisteredSchema schema) =>
        request.MayParse && schema.Definition.Type is SchemaType.Protobuf && !cache.Has(schema);

    public static JsonArray ArrayOf(IEnumerable<int> numbers) => new([.. numbers.Select(number => JsonValue.Create(number))]);

    public static JsonArray ArrayOf(IEnumerable<string> names) => new([.. names.Select(name => JsonValue.Create(name))]);

    /// <summary>Describes a version with its schema.</summary>
    public JsonObject Describe(RegistryRequest request, RegistryState state, SubjectVersion version)
    {
        var schema = state.SchemaOf(version);
        var json = new JsonObject { ["subject"] = version.Key.Subject, ["version"] = version.Key.Version, ["id"] = version.Id };
        json.With(schema, TextOf(request, state, schema));
        if (version.IsDeleted) json["deleted"] = true;
        return json;
    }

    public RegistryResponse OnlyText(RegistryRequest request, RegistryState state, RegisteredSchema schema) =>
        new(200, Encoding.UTF8.GetBytes(TextOf(request, state, schema)));

    /// <summary>Applies the <c>format</c> parameter. As in Confluent's registry, the formats of other schema types have no
    /// effect.</summary>
    public string TextOf(RegistryRequest request, RegistryState state, RegisteredSchema schema)
    {
        var definition = Lookups.Servable(schema).Definition;
        return (definition.Type, request.Text("format")) switch
        {
            (SchemaType.Protobuf, "serialized") => ((ProtobufSchema)cache.Of(state, schema)).Serialized,
            (SchemaType.Protobuf, "ignore_extensions") => throw RegistryException.Unsupported("Responses with format=ignore_extensions"),
            (SchemaType.Avro, "resolved") when !definition.References.IsEmpty =>
                throw RegistryException.Unsupported("Responses with format=resolved"),
            _ => definition.Text,
        };
    }

    private static async Task<T> HoldAsync<T>(SemaphoreSlim semaphore, Func<Task<T>> work, CancellationToken cancellation)
    {
        await semaphore.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            return await work().ConfigureAwait(false);
        }
        finally
        {
            semaphore.Release();
        }
    }
}
