using System.Text.Json;
using ActorBroker.Tests.Interop.Processes;

namespace ActorBroker.Tests.Interop.Clients;

/// <summary>A group member in its own process: the verb <c>member</c> of a program in <c>Scripts/</c>.</summary>
internal sealed class ProgramMember : GroupMember
{
    private static readonly JsonSerializerOptions _json = new(JsonSerializerDefaults.Web);
    private readonly ChildProcess _process;
    private readonly Task _reading;

    public ProgramMember(string name, ChildProcess process)
    {
        Name = name;
        _process = process;
        _reading = ReadAsync();
    }

    public override string Name { get; }

    public override string Errors => _process.Errors;

    public override bool HasEnded => _process.HasExited;

    public override async Task LeaveAsync()
    {
        _process.Input.Close();
        var code = await _process.ExitAsync();
        if (code != 0) throw new ProcessFailedException($"{Name} ended with {code}: {_process.Errors}");
        await _reading;
    }

    public override async ValueTask DisposeAsync()
    {
        await _process.DisposeAsync();
        await _reading;
    }

    private async Task ReadAsync()
    {
        await foreach (var line in _process.RestOfLinesAsync())
        {
            using var json = JsonDocument.Parse(line);
            var kind = json.RootElement.GetProperty("event").GetString();
            var at = json.RootElement.GetProperty("at").GetInt64();
            if (kind == "assigned") Add(new(at, json.RootElement.GetProperty("partitions").Deserialize<int[]>(_json)!, null));
            else if (kind == "record") Add(new(at, null, json.RootElement.Deserialize<SeenRecord>(_json)!));
        }
    }
}
