using ActorBroker.Client.Connections;
using ActorBroker.Core.Sinks;
using ActorBroker.Server.Schemas;

namespace ActorBroker.Server.Commands;

/// <summary>The flags for the options of a sink.</summary>
internal sealed class SinkFlags(Verb command)
{
    private readonly (string Key, Flag<string?> Flag)[] _options =
    [
        Option(command, Sink.UrlKey,
            "Post records to this URL, which must be allowed by the brokers' sinks.http.allowed.origins. With --format, write files to "
            + "this s3:// or az:// URL, which must be allowed by sinks.files.allowed.urls",
            "URL"),
        Option(command, Sink.FormatKey,
            "Write records to files in this format, under --url or the brokers' sinks.files.dir", "jsonl|parquet"),
        Option(command, Sink.SubjectsKey,
            "Parquet: decode values with the schemas of these comma-separated subjects, and add a typed column for each field", "SUBJECTS"),
        Option(command, Sink.RecordsKey, "Maximum number of records per batch; default: 500 for HTTP, 100000 for files"),
        Option(command, Sink.BytesKey, "Close a batch once it reaches this many bytes; default: 1 MiB for HTTP, 16 MiB for files"),
        Option(command, Sink.LingerKey, "Time in milliseconds to wait for a batch to fill; default: 100 for HTTP, 60000 for files"),
        Option(command, Sink.TimeoutKey, "HTTP: response timeout in milliseconds; default: 30000"),
        Option(command, Sink.DeadLettersKey,
            "HTTP: dead-letter topic for records that the server rejects; without one, the sink keeps retrying", "TOPIC"),
        Option(command, Sink.AttemptsKey, "HTTP: dead-letter records after this many failed requests; default: no limit"),
    ];

    /// <summary>The options that the command line sets.</summary>
    public IEnumerable<KeyValuePair<string, string>> Given =>
        _options.Where(option => option.Flag.IsGiven).Select(option => KeyValuePair.Create(option.Key, option.Flag.Value ?? ""));

    public async Task WarnOfMissingSubjectsAsync(CommandIo io, KafkaClient client, CancellationToken cancellation)
    {
        if (!Given.ToDictionary().TryGetValue(Sink.SubjectsKey, out var list)) return;
        using var registry = RegistryClient.Of(client);
        foreach (var subject in Sink.SubjectsOf(list)) await MissingSubjects.WarnAsync(io, registry, subject, cancellation);
    }

    private static (string, Flag<string?>) Option(Verb command, string key, string description, string valueName = "N") =>
        (key, command.Flag<string?>($"--{key.Replace('.', '-')}", description, valueName));
}
