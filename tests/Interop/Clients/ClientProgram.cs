using System.Text.Json;
using ActorBroker.Tests.Interop.Processes;

namespace ActorBroker.Tests.Interop.Clients;

/// <summary>A program in <c>Scripts/</c>. The README there describes the command line.</summary>
internal sealed class ClientProgram(string name, string? interpreter, string script) : ExternalClient(name)
{
    private static readonly JsonSerializerOptions _json = new(JsonSerializerDefaults.Web);

    public override string? Missing => interpreter is null
        ? $"{Name} is not installed (.ci/run installs it)"
        : null;

    public override async Task ProduceAsync(
        string bootstrap, string topic, IEnumerable<SentRecord> records, string codec = "none") =>
        await RunAsync(["produce", "--bootstrap", bootstrap, "--topic", topic, "--codec", codec],
            records.Select(record => JsonSerializer.Serialize(record, _json)));

    public override async Task<IReadOnlyList<SeenRecord>> ConsumeAsync(
        string bootstrap, string topic, int count, string? group = null)
    {
        var lines = await RunAsync(
            ["consume", "--bootstrap", bootstrap, "--topic", topic, "--count", count.ToString(),
                .. group is null ? [] : new[] { "--group", group }]);
        return [.. lines.Select(line => JsonSerializer.Deserialize<SeenRecord>(line, _json)!)];
    }

    public async Task CreateTopicAsync(string bootstrap, string topic, int partitions) =>
        await RunAsync(["create", "--bootstrap", bootstrap, "--topic", topic, "--partitions", partitions.ToString()]);

    /// <summary>Starts a member of a group, which runs until <see cref="GroupMember.LeaveAsync"/>.</summary>
    /// <param name="assignor">Null: the client's default.</param>
    public GroupMember Join(string bootstrap, string topic, string group, string? assignor = null) =>
        new ProgramMember($"{Name} {assignor}", ChildProcess.Start(interpreter!,
            [Path.Combine(Repository.Clients, script), "member", "--bootstrap", bootstrap, "--topic", topic, "--group", group,
                .. assignor is null ? [] : new[] { "--assignor", assignor }]));

    /// <summary>Starts the program with the verb <c>transform</c>.</summary>
    public ChildProcess Transform(string bootstrap, string source, string topic, int count, string? pause = null) =>
        ChildProcess.Start(interpreter!,
            [Path.Combine(Repository.Clients, script), "transform", "--bootstrap", bootstrap, "--source", source, "--topic", topic,
                "--group", topic, "--id", topic, "--count", $"{count}", .. pause is null ? [] : new[] { "--pause", pause }]);

    private Task<IReadOnlyList<string>> RunAsync(string[] arguments, IEnumerable<string>? input = null) =>
        ChildProcess.RunAsync(interpreter!, [Path.Combine(Repository.Clients, script), .. arguments], input);
}
