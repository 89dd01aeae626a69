using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary>The flags that change single configs of a topic or a group.</summary>
internal sealed class ConfigFlags(Verb command)
{
    private readonly Flag<string[]> _set = command.Flag<string[]>("--config, --add-config", "KEY=VALUE to set; may be repeated");
    private readonly Flag<string[]> _delete = command.Flag<string[]>("--delete-config", "KEY to reset to its default; may be repeated");

    /// <exception cref="UsageException">A config has no value.</exception>
    public IncrementalAlterConfigsRequest.Config[] Changes() =>
    [
        .. KeyValues.Of(_set).Select(c => new IncrementalAlterConfigsRequest.Config(c.Key, ConfigOperation.Set, c.Value)),
        .. _delete.Value.Select(key => new IncrementalAlterConfigsRequest.Config(key, ConfigOperation.Delete, null)),
    ];
}
