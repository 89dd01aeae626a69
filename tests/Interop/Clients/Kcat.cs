using System.Text.Json;
using ActorBroker.Tests.Interop.Processes;

namespace ActorBroker.Tests.Interop.Clients;

/// <summary>kcat, a command-line client with librdkafka.</summary>
internal sealed class Kcat() : ExternalClient("kcat")
{
    private const char KeyEnd = '\t';

    /// <summary>Time limit for the first metadata; 5 by default.</summary>
    private const string MetadataSeconds = "60";

    /// <summary>Otherwise a busy broker may not answer in time, and kcat guesses what it supports.</summary>
    private static readonly string[] Patient = ["-X", "api.version.request.timeout.ms=60000"];

    private readonly Lazy<string?> _program = new(() => Interpreters.FirstThatRuns(["kcat"], "-V"));

    public override string? Missing => _program.Value is null ? "kcat is not installed (apt-get install kcat)" : null;

    public override async Task ProduceAsync(
        string bootstrap, string topic, IEnumerable<SentRecord> records, string codec = "none")
    {
        // Partition and headers are flags of kcat, so each combination needs its own run.
        foreach (var run in records.GroupBy(record => (record.Partition, Headers: string.Join(KeyEnd, Flags(record.Headers)))))
        {
            string[] arguments =
            [
                "-P", "-m", MetadataSeconds, .. Patient, .. Servers(bootstrap), "-t", topic, "-z", codec, "-K", KeyEnd.ToString(),
                "-X", "acks=all",
                .. run.Key.Partition is { } partition ? new[] { "-p", partition.ToString() } : [],
                .. Flags(run.First().Headers),
            ];
            await ChildProcess.RunAsync("kcat", arguments, run.Select(record => $"{record.Key}{KeyEnd}{record.Value}"));
        }
    }

    public override async Task<IReadOnlyList<SeenRecord>> ConsumeAsync(
        string bootstrap, string topic, int count, string? group = null)
    {
        string[] arguments = group is null
            ? ["-C", "-m", MetadataSeconds, .. Patient, .. Servers(bootstrap), "-t", topic, "-o", "beginning", "-c",
                count.ToString(), "-J", "-u"]
            : [.. Patient, .. Servers(bootstrap), "-X", "auto.offset.reset=earliest", "-c", count.ToString(), "-J", "-u", "-G",
                group, topic];
        var lines = await ChildProcess.RunAsync("kcat", arguments);
        return [.. lines.Where(line => line.StartsWith('{')).Select(Parse)];
    }

    private static IEnumerable<string> Flags(IReadOnlyDictionary<string, string>? headers) =>
        (headers ?? new Dictionary<string, string>()).SelectMany(header => new[] { "-H", $"{header.Key}={header.Value}" });

    /// <summary><c>USER:PASSWORD@HOST:PORT</c> logs in by SCRAM.</summary>
    private static string[] Servers(string bootstrap) =>
        bootstrap.Split('@') is [var login, var servers] && login.Split(':') is [var user, var password]
        ?
        [
            "-b", servers, "-X", "security.protocol=SASL_PLAINTEXT", "-X", "sasl.mechanism=SCRAM-SHA-256",
            "-X", $"sasl.username={user}", "-X", $"sasl.password={password}",
        ]
        : ["-b", bootstrap];

    private static SeenRecord Parse(string line)
    {
        using var json = JsonDocument.Parse(line);
        var record = json.RootElement;
        var headers = new Dictionary<string, string>();
        if (record.TryGetProperty("headers", out var pairs))
        {
            var names = pairs.EnumerateArray().Select(text => text.GetString()!).ToArray();
            for (var i = 0; i < names.Length; i += 2) headers[names[i]] = names[i + 1];
        }

        return new(
            record.GetProperty("topic").GetString()!,
            record.GetProperty("partition").GetInt32(),
            record.GetProperty("offset").GetInt64(),
            record.GetProperty("key").GetString(),
            record.GetProperty("payload").GetString(),
            record.GetProperty("ts").GetInt64(),
            headers);
    }
}
