using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Protocol.Kafka;
using ActorBroker.SchemaRegistry.Rules;
using ActorBroker.SchemaRegistry.State;
using ActorBroker.SchemaRegistry.Storage;

namespace ActorBroker.SchemaRegistry.Api;

/// <summary>The config and the mode of a subject or of <see cref="RegistryRecord.Global"/>, and the highest ID.</summary>
internal sealed class SettingsEndpoints(RegistryStore store, Queries queries)
{
    public async Task<RegistryResponse> ConfigAsync(RegistryRequest request, string subject)
    {
        if (request.Method == "GET")
            return await GetAsync(request, subject, (state, inherits) => inherits || state.Configs.ContainsKey(subject)
                ? DescribeConfig(state, subject)
                : throw new RegistryException(RegistryError.ConfigNotFound, $"Subject '{subject}' has no config of its own."))
                .ConfigureAwait(false);
        request.Caller.Require(AclOperation.AlterConfigs, subject);
        if (request.Method == "DELETE")
            return await ChangeAsync(
                request, subject, state => Settings.DeleteConfig(state, subject), config => RecordCodec.ValueOf(config))
                .ConfigureAwait(false);
        var update = request.ReadBody(ReadConfig, RegistryError.InvalidCompatibility);
        return await ChangeAsync(
            request, subject, state => Settings.SetConfig(state, subject, update), config => RecordCodec.ValueOf(config, "compatibility"))
            .ConfigureAwait(false);
    }

    public async Task<RegistryResponse> ModeAsync(RegistryRequest request, string subject)
    {
        if (request.Method == "GET")
            return await GetAsync(request, subject, (state, inherits) => inherits || state.Modes.ContainsKey(subject)
                ? Describe(state.ModeOf(subject))
                : throw new RegistryException(RegistryError.ModeNotFound, $"Subject '{subject}' has no mode of its own."))
                .ConfigureAwait(false);
        request.Caller.Require(AclOperation.AlterConfigs, subject);
        if (request.Method == "DELETE")
            return await ChangeAsync(request, subject, state => Settings.DeleteMode(state, subject), Describe).ConfigureAwait(false);
        var mode = request.ReadBody(json => Require<RegistryMode>(json.Text("mode"), "mode"), RegistryError.InvalidMode);
        var force = request.Flag("force");
        return await ChangeAsync(request, subject, state => Settings.SetMode(state, subject, mode, force), Describe).ConfigureAwait(false);
    }

    /// <summary>Reading needs no permission, because lookups by ID already reveal which IDs exist.</summary>
    public async Task<RegistryResponse> MaxIdAsync(RegistryRequest request)
    {
        if (request.Method == "GET") return await queries.RunAsync(request, state => DescribeMaxId(state.HighestId)).ConfigureAwait(false);
        request.Caller.Require(AclOperation.AlterConfigs, RegistryRecord.Global);
        var maxId = request.ReadBody(
            json => json.Integer("maxId") is >= 0 and var id ? id : throw RegistryJson.Missing("maxId"), RegistryError.BadRequest);
        var highest = await store.WriteAsync((state, _) => Settings.ReserveIds(state, maxId)).ConfigureAwait(false);
        request.Caller.Audit($"reservation of the schema IDs up to {maxId}");
        return DescribeMaxId(highest);
    }

    private static JsonObject DescribeMaxId(int maxId) => new() { ["maxId"] = maxId };

    private static JsonObject Describe(RegistryMode mode) => new() { ["mode"] = RegistryJson.NameOf(mode) };

    private static JsonObject DescribeConfig(RegistryState state, string subject)
    {
        var config = state.ConfigOf(subject);
        var showsNormalize = config.Normalize is true || state.Configs.GetValueOrDefault(subject)?.Normalize is not null;
        return RecordCodec.ValueOf(showsNormalize ? config : config with { Normalize = null });
    }

    private static SubjectConfig ReadConfig(JsonElement json)
    {
        // Tools send back what they have read, in which the level has another name.
        var level = json.Text("compatibility") ?? json.Text("compatibilityLevel");
        foreach (var property in json.EnumerateObject())
            if (property.Name is not ("compatibility" or "compatibilityLevel" or "normalize") && json.HasContent(property.Name))
                throw RegistryException.Unsupported(
                    $"Config '{property.Name}' can't be set. Configs other than compatibility and normalize");
        return new(level is null ? null : Require<CompatibilityLevel>(level, "compatibility level"), json.Flag("normalize"));
    }

    private static T Require<T>(string? name, string noun)
        where T : struct, Enum =>
        RegistryJson.Named<T>(name) ?? throw new FormatException($"Invalid {noun}. Expected one of {RegistryJson.AllNames<T>()}.");

    /// <param name="describe">Its flag is true if the response may show an inherited value.</param>
    private Task<RegistryResponse> GetAsync(RegistryRequest request, string subject, Func<RegistryState, bool, JsonObject> describe)
    {
        request.Caller.Require(AclOperation.DescribeConfigs, subject);
        return queries.RunAsync(request, state => describe(state, subject == RegistryRecord.Global || request.Flag("defaultToGlobal")));
    }

    private async Task<RegistryResponse> ChangeAsync<T>(
        RegistryRequest request, string subject, Func<RegistryState, Change<T>> decide, Func<T, JsonObject> describe)
    {
        var json = describe(await store.WriteAsync((state, _) => decide(state)).ConfigureAwait(false));
        var target = subject == RegistryRecord.Global ? "the schema registry" : $"subject '{subject}'";
        request.Caller.Audit($"{(request.Method == "PUT" ? "change" : "deletion")} of the {request.Path[0]} of {target}");
        return json;
    }
}
