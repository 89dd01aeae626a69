using System.Text.Json;
using ActorBroker.Tests.Interop.Processes;

namespace ActorBroker.Tests.Interop.Chaos;

/// <summary>Runs <c>Scripts/history.py</c>, <c>history.js</c> or one of the two .NET programs, and collects its events.</summary>
internal sealed class HistoryClient : IAsyncDisposable
{
    /// <summary>Debian's packages can be imported only by Debian's own Python.</summary>
    private const string Python = "/usr/bin/python3";
    private const string Node = "node";
    private const string DotNet = "dotnet";

    private static readonly JsonSerializerOptions _json = new(JsonSerializerDefaults.Web);
    private readonly ChildProcess _process;
    private readonly List<ClientEvent> _events = [];
    private readonly Dictionary<int, long> _ackedSentAt = [];
    private readonly Task _reading;

    private HistoryClient(ChildProcess process, string name)
    {
        _process = process;
        Name = name;
        _reading = ReadAsync();
    }

    public IReadOnlyList<ClientEvent> Events
    {
        get { lock (_events) return [.. _events]; }
    }

    public string Name { get; }

    public int ProcessId => _process.Id;

    public string Errors => _process.Errors;

    /// <summary>Starts an idempotent producer.</summary>
    public static HistoryClient Produce(
        string bootstrap, string topic, int partitions, string name, ClientKind kind = ClientKind.Confluent, int perSecond = 50) => Start(
        kind, "produce", bootstrap, "--topic", topic, "--partitions", $"{partitions}", "--rate", $"{perSecond}", "--name", name);

    /// <summary>Starts a member of a group.</summary>
    public static HistoryClient Join(
        string bootstrap, string topic, string group, ClientKind kind = ClientKind.Confluent) => Start(
        kind, "member", bootstrap, "--topic", topic, "--group", group);

    public static Task CreateTopicAsync(string bootstrap, string topic, int partitions) => ChildProcess.RunAsync(
        Python, [ScriptOf(ClientKind.Confluent), "create", "--bootstrap", bootstrap, "--topic", topic, "--partitions", $"{partitions}"]);

    /// <summary>For each partition, the time at which the newest acknowledged record was sent; see <see cref="ClientEvent.At"/>.</summary>
    public IReadOnlyDictionary<int, long> AckedSentAt
    {
        get { lock (_events) return new Dictionary<int, long>(_ackedSentAt); }
    }

    /// <summary>Closes the client and waits for its end. A producer first waits for all acknowledgements.</summary>
    public async Task EndAsync()
    {
        _process.Input.Close();
        var code = await _process.ExitAsync(TimeSpan.FromMinutes(4));
        if (code != 0) throw new ProcessFailedException($"{Name} exited with {code}: {_process.Errors}");
        await _reading;
    }

    public async ValueTask DisposeAsync()
    {
        await _process.DisposeAsync();
        try
        {
            await _reading;
        }
        catch (JsonException)
        {
            // A kill can cut off the last line, and that error would hide why the test has failed. EndAsync reports malformed output.
        }
    }

    private static HistoryClient Start(ClientKind kind, string verb, string bootstrap, params string[] more) => new(
        ChildProcess.Start(
            kind switch { ClientKind.Confluent => Python, ClientKind.KafkaJs => Node, _ => DotNet },
            [ScriptOf(kind), verb, "--bootstrap", bootstrap, .. more]),
        $"{kind} {more[^1]}");

    private static string ScriptOf(ClientKind kind) => kind switch
    {
        ClientKind.Confluent => Path.Combine(Repository.Clients, "history.py"),
        ClientKind.KafkaJs => Path.Combine(Repository.Clients, "node", "history.js"),
        ClientKind.AkkaRemote => Repository.GatewayClient,
        _ => Repository.HistoryClient,
    };

    private async Task ReadAsync()
    {
        await foreach (var line in _process.RestOfLinesAsync())
        {
            var seen = JsonSerializer.Deserialize<ClientEvent>(line, _json)!;
            lock (_events)
            {
                _events.Add(seen);
                if (seen.Event == "acked")
                    _ackedSentAt[seen.Partition] = Math.Max(_ackedSentAt.GetValueOrDefault(seen.Partition), seen.SentAt);
            }
        }
    }
}

internal enum ClientKind
{
    Confluent,
    KafkaJs,

    /// <summary>This project's own client.</summary>
    ActorBroker,

    /// <summary>Stock Akka.Remote, through the gateway.</summary>
    AkkaRemote,
}

/// <summary>An event of a client. The kind of event decides which fields it has.</summary>
/// <param name="At">Nanoseconds of the machine's monotonic clock, the clock of <see cref="System.Diagnostics.Stopwatch"/>.</param>
internal sealed record ClientEvent(
    string Event, string? Key, string? Value, int Partition, long Offset, long At, long SentAt, long Started, string? Error);
