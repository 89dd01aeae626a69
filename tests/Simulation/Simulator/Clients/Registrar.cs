using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Simulation.Simulator.Mirrors;
using static System.FormattableString;

namespace ActorBroker.Tests.Simulation.Simulator.Clients;

/// <summary>What all <see cref="Registrar"/>s have been told.</summary>
internal sealed class SchemaHistory
{
    /// <summary>The subject to which each ID was assigned. Its schema has the same name.</summary>
    public SortedDictionary<int, string> Assigned { get; } = [];

    /// <summary>The IDs whose schemas nobody has tried to delete.</summary>
    public List<int> Kept { get; } = [];
}

/// <summary>Registers, looks up and deletes schemas through any broker. An ID must never stand for two schemas, even after a reported
/// loss, and a schema must stay readable unless its record is lost.</summary>
internal sealed class Registrar(ClusterClient cluster, Recorder recorder, SchemaHistory history, string name)
{
    public const string Topic = "_schemas";

    private const int Ok = 200;
    private const int NotFound = 404;

    /// <summary>The registry's topic is unavailable.</summary>
    private const int StoreError = 50001;

    private int _subjects;

    /// <summary>The registry has accepted a schema after the faults, and has returned all that were kept.</summary>
    public bool IsDone { get; private set; }

    private Random Random => cluster.Node.Random;

    /// <summary>The registry can't skip the IDs of records whose loss no broker knows.</summary>
    private bool MayRepeatIds => recorder.Oracle?.HasUnknowableLoss(new(Topic, 0)) == true;

    public async Task RunAsync()
    {
        await cluster.WaitUntilAsync(() => recorder.HasBegun);
        while (!recorder.IsEnding)
        {
            await cluster.PauseAsync(1);
            await Requests.TryAsync(RegisterAsync);
            if (history.Kept.Count > 0) await Requests.TryAsync(() => LookUpAsync(history.Kept[Random.Next(history.Kept.Count)]));
        }
        await cluster.RetryAsync(RegisterAsync);
        foreach (var id in history.Kept.ToArray()) await cluster.RetryAsync(() => LookUpAsync(id));
        IsDone = true;
    }

    private static string SchemaOf(string subject) => $$"""{"type":"fixed","name":"{{subject}}","size":1}""";

    private async Task<bool> RegisterAsync()
    {
        var subject = Invariant($"{name}x{_subjects++}");
        var (status, body) = await CallAsync("POST", $"/subjects/{subject}/versions", new JsonObject { ["schema"] = SchemaOf(subject) });
        if (status != Ok || (int?)body?["id"] is not { } id) return false;
        if (!history.Assigned.TryAdd(id, subject) && !MayRepeatIds)
            recorder.Violations.Add(Invariant($"the schema ID {id} was assigned to {history.Assigned[id]} and to {subject}"));
        if (Random.Next(3) > 0)
        {
            history.Kept.Add(id);
            return true;
        }
        // Deleting the schema with the highest ID must not free that ID.
        await CallAsync("DELETE", $"/subjects/{subject}");
        await CallAsync("DELETE", $"/subjects/{subject}?permanent=true");
        return true;
    }

    /// <returns>False if the registry is unavailable.</returns>
    private async Task<bool> LookUpAsync(int id)
    {
        var (status, body) = await CallAsync("GET", Invariant($"/schemas/ids/{id}"));
        if (status == NotFound && recorder.Oracle?.LedgerOf(new(Topic, 0)).HasLost != true)
            recorder.Violations.Add(Invariant($"the registry has lost the schema {id}"));
        if (status == Ok && (string?)body?["schema"] != SchemaOf(history.Assigned[id]) && !MayRepeatIds)
            recorder.Violations.Add(Invariant($"the schema {id} was registered for {history.Assigned[id]}, and is {body} now"));
        return status is Ok or NotFound;
    }

    private async Task<(int Status, JsonNode? Body)> CallAsync(string method, string target, JsonObject? content = null)
    {
        var request = new SchemaRegistryRequest(method, target, content is null ? [] : JsonSerializer.SerializeToUtf8Bytes(content));
        var response = await cluster.AskAnyAsync(request, 0);
        var body = JsonNode.Parse(response.Body);
        cluster.Say($"{name}: {response.Status} for {method} {target}: {body?.ToJsonString()}");
        if (response.Status is not (Ok or NotFound) && (int?)body?["error_code"] != StoreError)
            recorder.Violations.Add($"{method} {target} failed: {body?.ToJsonString()}");
        return (response.Status, body);
    }
}
