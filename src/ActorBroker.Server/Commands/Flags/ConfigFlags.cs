using System.CommandLine;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary>The flags that change single configs of a topic or a group.</summary>
internal sealed class ConfigFlags
{
    private readonly Option<string[]> _set = new("--config", "--add-config") { Description = "KEY=VALUE to set; may be repeated" };
    private readonly Option<string[]> _delete = new("--delete-config") { Description = "KEY to reset to its default; may be repeated" };

    public void AddTo(Command command)
    {
        command.Add(_set);
        command.Add(_delete);
    }

    /// <exception cref="UsageException">A config has no value.</exception>
    public IncrementalAlterConfigsRequest.Config[] Changes(ParseResult parsed) =>
    [
        .. KeyValues.Parse(_set.Name, parsed.GetValue(_set))
            .Select(c => new IncrementalAlterConfigsRequest.Config(c.Key, ConfigOperation.Set, c.Value)),
        .. (parsed.GetValue(_delete) ?? [])
            .Select(key => new IncrementalAlterConfigsRequest.Config(key, ConfigOperation.Delete, null)),
    ];
}
