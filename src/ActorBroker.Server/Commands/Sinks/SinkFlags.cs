using ActorBroker.Core.Sinks;

namespace ActorBroker.Server.Commands;

/// <summary>The flags for the options of a sink.</summary>
internal sealed class SinkFlags(Verb command)
{
    private readonly (string Key, Flag<string?> Flag)[] _options =
    [
        Option(command, Sink.UrlKey, "Post the records to this address, which sinks.http.allowed.origins of the brokers must allow", "URL"),
        Option(command, Sink.FormatKey, "Write the records into files below sinks.files.dir of the brokers", "jsonl|parquet"),
        Option(command, Sink.RecordsKey, "Most records in a batch; default: 500 for HTTP, 100000 for files"),
        Option(command, Sink.BytesKey, "A batch ends when it has this many bytes; default: 1 MiB for HTTP, 16 MiB for files"),
        Option(command, Sink.LingerKey, "How long a batch waits for more records; default: 100 for HTTP, 60000 for files"),
        Option(command, Sink.TimeoutKey, "HTTP: how long the sink waits for an answer; default: 30000"),
        Option(command, Sink.DeadLettersKey, "HTTP: the topic for records that the server refuses; without it, the sink waits", "TOPIC"),
        Option(command, Sink.AttemptsKey, "HTTP: records become dead letters after this many failed requests; default: no limit"),
    ];

    /// <summary>The options that the command line sets.</summary>
    public IEnumerable<KeyValuePair<string, string>> Given =>
        _options.Where(option => option.Flag.IsGiven).Select(option => KeyValuePair.Create(option.Key, option.Flag.Value ?? ""));

    private static (string, Flag<string?>) Option(Verb command, string key, string description, string valueName = "N") =>
        (key, command.Flag<string?>($"--{key.Replace('.', '-')}", description, valueName));
}
