using ActorBroker.Tests.Interop.Processes;
using ActorBroker.Tests.Support.Checker;

namespace ActorBroker.Tests.Interop.SystemCalls;

/// <summary>A broker whose system calls can fail. The tests of a class share it, because starting a broker takes most of their
/// time.</summary>
public sealed class FaultyBroker : IAsyncLifetime, IDisposable
{
    /// <summary>These settings keep a periodic checkpoint from meeting the fault before the call that a test aims at.</summary>
    internal static readonly string[] NoPeriodicCheckpoints =
    [
        "replica.high.watermark.checkpoint.interval.ms=3600000", "log.flush.offset.checkpoint.interval.ms=3600000",
        "log.flush.start.offset.checkpoint.interval.ms=3600000",
    ];

    private readonly TempFolder _folder = new();
    private SystemCallFaults? _faults;
    private BrokerProcess? _process;
    private int _topics;

    /// <summary>The length of the broker's logs when the current test began.</summary>
    private int _logStart;

    internal SystemCallFaults Faults => _faults ?? throw new InvalidOperationException("The broker was not started.");

    internal BrokerProcess Process => _process ?? throw new InvalidOperationException("The broker was not started.");

    /// <summary>The directory for backups and file sinks.</summary>
    internal string Target => _folder["target"];

    private string Log => Process.AllLogs[_logStart..];

    /// <summary>Makes sure that the broker runs without a fault, whatever the previous test has left.</summary>
    /// <returns>The ledger of a new topic.</returns>
    internal async Task<Ledger> BeginAsync(params (string Name, string Value)[] configs)
    {
        _faults ??= await SystemCallFaults.CreateAsync();
        _faults.Clear();
        Directory.CreateDirectory(Target);
        string[] settings =
        [
            "offsets.topic.num.partitions=1", $"backup.allowed.urls=file://{Target}", $"sinks.files.dir={Target}", .. NoPeriodicCheckpoints,
        ];
        _process ??= await BrokerProcess.StartAsync(_folder["data"], $"127.0.0.1:{Ports.Free()}", "", settings, _faults.Wrapper);
        if (_process.HasExited) await _process.StartAgainAsync();
        _logStart = _process.AllLogs.Length;
        var ledger = new Ledger(_process.Bootstrap, $"topic{++_topics}");
        await ledger.CreateAsync(replicas: 1, configs);
        return ledger;
    }

    /// <summary>Waits until the broker has logged a line with all these texts during the current test.</summary>
    internal Task LoggedAsync(params string[] texts) => UntilAsync(
        () => Log.Split('\n').Any(line => texts.All(text => line.Contains(text, StringComparison.Ordinal))),
        () => $"No line contains '{string.Join("' and '", texts)}':\n{Log}");

    /// <summary>Checks that the fault has failed the only data directory, and that the broker does not claim a clean shutdown.</summary>
    internal async Task AssertStopsAsync(CallFault fault)
    {
        await LoggedAsync(fault.Text);
        await LoggedAsync("All data directories have failed");
        await UntilAsync(() => Process.HasExited, () => Log);
        Assert.False(DataDirectory.IsClosedCleanly(Process.Data));
    }

    /// <summary>Ends the fault, kills and restarts the broker, and checks that it accepts a record and has lost none.</summary>
    internal async Task AssertRecoversAsync(Ledger ledger)
    {
        Faults.Clear();
        await Process.StartAgainAsync();
        await ledger.StoreAsync();
        await ledger.AssertNothingLostAsync();
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (_process is not null) await _process.DisposeAsync();
    }

    public void Dispose()
    {
        _faults?.Dispose();
        _folder.Dispose();
    }
}
